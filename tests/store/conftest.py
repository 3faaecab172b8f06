"""Fixtures for the store's tests."""

from __future__ import annotations

import os
from collections.abc import AsyncIterator
from itertools import count

import pytest
import pytest_asyncio

from relay.store.db.database import Database
from relay.store.maintenance.health import HealthStore
from tests.store.harness import Harness, single_connection
from tests.store.reuse import read_rows, restore_rows, reuses_database, schema_size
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
def database(request: pytest.FixtureRequest) -> Database:
    """Return the module's pool if the test reuses its database (see `reuse.py`), and a fresh one otherwise."""
    return request.getfixturevalue("reused_database" if reuses_database(request.node) else "database")


@pytest.fixture
def database_dsn(request: pytest.FixtureRequest) -> str:
    """Return the DSN of `database`."""
    if not reuses_database(request.node):
        return request.getfixturevalue("database_dsn")
    request.getfixturevalue("reused_database")
    return request.getfixturevalue("shared_dsn")


@pytest.fixture
def harness(database: Database) -> Harness:
    return Harness.for_database(database)


@pytest.fixture
def health(harness: Harness) -> HealthStore:
    return HealthStore(harness.database)


@pytest.fixture
async def other_health(database_dsn: str) -> AsyncIterator[HealthStore]:
    """Yield a health store with its own pool, as another process would have."""
    database = await Database.connect(database_dsn, name="other", size=2)
    yield HealthStore(database)
    await database.close()


@pytest.fixture
async def shared_harness(shared_dsn: str) -> AsyncIterator[Harness]:
    """Yield a harness for the module's shared database, for read-only tests."""
    pool = await Database.connect(shared_dsn, name="relay-tests", size=1)
    yield Harness.for_database(pool)
    await pool.close()


@pytest.fixture
async def empty_dsn(database_server: Server) -> AsyncIterator[str]:
    """Yield the DSN of a database with no tables."""
    name = f"relay_empty_{os.getpid()}_{next(_numbers)}"
    await database_server.run(f"create database {name}")
    yield database_server.dsn(name)
    await database_server.run(f"drop database if exists {name} with (force)")


@pytest.fixture
async def empty_database(empty_dsn: str) -> AsyncIterator[Database]:
    """Yield a pool for a database with no tables."""
    pool = await Database.connect(empty_dsn, name="relay-tests", size=4)
    yield pool
    await pool.close()


@pytest_asyncio.fixture(loop_scope="module")
async def frozen(reused_database: Database) -> AsyncIterator[Harness]:
    """Yield a harness whose clock is frozen: it runs in one transaction, so `now()` does not advance."""
    async with reused_database.dedicated_connection() as connection, connection.transaction():
        yield Harness.for_database(single_connection(connection))
