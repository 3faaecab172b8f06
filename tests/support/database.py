"""PostgreSQL fixtures. Each test gets a migrated database, cloned from a template on one shared server.

The server is disposable, so it runs without `fsync`.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from datetime import UTC, date, datetime
from itertools import count
from urllib.parse import urlsplit, urlunsplit

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.migrate import migrate
from tests.support.postgres import NON_DURABLE, throwaway_server
from tests.support.run import is_in_memory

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
    database = await Database.connect(dsn, name="relay-tests", size=1)
    try:
        await migrate(database)
    finally:
        await database.close()


@pytest.fixture
async def database_dsn(database_server: Server) -> AsyncIterator[str]:
    """The DSN of a fresh, migrated database."""
    await _ensure_current_template(database_server)
    async with database_server.copy_of(TEMPLATE) as dsn:
        yield dsn


@pytest.fixture
async def database(database_dsn: str) -> AsyncIterator[Database]:
    """A pool of connections to a fresh, migrated database."""
    pool = await Database.connect(database_dsn, name="relay-tests", size=8)
    yield pool
    await pool.close()


@pytest.fixture(scope="module")
def shared_dsn(database_server: Server) -> Iterator[str]:
    """The DSN of a database that a module's tests share, because cloning takes longer than most of them."""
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
