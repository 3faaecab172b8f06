"""PostgreSQL fixtures. Each worker has one disposable server, which runs without `fsync`.

Every test starts with a database in its newly migrated state. Usually that is the worker's one database, which is reset
before each test. Mark a test `own_database` to give it a new clone instead. It needs one if it measures query plans or
server statistics, counts sessions, or changes a pooled session's settings. A test that changes the schema or writes
many rows works either way, but the marker saves replacing the worker's database.
"""

import asyncio
import os
from collections.abc import AsyncIterator, Iterator
from contextlib import aclosing, asynccontextmanager, contextmanager
from dataclasses import dataclass
from datetime import UTC, date, datetime
from itertools import count
from urllib.parse import urlsplit, urlunsplit

import asyncpg
import pytest
import pytest_asyncio

from relay.store.db.database import Database
from relay.store.db.migrate import MIGRATION_TIMEOUT_SECONDS, migrate
from tests.support.reused_database import Pools, ReusedDatabase
from tests.support.run import is_in_memory
from tests.support.servers.postgres import NON_DURABLE, throwaway_server

# Autovacuum runs at unpredictable times and changes query plans and buffer counts. Tests that need a vacuum or
# statistics run them explicitly.
_SETTINGS = {
    **NON_DURABLE,
    "autovacuum": "off",
    "max_connections": "200",
    "min_wal_size": "32MB",
    "max_wal_size": "192MB",
}
TEMPLATE = "relay_template"
"""The migrated database that tests clone."""

_database_counter = count(1)
_migrated_on: dict[Server, date] = {}


@dataclass(frozen=True, slots=True)
class Server:
    """A running PostgreSQL server. Set `RELAY_TEST_DATABASE_URL` to use an existing one.

    `cloning` is the fastest `create database` strategy for this server.
    """

    superuser_dsn: str
    cloning: str = ""

    def dsn(self, database: str) -> str:
        """Return the superuser DSN for a database."""
        parts = urlsplit(self.superuser_dsn)
        return urlunsplit(parts._replace(path=f"/{database}"))

    async def run(self, sql: str) -> None:
        """Run one statement as the superuser, outside a transaction."""
        connection = await asyncpg.connect(self.superuser_dsn)
        try:
            await connection.execute(sql)
        finally:
            await connection.close()

    async def clone(self, template: str, name: str, owner: str = "default") -> str:
        """Create a database from a template, and return its DSN."""
        await self.run(f"create database {name} template {template} owner {owner} {self.cloning}")
        return self.dsn(name)

    async def drop(self, name: str) -> None:
        """Drop a database, even if it has open connections."""
        await self.run(f"drop database {name} with (force)")

    @asynccontextmanager
    async def copy_of(self, template: str) -> AsyncIterator[str]:
        """Yield the DSN of a clone, and drop the clone on exit."""
        name = _unique_name()
        dsn = await self.clone(template, name)
        try:
            yield dsn
        finally:
            await self.run(f"drop database if exists {name} with (force)")

    @asynccontextmanager
    async def migrated_database(self) -> AsyncIterator[Pools]:
        """Yield the pools of a new, migrated database, and drop it on exit."""
        await _ensure_current_template(self)
        async with self.copy_of(TEMPLATE) as dsn, aclosing(Pools(dsn)) as pools:
            yield pools

    @contextmanager
    def sync_copy_of(self, template: str) -> Iterator[str]:
        """Like `copy_of`, for a fixture that has no event loop."""
        name = _unique_name()
        dsn = asyncio.run(self.clone(template, name))
        try:
            yield dsn
        finally:
            asyncio.run(self.drop(name))


def _unique_name() -> str:
    return f"relay_test_{os.getpid()}_{next(_database_counter)}"


@pytest.fixture(scope="session")
def database_server() -> Iterator[Server]:
    """One server for the whole session, with a migrated template."""
    given = os.environ.get("RELAY_TEST_DATABASE_URL")
    if given:
        yield from _with_template(Server(given))
        return
    with throwaway_server(_SETTINGS) as server:
        yield from _with_template(Server(server.superuser_dsn, "strategy file_copy" if is_in_memory() else ""))


def _with_template(server: Server) -> Iterator[Server]:
    asyncio.run(_ensure_current_template(server))
    yield server


async def _ensure_current_template(server: Server) -> None:
    """Rebuild the template after midnight, because migrations create the partitions around the current day."""
    today = datetime.now(UTC).date()
    if _migrated_on.get(server) != today:
        await server.run(f"drop database if exists {TEMPLATE}")
        await server.run(f"create database {TEMPLATE}")
        await _migrate(server.dsn(TEMPLATE))
        _migrated_on[server] = today


async def _migrate(dsn: str) -> None:
    database = await Database.connect(dsn, name="relay-tests", size=1, timeout=MIGRATION_TIMEOUT_SECONDS)
    try:
        await migrate(database)
    finally:
        await database.close()


@pytest_asyncio.fixture(scope="session", loop_scope="session")
async def worker_database(database_server: Server) -> AsyncIterator[ReusedDatabase]:
    async with aclosing(ReusedDatabase(database_server.migrated_database)) as reused:
        yield reused


@pytest.fixture
def _function_scoped_runner(request: pytest.FixtureRequest) -> Iterator[asyncio.Runner]:
    """Run a database test and its async fixtures in the session's event loop, which owns the open connections.

    This overrides pytest-asyncio's fixture. Otherwise, each of those tests and fixtures would need a `loop_scope`.
    """
    if "worker_database" not in request.fixturenames:
        yield request.getfixturevalue("_function_scoped_runner")
        return
    runner = request.getfixturevalue("_session_scoped_runner")
    loop = runner.get_loop()
    earlier_tasks = asyncio.all_tasks(loop)
    yield runner
    if leftovers := asyncio.all_tasks(loop) - earlier_tasks:
        for task in leftovers:
            task.cancel()
        runner.run(asyncio.wait(leftovers))
    loop.set_exception_handler(None)


@pytest.fixture
async def database_pools(
    request: pytest.FixtureRequest, database_server: Server, worker_database: ReusedDatabase
) -> AsyncIterator[Pools]:
    """The pools of the test's database. Borrowing one is much cheaper than connecting."""
    if request.node.get_closest_marker("own_database"):
        async with database_server.migrated_database() as pools:
            yield pools
    else:
        yield await worker_database.reset()


@pytest.fixture
def database_dsn(database_pools: Pools) -> str:
    """The DSN of the test's database."""
    return database_pools.dsn


@pytest.fixture
async def database(database_pools: Pools) -> AsyncIterator[Database]:
    """A pool of connections to the test's database."""
    async with database_pools.borrow(name="relay-tests", size=8) as pool:
        yield pool


@pytest.fixture(scope="module")
def shared_dsn(database_server: Server) -> Iterator[str]:
    """The DSN of a database that a module's tests share. It is not reset between them."""
    with database_server.sync_copy_of(TEMPLATE) as dsn:
        yield dsn


async def tables_containing(harness, text: str) -> set[str]:
    """Return the tables in which any row contains `text`, as text or as bytes. `harness` must have a `sql` method."""
    tables = await harness.sql(
        "select relname from pg_class"
        " where relkind in ('r', 'p') and not relispartition and relnamespace = 'public'::regnamespace"
    )
    query = " union ".join(
        f"select '{table}' from {table} t where strpos(t::text, $1) + strpos(t::text, $2) > 0"  # noqa: S608 - names from the catalog
        for (table,) in tables
    )
    return {row[0] for row in await harness.sql(query, text, text.encode().hex())}
