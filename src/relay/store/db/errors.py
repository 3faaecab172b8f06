"""Define the store's exceptions and translate driver errors into them.

A driver exception escapes the store only if it indicates a bug.
"""

import re
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager

import asyncpg

_ERRNO_PREFIX = re.compile(r"\[Errno -?[0-9]+\] ")


class StoreUnavailable(Exception):
    """The database did not respond, so the operation may or may not have happened.

    Subclasses identify specific causes. Except for `CommitUnconfirmed`, those in this module mean that nothing was
    changed.
    """


class CommitUnconfirmed(StoreUnavailable):
    """The primary committed, but its synchronous standbys have not confirmed the commit."""


class TooManyConnections(StoreUnavailable):
    """The server, the database, the role or a pooler is at its connection limit. The message includes the remedy."""


class PayloadMemoryFull(StoreUnavailable):
    """Other work held the memory for large payloads for too long."""


class TooManySearches(StoreUnavailable):
    """A search waited too long for its turn."""


class LoginRejected(StoreUnavailable):
    """The server rejected the login."""


class ConnectionRejected(StoreUnavailable):
    """The driver or the server rejected a parameter of the connection string."""


class TlsFailed(StoreUnavailable):
    """The connection cannot be secured as its parameters require."""


class NoSuchDatabase(StoreUnavailable):
    """The server has no database with that name."""


class HostUnknown(StoreUnavailable):
    """The server's hostname does not resolve."""


class CannotWrite(StoreUnavailable):
    """The server cannot accept writes because its disk is full or it is a standby."""


class DiskFull(CannotWrite):
    """The server has run out of disk space."""


class UnexpectedPooler(StoreUnavailable):
    """A connection pooler rejects or ignores Relay's session settings."""


class NotPermitted(StoreUnavailable):
    """The database role lacks a required privilege."""


class StoreBusy(StoreUnavailable):
    """The operation conflicted with another transaction's locks."""


class KeysRetired(StoreUnavailable):
    """All of this process's encryption keys are retired, so it must not store new secrets."""


class WriteRejected(Exception):
    """The database rejected a write, and nothing was changed.

    This class is raised directly only for a constraint violation or a trigger's exception, which indicates a bug.
    """


class DataRejected(WriteRejected):
    """A value is out of range, too long or contains an invalid character. Retrying will not help."""


class SchemaLimitReached(Exception):
    """The tenant has the maximum number of schemas. Nothing was changed."""


class LimitReached(Exception):
    """The tenant already has `limit` resources of that kind, which is its maximum. Nothing was changed."""

    def __init__(self, limit: int) -> None:
        super().__init__(f"the limit of {limit} is reached")
        self.limit = limit


class QuorumNotConfigured(Exception):
    """PostgreSQL is configured to wait for fewer standbys than the quorum requires. The message says how to fix it."""


class NotMigrated(Exception):
    """The database schema does not match this version of Relay. The message names the fix."""


class OlderProcessRunning(Exception):
    """A running process would mishandle the feature that a change turns on. The message is for the user."""


class NoSuchTenant(Exception):
    """No tenant has that id. Nothing was changed."""


class CredentialsUnreadable(Exception):
    """A change would keep endpoint credentials that no key can decrypt. `fields` names the fields that hold them."""

    def __init__(self, fields: list[str]) -> None:
        super().__init__(f"no key can decrypt {', '.join(fields)}")
        self.fields = fields


class EndpointChanged(Exception):
    """The endpoint was modified concurrently: its current revision is not one that the caller expected."""


class NameTaken(Exception):
    """The name is already in use."""


class EndpointUidTaken(Exception):
    """Another endpoint of the tenant has the uid or the imported ID."""


UNAVAILABLE = "the database is unavailable"
LOGIN_REJECTED = "the database server rejected the login"
TIMED_OUT = "the database did not respond in time"

_Classes = tuple[type[Exception], ...]

_TRANSLATIONS: tuple[tuple[_Classes, type[Exception], str], ...] = (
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
    ((asyncpg.DataError, asyncpg.ProgramLimitExceededError), DataRejected, "the database rejected a write"),
    ((asyncpg.IntegrityConstraintViolationError, asyncpg.RaiseError), WriteRejected, "the database rejected a write"),
    (
        # A statement prepared in one session was used in another.
        (asyncpg.DuplicatePreparedStatementError, asyncpg.InvalidSQLStatementNameError),
        UnexpectedPooler,
        "the database is behind a connection pooler",
    ),
    ((asyncpg.InvalidAuthorizationSpecificationError,), LoginRejected, LOGIN_REJECTED),
    ((asyncpg.InvalidCatalogNameError,), NoSuchDatabase, "the database was not found"),
    ((asyncpg.InsufficientPrivilegeError,), NotPermitted, "the database role lacks a required privilege"),
    ((asyncpg.DiskFullError,), DiskFull, "the database cannot write: its disk is full"),
    (
        # A standby raises `ObjectNotInPrerequisiteStateError` when asked for its WAL position.
        (asyncpg.ReadOnlySQLTransactionError, asyncpg.ObjectNotInPrerequisiteStateError),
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
        UNAVAILABLE,
    ),
)
"""Rows of (driver exceptions, store exception, message prefix). The first matching row is used."""

_OLDER_PROCESS_RUNNING = "RL409"
"""The SQLSTATE that the SQL function `require_release` raises."""

_LIMIT_REACHED = "RL403"
"""The SQLSTATE that the SQL function `require_endpoint_limit` raises."""

_POOLER_FULL = re.compile(r"no more connections allowed|client connections exceeded")
"""PgBouncer reports its limits as protocol violations."""

_POOLER_LOGIN = re.compile(r"authentication failed|no such user")
"""PgBouncer also reports a rejected login as a protocol violation."""

_CLOSED_MESSAGE = re.compile(r"\b(?:connection|pool) (?:is|was) (?:closed|closing)")


@contextmanager
def translate_errors() -> Iterator[None]:
    """Translate driver errors into store exceptions when the database is unavailable, is busy or rejects a write."""
    try:
        yield
    except TimeoutError as error:
        raise StoreUnavailable(TIMED_OUT) from error
    except Exception as error:
        translation = _translate(error)
        if translation is None:
            raise
        raise translation from error


@contextmanager
def translate_connect_errors() -> Iterator[None]:
    """Translate the errors that have a special meaning while connecting. Leave the rest to `translate_errors`."""
    try:
        yield
    except (ssl.SSLError, asyncpg.ClientConfigurationError) as error:
        raise TlsFailed(f"TLS to the database failed: {_summary(error)}") from error
    except ConnectionError as error:
        if "rejected SSL upgrade" in str(error):
            raise TlsFailed("the database server does not offer TLS, which the connection string requires") from error
        raise
    except ValueError:  # The message could quote the password.
        raise ConnectionRejected("the connection string or a PG* variable has an invalid value") from None
    except asyncpg.InterfaceError as error:  # For example, the driver does not support the authentication method.
        if _translate(error) is not None:
            raise
        raise ConnectionRejected(f"cannot log in to the database: {_summary(error)}") from error
    except asyncpg.PostgresError as error:
        is_poolers_rejection = isinstance(error, asyncpg.ProtocolViolationError) and _POOLER_LOGIN.search(str(error))
        if is_poolers_rejection or isinstance(error, asyncpg.InvalidAuthorizationSpecificationError):
            raise LoginRejected(f"{LOGIN_REJECTED}: {_summary(error)}") from error
        rejects_setting = isinstance(error, asyncpg.CantChangeRuntimeParamError)
        if isinstance(_translate(error), StoreUnavailable) and not rejects_setting:
            raise
        raise ConnectionRejected(f"the database server rejected the connection: {_summary(error)}") from error


def _translate(error: Exception) -> Exception | None:
    if isinstance(error, asyncpg.PostgresError) and error.sqlstate == _OLDER_PROCESS_RUNNING:
        return OlderProcessRunning(_summary(error))
    if isinstance(error, asyncpg.PostgresError) and error.sqlstate == _LIMIT_REACHED:
        return LimitReached(int(error.as_dict()["detail"]))
    if isinstance(error, asyncpg.CheckViolationError) and "partition constraint" in str(error):
        # A partition for the row's day was created while the row waited to be written to the default partition.
        return StoreBusy(f"the database is busy: {_summary(error)}")
    if isinstance(error, asyncpg.ProtocolViolationError) and "startup parameter" in str(error):
        return UnexpectedPooler(f"the database is behind a connection pooler: {_summary(error)}")
    if isinstance(error, asyncpg.TooManyConnectionsError):
        return _too_many_connections(error, "the server's max_connections or the role's or database's CONNECTION LIMIT")
    if isinstance(error, asyncpg.ProtocolViolationError) and _POOLER_FULL.search(str(error)):
        return _too_many_connections(error, "that limit in PgBouncer")
    for classes, error_class, prefix in _TRANSLATIONS:
        if isinstance(error, classes):
            return error_class(f"{prefix}: {_summary(error)}")
    if isinstance(error, asyncpg.InterfaceError) and _CLOSED_MESSAGE.search(str(error)):
        # asyncpg uses the same class for a closed connection or pool and for API misuse.
        return StoreUnavailable(f"{UNAVAILABLE}: {_summary(error)}")
    return None


def _too_many_connections(error: Exception, limit: str) -> TooManyConnections:
    return TooManyConnections(
        f"the database has no free connections: {_summary(error)}. "
        f"Raise {limit}, close other connections, or lower RELAY_WORKERS or RELAY_DATABASE_POOL."
    )


def _summary(error: Exception) -> str:
    """Return the error message on one line. Details are omitted because they can quote payloads."""
    if isinstance(error, asyncpg.TargetServerAttributeNotMatched):
        return "only a standby responded, and no writable server was found"
    if isinstance(error, asyncpg.InternalClientError) or "connection_lost()" in str(error):
        return "the connection was lost"  # The driver's message describes its internal state.
    message = error.args[0] if isinstance(error, asyncpg.PostgresError) and error.args else str(error)
    return " ".join(_ERRNO_PREFIX.sub("", str(message)).split()) or "the connection was lost"
