"""Fixtures for the store's tests."""

from __future__ import annotations

import os
from collections.abc import AsyncIterator
from itertools import count

import pytest
import pytest_asyncio

from relay.store.db.database import Database
from relay.store.maintenance.health import Health
from tests.store.reuse import read_rows, restore_rows, reuses_database, schema_size
from tests.store.world import World, only
from tests.support.database import Server

_numbers = count(1)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def module_database(shared_dsn: str) -> AsyncIterator[tuple[Database, dict[str, str]]]:
    """Yield a pool for the module's database and the rows that the migrations inserted."""
    pool = await Database.connect(shared_dsn, name="relay-tests", size=8)
    yield pool, await read_rows(pool)
    await pool.close()


@pytest_asyncio.fixture(loop_scope="module")
async def reused_database(module_database: tuple[Database, dict[str, str]]) -> AsyncIterator[Database]:
    pool, rows = module_database
    before = await schema_size(pool)
    yield pool
    await restore_rows(pool, rows)
    assert await schema_size(pool) == before, "Mark a test that changes the schema with own_database."


@pytest.fixture
def world(request: pytest.FixtureRequest) -> World:
    """Return a harness for a migrated database. See `reuse.py` for how the database is chosen."""
    return World.over(request.getfixturevalue("reused_database" if reuses_database(request.node) else "database"))


@pytest.fixture
def health(world: World) -> Health:
    return Health(world.database)


@pytest.fixture
async def other(database_dsn: str) -> AsyncIterator[Health]:
    """Yield a health store with its own pool, as another process would have."""
    database = await Database.connect(database_dsn, name="other", size=2)
    yield Health(database)
    await database.close()


@pytest.fixture
async def shared_world(shared_dsn: str) -> AsyncIterator[World]:
    """Yield a harness for the module's shared database, for read-only tests."""
    pool = await Database.connect(shared_dsn, name="relay-tests", size=1)
    yield World.over(pool)
    await pool.close()


@pytest.fixture
async def empty_dsn(database_server: Server) -> AsyncIterator[str]:
    """Yield the DSN of a database with no tables."""
    name = f"relay_empty_{os.getpid()}_{next(_numbers)}"
    await database_server.run(f"create database {name}")
    yield database_server.dsn(name)
    await database_server.run(f"drop database if exists {name} with (force)")


@pytest.fixture
async def empty(empty_dsn: str) -> AsyncIterator[Database]:
    """Yield a pool for a database with no tables."""
    pool = await Database.connect(empty_dsn, name="relay-tests", size=4)
    yield pool
    await pool.close()


@pytest.fixture
async def still(database: Database) -> AsyncIterator[World]:
    """Yield a harness whose clock is frozen: it runs in one transaction, so `now()` does not advance."""
    async with database.kept_connection() as connection, connection.transaction():
        yield World.over(only(connection))
