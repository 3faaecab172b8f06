"""Define the store's exceptions and translate driver errors into them.

A driver exception escapes the store only if it indicates a bug.
"""

from __future__ import annotations

import re
import socket
from collections.abc import Iterator
from contextlib import contextmanager

import asyncpg

_NUMBER = re.compile(r"\[Errno -?[0-9]+\] ")
"""The prefix that Python adds to operating system error messages."""


class StoreUnavailable(Exception):
    """The database did not respond, so the operation may or may not have happened.

    Subclasses name specific causes, and all of them mean that nothing was changed.
    """


class StoreFull(StoreUnavailable):
    """The server has no free connections."""


class LoginRefused(StoreUnavailable):
    """The server rejected the login."""


class NoSuchDatabase(StoreUnavailable):
    """The server has no database with that name."""


class HostUnknown(StoreUnavailable):
    """The server's hostname does not resolve."""


class CannotWrite(StoreUnavailable):
    """The server cannot accept writes because its disk is full or it is a standby."""


class PoolerInBetween(StoreUnavailable):
    """A connection pooler rejects or ignores Relay's session settings."""


class NotPermitted(StoreUnavailable):
    """The database role lacks a required privilege."""


class StoreBusy(StoreUnavailable):
    """The operation conflicted with another transaction's locks."""


class KeysRetired(StoreUnavailable):
    """All of this process's encryption keys are retired, so other processes might not decrypt what it stores."""


class StoreRefused(Exception):
    """The database rejected a write, and nothing was changed. This base class means a constraint violation (a bug)."""


class DataRefused(StoreRefused):
    """A value is out of range, too long or contains an invalid character. Retrying will not help."""


class CatalogueFull(Exception):
    """The tenant has the maximum number of schemas. Nothing was changed."""


class QuorumNotPromised(Exception):
    """The server confirms commits with fewer copies than the quorum requires. The message names the fix."""


class NotMigrated(Exception):
    """The database schema does not match this version of Relay. The message names the fix."""


class NoSuchTenant(Exception):
    """No tenant has that id. Nothing was changed."""


class EndpointChanged(Exception):
    """The endpoint's revision is not one that the caller expected."""


class NameTaken(Exception):
    """The name is already in use."""


_Classes = tuple[type[Exception], ...]

_KNOWN: tuple[tuple[_Classes, type[Exception], str], ...] = (
    (
        (
            asyncpg.DeadlockDetectedError,
            asyncpg.SerializationError,
            asyncpg.LockNotAvailableError,
            # A migration invalidated a prepared statement. asyncpg prepares it again on the next call.
            asyncpg.InvalidCachedStatementError,
            asyncpg.OutdatedSchemaCacheError,
        ),
        StoreBusy,
        "the database is busy",
    ),
    ((asyncpg.DataError, asyncpg.ProgramLimitExceededError), DataRefused, "the database rejected a write"),
    ((asyncpg.IntegrityConstraintViolationError,), StoreRefused, "the database rejected a write"),
    (
        # A statement prepared in one session was used in another.
        (asyncpg.DuplicatePreparedStatementError, asyncpg.InvalidSQLStatementNameError),
        PoolerInBetween,
        "the database is behind a connection pooler",
    ),
    ((asyncpg.TooManyConnectionsError,), StoreFull, "the database has no free connections"),
    ((asyncpg.InvalidAuthorizationSpecificationError,), LoginRefused, "the database server rejected the login"),
    ((asyncpg.InvalidCatalogNameError,), NoSuchDatabase, "the database was not found"),
    ((asyncpg.InsufficientPrivilegeError,), NotPermitted, "the database role lacks a required privilege"),
    (
        # A standby raises the last of these when asked for its WAL position.
        (asyncpg.DiskFullError, asyncpg.ReadOnlySQLTransactionError, asyncpg.ObjectNotInPrerequisiteStateError),
        CannotWrite,
        "the database cannot write",
    ),
    ((socket.gaierror,), HostUnknown, "the database hostname cannot be resolved"),
    (
        (
            asyncpg.PostgresConnectionError,
            asyncpg.InternalClientError,
            asyncpg.ClientConfigurationError,
            asyncpg.InsufficientResourcesError,
            asyncpg.OperatorInterventionError,
            asyncpg.IdleInTransactionSessionTimeoutError,
            asyncpg.PostgresSystemError,
            OSError,
        ),
        StoreUnavailable,
        "the database is unavailable",
    ),
)
"""Rows of (driver exceptions, store exception, message prefix). The first matching row is used."""

_GONE = re.compile(r"\b(?:connection|pool) (?:is|was) (?:closed|closing)")


@contextmanager
def translated() -> Iterator[None]:
    """Translate driver errors for an unavailable, busy or rejecting database into store exceptions."""
    try:
        yield
    except TimeoutError as fault:
        raise StoreUnavailable("the database did not respond in time") from fault
    except Exception as fault:
        known = _known(fault)
        if known is None:
            raise
        raise known from fault


def _known(fault: Exception) -> Exception | None:
    if isinstance(fault, asyncpg.CheckViolationError) and "partition constraint" in str(fault):
        # A partition for the row's day was created while the row waited to be written to the default partition.
        return StoreBusy(f"the database is busy: {_words(fault)}")
    if isinstance(fault, asyncpg.ProtocolViolationError) and "startup parameter" in str(fault):
        return PoolerInBetween(f"the database is behind a connection pooler: {_words(fault)}")
    for classes, meaning, sentence in _KNOWN:
        if isinstance(fault, classes):
            return meaning(f"{sentence}: {_words(fault)}")
    if isinstance(fault, asyncpg.InterfaceError) and _GONE.search(str(fault)):
        # asyncpg uses the same class for a closed connection or pool and for API misuse.
        return StoreUnavailable(f"the database is unavailable: {_words(fault)}")
    return None


def _words(fault: Exception) -> str:
    """Return the error message on one line. Details are omitted because they can quote payloads."""
    if isinstance(fault, asyncpg.TargetServerAttributeNotMatched):
        return "only a standby responded, and no writable server was found"
    if isinstance(fault, asyncpg.InternalClientError):
        return "the connection was lost"  # The driver's message describes its internal state.
    said = fault.args[0] if isinstance(fault, asyncpg.PostgresError) and fault.args else str(fault)
    return " ".join(_NUMBER.sub("", str(said)).split()) or "the connection was lost"
