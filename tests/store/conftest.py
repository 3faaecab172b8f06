"""Fixtures for the store's tests."""

import os
from collections.abc import AsyncIterator
from itertools import count

import pytest

from relay.store.db.database import Database
from relay.store.maintenance.health import HealthStore
from tests.store.harness import Harness, single_connection
from tests.support.database import Server

_numbers = count(1)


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


@pytest.fixture
async def frozen(database: Database) -> AsyncIterator[Harness]:
    """Yield a harness whose clock is frozen: it runs in one transaction, so `now()` does not advance."""
    async with database.dedicated_connection() as connection, connection.transaction():
        yield Harness.for_database(single_connection(connection))
