"""Manage connection pools, session settings and timeouts.

No caller waits for a hung server. When work times out or is canceled, its connection is closed immediately without
contacting the server. Statements that were already sent may have run, or may still run until the statement timeout. A
timeout also discards the pool's idle connections, so a dead network link costs one timeout instead of one per
connection. Server-side timeouts release the locks of a client that stalls or disappears.

Behind a transaction pooler (`pooled`), no state survives a transaction. Every block then runs as one transaction, sends
its settings together with BEGIN, and caches no prepared statements.
"""

from __future__ import annotations

import asyncio
import math
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from contextlib import asynccontextmanager, contextmanager
from enum import Enum
from functools import partial
from typing import Any, Literal

import asyncpg

from relay.store.db import errors
from relay.store.db.address import IS_STANDBY, TAKES_WRITES, connect, connect_through_pooler
from relay.store.db.timelines import take_note

WORK_SECONDS = 30.0
"""Time limit for a block, from requesting the connection to the end of its transaction."""

CLOSE_SECONDS = 0.5
"""Time limit for closing a pool gracefully."""

CONNECT_TIMEOUT = 10.0
"""Seconds to wait for a new connection."""

STATEMENTS_KEPT = 100
"""Number of prepared statements cached per connection. This is asyncpg's default."""

_ONE_MOMENT = "set transaction isolation level repeatable read"

Connection = asyncpg.pool.PoolConnectionProxy | asyncpg.Connection

_SESSION = {
    # Replanning every claim would add a third of PostgreSQL's work per delivery. Tests check the generic plans.
    "plan_cache_mode": "force_generic_plan",
    # JIT compilation takes longer than any of these statements.
    "jit": "off",
    "timezone": "UTC",
    # Every statement relies on indexes. Without this, a plan made while a partition was empty would scan the whole
    # partition once it is full.
    "enable_seqscan": "off",
    # Release the locks of a stalled client. Relay does no slow work between the statements of a transaction.
    # `statement_timeout` is set per pool, so that a statement does not long outlive its caller.
    "idle_in_transaction_session_timeout": "10s",
    # Detect a dead client machine within seconds. The defaults take hours.
    "tcp_keepalives_idle": "10",
    "tcp_keepalives_interval": "5",
    "tcp_keepalives_count": "3",
    "tcp_user_timeout": "25s",
}


async def _keep(_: Connection) -> None:
    """Replace asyncpg's connection reset, which costs a round trip each time a connection is released.

    No reset is needed: settings change only inside transactions, and code that takes a session lock releases it.
    """


_TRANSACTION = {name: value for name, value in _SESSION.items() if not name.startswith("tcp_")}
"""Settings for each transaction through a pooler. TCP settings are omitted because the pooler owns that connection."""


class Commits(Enum):
    """The `synchronous_commit` level of a pool.

    A commit that holds locks never waits for replication. See `relay.store.replication.barrier`.
    """

    LAZY = "off"
    """Do not wait. Used for claims and wake-ups, where a lost commit can cause a duplicate but cannot lose an event."""

    HERE = "local"
    """Wait for the server's own disk."""

    AS_SERVER_SAYS = None
    """Use the server's setting, which may wait for standbys."""


class Database:
    """A connection pool with one commit mode and one timeout."""

    def __init__(
        self,
        pool: asyncpg.Pool,
        made: Iterable[asyncpg.Connection] = (),
        within: float = WORK_SECONDS,
        told: str | None = None,
    ) -> None:
        """Wrap a pool. `setup_sql` runs at the start of each transaction when the pool connects through a pooler."""
        self._pool = pool
        self._made = made
        self._within = within
        self._told = told
        self._borrowed: set[int] = set()

    @classmethod
    async def connect(
        cls,
        dsn: str,
        *,
        name: str,
        size: int,
        commits: Commits = Commits.HERE,
        within: float | None = None,
        pooled: bool = False,
        connect_seconds: float = CONNECT_TIMEOUT,
    ) -> Database:
        """Open a pool of up to `size` connections with `name` as their `application_name`.

        `timeout` limits each block and each statement, in seconds, and defaults to `DEFAULT_TIMEOUT_SECONDS`. Set
        `pooled` if the DSN points to a transaction pooler. Raise `StoreUnavailable` if the first connection fails.
        """
        within = WORK_SECONDS if within is None else within
        settings = {**(_TRANSACTION if pooled else _SESSION), "statement_timeout": str(math.ceil(within * 1000))}
        if commits.value is not None:
            settings["synchronous_commit"] = commits.value
        made: weakref.WeakSet[asyncpg.Connection] = weakref.WeakSet()

        async def dial(*where: Any, **how: Any) -> asyncpg.Connection:  # noqa: ANN401 - passed through to asyncpg
            connection = await (connect_through_pooler if pooled else connect)(*where, **how)
            made.add(connection)
            return connection

        with errors.translated(), _readable_address():
            pool = await asyncpg.create_pool(
                dsn,
                min_size=0,  # asyncpg logs a traceback each time it fails to maintain a minimum.
                max_size=size,
                connect=dial,
                timeout=connect_seconds,
                command_timeout=within,
                server_settings={"application_name": name} | ({} if pooled else settings),
                statement_cache_size=0 if pooled else STATEMENTS_KEPT,
                reset=_keep,
            )
        told = "; ".join(f"set local {setting} = '{value}'" for setting, value in settings.items())
        database = cls(pool, made, within, told if pooled else None)
        try:
            with _readable_address():
                async with database.connection() as connection:
                    await _check_told(connection)
        except BaseException:
            pool.terminate()
            raise
        return database

    @asynccontextmanager
    async def connection(self, within: float | None = None) -> AsyncIterator[Connection]:
        """Borrow a connection for a block. `timeout` can shorten the pool's time limit, in seconds.

        Raise `StoreUnavailable` if the database is unreachable or too slow, including from inside the block.
        """
        async with self._lend(within) as connection:
            if self._told is None:
                await take_note(connection)
                yield connection
            else:
                async with _told_transaction(connection, self._told):
                    await take_note(connection)
                    yield connection

    @asynccontextmanager
    async def kept_connection(self) -> AsyncIterator[Connection]:
        """Borrow a connection with no time limit on the block. Each statement still has the pool's timeout."""
        assert self._told is None, "a pooler cannot provide a dedicated connection"
        with errors.translated(), self._distrusting():
            async with self._pool.acquire(timeout=self._within) as connection:
                with self._lent(connection), _thrown_away_if_cut_off(connection):
                    yield connection

    @asynccontextmanager
    async def transaction(self, within: float | None = None) -> AsyncIterator[Connection]:
        """Like `connection`, but in a transaction that commits at the end of the block."""
        if self._told is not None:
            async with self.connection(within) as connection:
                yield connection
        else:
            async with self._lend(within) as connection, transaction(connection):
                await take_note(connection)
                yield connection

    @asynccontextmanager
    async def snapshot(self) -> AsyncIterator[Connection]:
        """Borrow a connection on which all statements in the block see the same snapshot."""
        async with self._lend() as connection:
            if self._told is not None:
                async with _told_transaction(connection, f"{_ONE_MOMENT}; {self._told}"):
                    yield connection
            else:
                async with transaction(connection, one_moment=True):
                    yield connection

    @asynccontextmanager
    async def _lend(self, within: float | None = None) -> AsyncIterator[Connection]:
        bound = self._within if within is None else min(within, self._within)
        with errors.translated(), self._distrusting():
            async with asyncio.timeout(bound), self._pool.acquire() as connection:
                with self._lent(connection), _thrown_away_if_cut_off(connection):
                    yield connection

    @contextmanager
    def _lent(self, connection: Connection) -> Iterator[None]:
        session = connection.get_server_pid()
        self._borrowed.add(session)
        try:
            yield
        finally:
            self._borrowed.discard(session)

    @contextmanager
    def _distrusting(self) -> Iterator[None]:
        """Discard idle connections after a timeout. They may be dead too, and each would cost another timeout."""
        try:
            yield
        except TimeoutError:
            for each in list(self._made):
                if not _is_gone(each) and each.get_server_pid() not in self._borrowed:
                    throw_away(each)
            raise

    async def close(self, within: float = CLOSE_SECONDS) -> None:
        """Close the pool. Terminate connections that are still in use after `timeout` seconds."""
        try:
            await asyncio.wait_for(self._pool.close(), within)
        except TimeoutError:
            self._pool.terminate()


@asynccontextmanager
async def transaction(connection: Connection, *, one_moment: bool = False) -> AsyncIterator[None]:
    """Run the block in a transaction. `snapshot` makes it read-only and repeatable read.

    Unlike asyncpg's context manager, this does not wait for a hung server to roll back.
    """
    isolation: Literal["repeatable_read"] | None = "repeatable_read" if one_moment else None
    work = connection.transaction(isolation=isolation, readonly=one_moment)
    await work.start()
    async with _rolled_back_if_raised(connection, work.rollback):
        yield
    await work.commit()


@asynccontextmanager
async def _told_transaction(connection: Connection, told: str) -> AsyncIterator[None]:
    """Run the block in a transaction through a pooler, sending the settings together with BEGIN.

    Raise `CannotWrite` if the server has become a standby, which a pooler does not report.
    """
    try:
        await connection.execute(f"{TAKES_WRITES}; {told}")
    except IS_STANDBY as fault:
        raise errors.CannotWrite("the database cannot write: it is a standby") from fault
    async with _rolled_back_if_raised(connection, partial(connection.execute, "rollback")):
        yield
    if await connection.execute("commit") != "COMMIT":
        raise RuntimeError("a statement failed, but the block continued and tried to commit the aborted transaction")


@asynccontextmanager
async def _rolled_back_if_raised(
    connection: Connection, roll_back: Callable[[], Awaitable[object]]
) -> AsyncIterator[None]:
    """Roll back if the block raises. After a timeout or cancellation, discard the connection instead."""
    try:
        with _thrown_away_if_cut_off(connection):
            yield
    except (asyncio.CancelledError, TimeoutError):
        raise
    except BaseException:
        if not _is_gone(connection):
            await roll_back()
        raise


async def bound_lock_waits(connection: Connection) -> None:
    """Limit lock waits in this transaction to 500 ms, after which statements raise `StoreBusy`.

    A session that waits for an exclusive lock blocks every session queued behind it.
    """
    await connection.execute("set local lock_timeout = '500ms'")


async def _check_told(connection: Connection) -> None:
    """Raise `PoolerInBetween` if the startup settings were ignored. PostgreSQL itself never ignores them."""
    if await connection.fetchval("show enable_seqscan") != _SESSION["enable_seqscan"]:
        raise errors.PoolerInBetween("the database is behind a connection pooler that ignores Relay's session settings")


@contextmanager
def _readable_address() -> Iterator[None]:
    """Replace asyncpg's DSN parsing errors, which can quote part of the password."""
    try:
        yield
    except (ValueError, IndexError):
        raise errors.StoreUnavailable("the database URL cannot be parsed") from None


@contextmanager
def _thrown_away_if_cut_off(connection: Connection) -> Iterator[None]:
    """Discard the connection if the block is interrupted, and distinguish a lost connection from API misuse."""
    try:
        yield
    except (asyncio.CancelledError, TimeoutError):
        throw_away(connection)
        raise
    except (asyncpg.ReadOnlySQLTransactionError, errors.CannotWrite):
        throw_away(connection)  # The server became a standby. A new connection will find the primary.
        raise
    except asyncpg.InterfaceError as fault:
        if not _is_gone(connection):
            raise
        raise asyncpg.ConnectionDoesNotExistError("the connection was closed") from fault


def throw_away(connection: Connection) -> None:
    """Close a connection immediately without contacting the server."""
    if not _is_gone(connection):
        connection.terminate()


def _is_gone(connection: Connection) -> bool:
    try:
        return connection.is_closed()
    except asyncpg.InterfaceError:  # The pool has released it, for example on termination.
        return True
