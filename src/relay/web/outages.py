"""Tell a client why the database could not serve its request."""

from relay.store.db.errors import (
    CannotWrite,
    DiskFull,
    LoginRejected,
    PayloadMemoryFull,
    TooManyConnections,
    TooManySearches,
)
from relay.web.errors import ErrorCode, Problem


def outage_problem(error: Exception, advice: str = "Try again shortly.") -> Problem:
    """Return the problem for a `StoreUnavailable`, whose own message is only for the log."""
    if isinstance(error, PayloadMemoryFull):
        return Problem(ErrorCode.OVERLOADED, f"Too many large payloads are in progress. {advice}")
    if isinstance(error, TooManySearches):
        return Problem(ErrorCode.OVERLOADED, f"Too many searches are in progress. {advice}")
    if isinstance(error, DiskFull):
        cause = "The database's disk is full, and an operator must free some space."
    elif isinstance(error, CannotWrite):
        cause = "The database is read-only."
    elif isinstance(error, TooManyConnections):
        cause = "The database is at its connection limit, and an operator must raise it or close other connections."
    elif isinstance(error, LoginRejected):
        cause = "The database rejected Relay's login, and an operator must correct it."
    else:
        cause = "The database did not respond."
    return Problem(ErrorCode.DATABASE_UNAVAILABLE, f"{cause} {advice}")
