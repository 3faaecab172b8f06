"""The errors that a sender receives when its event cannot be appended."""

from relay.store.db.errors import StoreUnavailable
from relay.web.errors import ErrorCode, Problem
from relay.web.outages import outage_problem


def append_outage(error: StoreUnavailable) -> Problem:
    return outage_problem(error, "Send the event again with the same Idempotency-Key to avoid a duplicate.")


OVERLOADED = Problem(
    ErrorCode.OVERLOADED, "Too many events are waiting to be stored. Send the event again in a moment."
)
ABORTED = Problem(ErrorCode.OVERLOADED, "Not stored, because another event of the batch failed. Send this event again.")
UNAVAILABLE = append_outage(StoreUnavailable())
STALE = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    "The event could not be routed because the configuration kept changing. Send it again.",
)
BUSY = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    "The event could not be stored because of lock contention in the database. Send it again.",
)
UNSTORABLE = Problem(
    ErrorCode.UNSTORABLE, "The event contains data that the database cannot store. It was not accepted."
)
TOO_COMPLEX = Problem(
    ErrorCode.UNSTORABLE,
    "The payload is nested too deeply, or has too many values, for an endpoint's filter. Send a simpler payload.",
)
