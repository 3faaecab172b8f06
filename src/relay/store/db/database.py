"""Manage connection pools, session settings and timeouts.

No caller waits for a hung server: when an operation times out or is canceled, its connection is closed immediately.
Statements that were already sent may still run, up to the statement timeout. Server-side timeouts release the locks of
a client that stalls or disappears.

A transaction pooler such as PgBouncer keeps no session state between transactions. With a pooler, each use of a
connection is therefore one transaction that sends its own settings and caches no prepared statements.

Inside `track_timelines`, a connection also records its server's PostgreSQL timeline, so that a failover can be noticed.
"""

import asyncio
import copy
import math
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager, contextmanager
from enum import Enum
from functools import partial
from typing import Any, Literal

import asyncpg

from relay.settings.conninfo import ConnectionString
from relay.store.db import errors
from relay.store.db.address import STANDBY_ERRORS, begin_through_pooler, connect, connect_through_pooler
from relay.store.db.calls import Connection, StatementRunner
from relay.store.db.pool import ConnectionPool, is_closed
from relay.store.db.shared_transaction import SharedTransaction, current_shared, sharing
from relay.store.db.switchover import ServerWatch, is_read_only, watch_for
from relay.store.db.timelines import is_tracking_timelines, record_timeline
from relay.store.db.upgrade_gate import ANNOUNCING_SESSIONS, CONNECTING, SCHEMA_SETTING, announce_schema, schema_number
from relay.store.disk.guard import DiskGuard

DEFAULT_TIMEOUT_SECONDS = 30.0
"""Time limit for one use of a connection, from requesting the connection to the end of its transaction."""

SHARED_TRANSACTION_SECONDS = 600.0
"""Time limit for a shared transaction, which can take thousands of round trips. Each keeps the pool's limit."""

CLOSE_SECONDS = 0.5

CONNECT_TIMEOUT = 10.0
"""Seconds to wait for a new connection."""

STATEMENT_CACHE_SIZE = 100
"""Number of prepared statements cached per connection. This is asyncpg's default."""

_LONG_READERS = frozenset({"relay backup", "relay verify"})
"""The pools that finish their work on a read-only server. Each run opens a new pool."""

_WARNING = "01000"
"""The SQLSTATE of a generic warning."""

_REPEATABLE_READ = "set transaction isolation level repeatable read"

_DISABLE_TRANSACTION_TIMEOUT = """
select set_config('transaction_timeout', '0', {is_local}) where current_setting('transaction_timeout', true) <> '0'"""
"""Turn off the server's `transaction_timeout`, because each pool has its own time limit.

This is a conditional query because PostgreSQL before 17 rejects the setting's name.
"""


TCP_SETTINGS = {
    "tcp_keepalives_idle": "10",
    "tcp_keepalives_interval": "5",
    "tcp_keepalives_count": "3",
    "tcp_user_timeout": "25s",
}
"""Make the server end a dead machine's session, and release its locks, within seconds. The defaults take hours."""

_SESSION_SETTINGS = {
    # Replanning every claim would add a third of PostgreSQL's work per delivery. Tests check the generic plans.
    "plan_cache_mode": "force_generic_plan",
    # JIT compilation takes longer than any of these statements.
    "jit": "off",
    "timezone": "UTC",
    # A statement that follows a lock must see what the lock's previous holder committed.
    "default_transaction_isolation": "read committed",
    # Every statement relies on indexes. Without this, a plan made while a partition was empty would scan the whole
    # partition once it is full.
    "enable_seqscan": "off",
    # Release the locks of a stalled client. Relay does no slow work between the statements of a transaction.
    # `statement_timeout` is set per pool, so that a statement does not long outlive its caller.
    "idle_in_transaction_session_timeout": "10s",
    **TCP_SETTINGS,
}


async def _skip_reset(_: Connection) -> None:
    """Skip asyncpg's connection reset, which would cost a round trip each time a connection is released.

    No reset is needed: callers change settings only inside transactions, and `_acquire` updates the one that it sets.
    Code that takes a session lock releases it.
    """


_TRANSACTION_SETTINGS = {
    name.removeprefix("default_"): value for name, value in _SESSION_SETTINGS.items() if name not in TCP_SETTINGS
}
"""The settings sent with each transaction when a pooler is used.

TCP settings are omitted because the server's TCP connection belongs to the pooler. `default_transaction_isolation`
becomes `transaction_isolation`, because a default does not affect a transaction that has already begun.
"""


class CommitMode(Enum):
    """The `synchronous_commit` level of a pool.

    Transactions that hold locks never wait for standbys when they commit. `relay.store.replication.barrier` waits for
    replication afterward, once the locks are released.
    """

    LAZY = "off"
    """Commit without waiting for the disk. Used where a lost commit risks only a duplicate delivery or a delay."""

    LOCAL = "local"
    """Wait for the server's own disk."""

    SERVER_DEFAULT = None
    """Use the server's setting, which may wait for standbys."""


class Database(StatementRunner):
    """A connection pool with one commit mode and one timeout."""

    def __init__(
        self,
        pool: asyncpg.Pool,
        connections: Iterable[asyncpg.Connection] = (),
        timeout: float = DEFAULT_TIMEOUT_SECONDS,
        setup_sql: str | None = None,
        commits: CommitMode = CommitMode.LOCAL,
        watch: ServerWatch | None = None,
    ) -> None:
        """Wrap a pool. `connections` is a live collection of the connections that the pool has opened.

        `setup_sql` is set only if the pool connects through a pooler. It runs at the start of each transaction.
        """
        self._pool = ConnectionPool(pool)
        self._connections = connections
        self._timeout = timeout
        self._setup_sql = setup_sql
        self._watch = watch
        self._waits_for_standbys = commits is CommitMode.SERVER_DEFAULT
        self.disk: DiskGuard | None = None
        """Tracks free space on the embedded database's volume. Writes check it if they can wait or be rejected."""
        # The server process IDs of the sessions that are set to omit attempt history because the disk is nearly full.
        self._sessions_without_history: set[int] = set()

    @property
    def is_disk_full(self) -> bool:
        return self.disk is not None and not self.disk.measure().available

    @property
    def timeout(self) -> float:
        return self._timeout

    @classmethod
    async def connect(
        cls,
        dsn: str | ConnectionString,
        *,
        name: str,
        size: int,
        commits: CommitMode = CommitMode.LOCAL,
        timeout: float | None = None,
        pooled: bool = False,
        connect_seconds: float = CONNECT_TIMEOUT,
    ) -> Database:
        """Open a pool of up to `size` connections with `name` as their `application_name`.

        `timeout` limits each use of a connection and each statement, in seconds. It defaults to
        `DEFAULT_TIMEOUT_SECONDS`. Set `pooled` if the DSN points to a transaction pooler. Raise `StoreUnavailable` if
        the first connection fails.
        """
        timeout = DEFAULT_TIMEOUT_SECONDS if timeout is None else timeout
        settings = {
            **(_TRANSACTION_SETTINGS if pooled else _SESSION_SETTINGS),
            "statement_timeout": str(math.ceil(timeout * 1000)),
            SCHEMA_SETTING: str(schema_number()),
        }
        if commits.value is not None:
            settings["synchronous_commit"] = commits.value
        connections: weakref.WeakSet[asyncpg.Connection] = weakref.WeakSet()
        # These sessions show other processes which version of Relay is connected: see `upgrade_gate`. Each has the
        # temporary name `CONNECTING` until `announce_schema` has announced its version.
        announces_version = name in ANNOUNCING_SESSIONS
        watch = None if pooled or name in _LONG_READERS else watch_for(dsn)

        async def dial(*_: Any, **kwargs: Any) -> asyncpg.Connection:  # noqa: ANN401 - passed through to asyncpg
            open_connection = connect_through_pooler if pooled else partial(_connect_directly, watch)
            connection = await open_connection(dsn, **kwargs)
            connections.add(connection)
            return connection

        server_settings = {"application_name": CONNECTING if announces_version else name}
        if not pooled:
            server_settings |= settings
        with errors.translate_errors():
            pool = await asyncpg.create_pool(
                min_size=0,  # asyncpg logs a traceback each time it fails to maintain a minimum.
                max_size=size,
                connect=dial,
                init=partial(announce_schema, name=name) if announces_version else None,
                timeout=connect_seconds,
                command_timeout=timeout,
                server_settings=server_settings,
                statement_cache_size=0 if pooled else STATEMENT_CACHE_SIZE,
                reset=_skip_reset,
            )
        setup_sql = "; ".join(f"set local {setting} = '{value}'" for setting, value in settings.items())
        database = cls(pool, connections, timeout, setup_sql if pooled else None, commits, watch)
        try:
            async with database.connection() as connection:
                await _check_session_settings(connection)
        except BaseException:
            pool.terminate()
            raise
        return database

    def connection(self, timeout: float | None = None) -> AbstractAsyncContextManager[Connection]:
        """Borrow a connection for an `async with` block. `timeout` can shorten the pool's time limit, in seconds.

        Raise `StoreUnavailable` if the database is unreachable or too slow, including from inside the block.
        """
        if shared := current_shared():
            return _join(shared)
        if self._setup_sql is None and not is_tracking_timelines():
            return self._acquire(timeout)
        return self._prepared_connection(timeout)

    @asynccontextmanager
    async def _prepared_connection(self, timeout: float | None) -> AsyncIterator[Connection]:
        """Borrow a connection. Start a transaction if it uses a pooler, and record its timeline if that is tracked."""
        async with self._acquire(timeout) as connection:
            if self._setup_sql is None:
                await record_timeline(connection)
                yield connection
            else:
                async with _pooler_transaction(connection, self._setup_sql):
                    await record_timeline(connection, pooled=True)
                    yield connection

    @asynccontextmanager
    async def dedicated_connection(self) -> AsyncIterator[Connection]:
        """Borrow a connection for as long as needed. Each statement still has the pool's timeout."""
        assert self._setup_sql is None, "a pooler cannot provide a dedicated connection"
        with errors.translate_errors(), self._discard_idle_on_timeout():
            async with asyncio.timeout(self._timeout):
                connection = await self._pool.borrow()
            try:
                with _discard_if_interrupted(connection):
                    yield connection
            finally:
                await self._pool.give_back(connection)

    @asynccontextmanager
    async def transaction(self, timeout: float | None = None) -> AsyncIterator[Connection]:
        """Like `connection`, but in a transaction that commits at the end of the block."""
        if self._setup_sql is not None or current_shared():
            async with self.connection(timeout) as connection:
                yield connection
        else:
            async with self._acquire(timeout) as connection, transaction(connection):
                await record_timeline(connection)
                yield connection

    @asynccontextmanager
    async def long_transaction(self, seconds: float) -> AsyncIterator[Connection]:
        """Like `transaction`, but with its own time limit. Also pass `seconds` as a slow statement's `timeout`."""
        with_longer_timeout = copy.copy(self)
        with_longer_timeout._timeout = seconds
        async with with_longer_timeout.transaction() as connection:
            await connection.execute(f"set local statement_timeout = {math.ceil(seconds * 1000)}")
            yield connection

    @asynccontextmanager
    async def shared_transaction(self) -> AsyncIterator[Connection]:
        """Like `transaction`, but all of this task's uses of `connection` and `transaction` in the block join it."""
        with_longer_timeout = copy.copy(self)
        with_longer_timeout._timeout = max(self._timeout, SHARED_TRANSACTION_SECONDS)
        async with with_longer_timeout.transaction() as connection:
            shared = SharedTransaction(connection)
            with sharing(shared):
                yield connection
            await shared.finish()
        for step in shared.later_steps:  # The block postponed these until after the commit.
            await step()

    @asynccontextmanager
    async def snapshot(self) -> AsyncIterator[Connection]:
        """Borrow a connection on which all statements in the block see the same snapshot."""
        async with self._acquire() as connection:
            if self._setup_sql is not None:
                async with _pooler_transaction(connection, f"{self._setup_sql}; {_REPEATABLE_READ}"):
                    yield connection
            else:
                async with transaction(connection, snapshot=True):
                    yield connection

    @asynccontextmanager
    async def _acquire(self, timeout: float | None = None) -> AsyncIterator[Connection]:
        """Borrow a connection within the time limit, and translate the block's database errors to Relay's own."""
        effective_timeout = self._timeout if timeout is None else min(timeout, self._timeout)
        # This runs several times per event. To save time, the context managers that handle errors do not wrap the
        # block. The `except` clauses enter them and raise the error again.
        try:
            async with asyncio.timeout(effective_timeout):
                connection = await self._pool.borrow()
                try:
                    omits_history = self.disk is not None and not self.disk.sample().keeps_attempt_history
                    if omits_history or self._sessions_without_history:
                        await self._set_history(connection, omit=omits_history)
                    if self._waits_for_standbys:
                        with reject_canceled_wait(connection):
                            yield connection
                    else:
                        yield connection
                    if self._watch and not is_closed(connection) and is_read_only(connection):
                        self._watch.start_search()
                except BaseException as error:
                    if self._watch and isinstance(error, asyncpg.ReadOnlySQLTransactionError):
                        self._watch.start_search()
                    with _discard_if_interrupted(connection):
                        raise
                finally:
                    await self._pool.give_back(connection)
        except Exception:
            with errors.translate_errors(), self._discard_idle_on_timeout():
                raise

    async def _set_history(self, connection: Connection, *, omit: bool) -> None:
        """Tell a session whether to store attempt history. The SQL function `keeps_history` reads this setting."""
        session = connection.get_server_pid()
        if omit:
            self._sessions_without_history.add(session)
            await connection.execute("set relay.omit_history = on")
        elif session in self._sessions_without_history:
            await connection.execute("set relay.omit_history = off")
            self._sessions_without_history.discard(session)

    @contextmanager
    def _discard_idle_on_timeout(self) -> Iterator[None]:
        """Discard idle connections after a timeout. They may be dead too, and each would cost another timeout."""
        try:
            yield
        except TimeoutError:
            for connection in list(self._connections):
                if not is_closed(connection) and connection.get_server_pid() not in self._pool.borrowed_sessions:
                    discard_connection(connection)
            raise

    async def close(self, timeout: float = CLOSE_SECONDS) -> None:
        """Close the pool. Terminate connections that are still in use after `timeout` seconds."""
        await self._pool.close(timeout)


async def _connect_directly(watch: ServerWatch | None, *args: Any, **kwargs: Any) -> asyncpg.Connection:  # noqa: ANN401 - passed through to asyncpg
    connection = await connect(*args, **kwargs)
    try:
        await connection.execute(_DISABLE_TRANSACTION_TIMEOUT.format(is_local=False), timeout=kwargs["timeout"])
        if watch:
            await watch.add(connection)
    except BaseException:
        connection.terminate()
        raise
    return connection


@asynccontextmanager
async def _join(shared: SharedTransaction) -> AsyncIterator[Connection]:
    with errors.translate_errors(), _discard_if_interrupted(shared.connection):
        yield shared.connection


@asynccontextmanager
async def transaction(connection: Connection, *, snapshot: bool = False) -> AsyncIterator[None]:
    """Run the block in a transaction. `snapshot` makes it read-only and repeatable read.

    Unlike asyncpg's context manager, this does not wait for a hung server to roll back.
    """
    isolation: Literal["repeatable_read"] | None = "repeatable_read" if snapshot else None
    work = connection.transaction(isolation=isolation, readonly=snapshot)
    await work.start()
    async with _rollback_on_error(connection, work.rollback):
        yield
    await work.commit()


@asynccontextmanager
async def _pooler_transaction(connection: Connection, setup_sql: str) -> AsyncIterator[None]:
    """Run the block in a transaction through a pooler, sending the settings together with BEGIN.

    Raise `CannotWrite` if the server has become a standby, which a pooler does not report.
    """
    try:
        can_write = await begin_through_pooler(
            connection, f"{setup_sql}; {_DISABLE_TRANSACTION_TIMEOUT.format(is_local=True)}"
        )
    except STANDBY_ERRORS as error:
        raise errors.CannotWrite("the database cannot write: it is a standby") from error
    async with _rollback_on_error(connection, partial(connection.execute, "rollback")):
        yield
    if not can_write:
        # When a client leaves during a transaction, the pooler closes that server connection too. Its next one can
        # reach the writable server.
        discard_connection(connection)
    elif await connection.execute("commit") != "COMMIT":
        raise RuntimeError("a statement failed, but the block continued and tried to commit the aborted transaction")


@asynccontextmanager
async def _rollback_on_error(connection: Connection, roll_back: Callable[[], Awaitable[object]]) -> AsyncIterator[None]:
    """Roll back if the block raises. After a timeout or cancellation, discard the connection instead."""
    try:
        with _discard_if_interrupted(connection):
            yield
    except asyncio.CancelledError, TimeoutError:
        raise
    except BaseException:
        if not is_closed(connection):
            await roll_back()
        raise


@contextmanager
def reject_canceled_wait(connection: Connection) -> Iterator[None]:
    """Raise `CommitUnconfirmed` if a commit in the block stopped waiting for the standbys.

    PostgreSQL reports such a commit as successful, with a warning. Its text depends on the server's language, so every
    warning with the generic code counts.
    """
    codes: list[str | None] = []

    def on_message(_: object, message: asyncpg.PostgresLogMessage) -> None:
        codes.append(message.sqlstate)

    connection.add_log_listener(on_message)
    try:
        yield
    finally:
        if not is_closed(connection):
            connection.remove_log_listener(on_message)
    if _WARNING in codes:
        raise errors.CommitUnconfirmed("the commit's wait for a synchronous standby was canceled")


async def set_lock_timeout(connection: Connection, milliseconds: int = 500) -> None:
    """Limit lock waits in this transaction, after which statements raise `StoreBusy`.

    The limit is short because other sessions queue behind a session that is waiting for an exclusive lock.
    """
    await connection.execute(f"set local lock_timeout = '{milliseconds}ms'")


async def _check_session_settings(connection: Connection) -> None:
    """Raise `UnexpectedPooler` if the session settings were ignored, which happens only behind a connection pooler."""
    if await connection.fetchval("show enable_seqscan") != _SESSION_SETTINGS["enable_seqscan"]:
        raise errors.UnexpectedPooler(
            "the database is behind a connection pooler that ignores Relay's session settings"
        )


@contextmanager
def _discard_if_interrupted(connection: Connection) -> Iterator[None]:
    """Close the connection if the block times out, is canceled, or finds that the server is now a standby."""
    try:
        yield
    except asyncio.CancelledError, TimeoutError:
        discard_connection(connection)
        raise
    except asyncpg.ReadOnlySQLTransactionError, errors.CannotWrite:
        discard_connection(connection)  # The server became a standby. A new connection will find the primary.
        raise
    except asyncpg.InterfaceError as error:
        if not is_closed(connection):
            raise
        # asyncpg reports a lost connection as a usage error.
        raise asyncpg.ConnectionDoesNotExistError("the connection was closed") from error


def discard_connection(connection: Connection) -> None:
    """Close a connection immediately without contacting the server."""
    if not is_closed(connection):
        connection.terminate()
