"""One database, with open connections, for all tests of a package.

A new database costs several times as much as a typical test here, because new connections start with cold caches.
The tests therefore share one and restore its rows and sequences before each test. Connections belong to an event loop,
so these tests and their async fixtures run in the session's loop.
"""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import dataclass

import asyncpg
import pytest
import pytest_asyncio

from tests.api.harness import Resources
from tests.support.database import TEMPLATE

async_fixture = pytest_asyncio.fixture(loop_scope="session")
"""Declares an async fixture that uses the shared database."""

_TABLES = """
select oid::regclass::text from pg_class
where relnamespace = 'public'::regnamespace and relkind in ('r', 'p') and not relispartition
"""
_SEQUENCES = """
select format('perform setval(%L, %s, %L);', sequencename, coalesce(last_value, start_value), last_value is not null)
from pg_sequences where schemaname = 'public'
"""


@dataclass(frozen=True, slots=True)
class SharedDatabase:
    resources: Resources
    admin: asyncpg.Connection

    @asynccontextmanager
    async def restored(self):
        """Restore the freshly migrated state. Afterwards, cancel leftover tasks as closing an event loop would."""
        await self.admin.execute("call seed.restore()")
        before = asyncio.all_tasks()
        try:
            yield self.resources
        finally:
            leftovers = asyncio.all_tasks() - before - {asyncio.current_task()}
            for task in leftovers:
                task.cancel()
            await asyncio.gather(*leftovers, return_exceptions=True)


async def _save_seed(admin):
    """Copy the current rows to the schema `seed`, and create the procedure that restores them."""
    await admin.execute("create schema seed")
    statements = [row[0] for row in await admin.fetch(_SEQUENCES)]
    for (table,) in await admin.fetch(_TABLES):
        statements.append(f"delete from {table};")  # noqa: S608 - the name comes from the catalog
        if await admin.fetchval(f"select exists (table {table})"):
            await admin.execute(f"create table seed.{table} as table {table}")
            statements.append(f"insert into {table} overriding system value table seed.{table};")
    await admin.execute(f"create procedure seed.restore() language plpgsql as $$ begin {' '.join(statements)} end $$")


@pytest_asyncio.fixture(scope="package", loop_scope="session")
async def shared_database(database_server):
    async with database_server.copy_of(TEMPLATE) as dsn:
        # The replica role turns off foreign keys and the triggers that protect append-only tables.
        admin = await asyncpg.connect(dsn, server_settings={"session_replication_role": "replica"})
        try:
            await _save_seed(admin)
            async with Resources.open(dsn) as resources:
                yield SharedDatabase(resources, admin)
        finally:
            await admin.close()


def pytest_itemcollected(item):
    if pytest_asyncio.is_async_test(item) and "shared_database" in item.fixturenames:
        item.add_marker(pytest.mark.asyncio(loop_scope="session"), append=False)
