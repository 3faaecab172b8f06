"""Fixtures for the API tests."""

import pytest

from tests.api.database import async_fixture, pytest_itemcollected, shared_database
from tests.api.world import World

__all__ = ["pytest_itemcollected", "shared_database"]


@async_fixture
async def world(shared_database):
    """Run the API and a gateway on a database in its freshly migrated state."""
    async with shared_database.restored() as resources, World.using(resources) as made:
        yield made


@pytest.fixture
async def own_world(database_dsn):
    """Run a harness on its own database, for tests that close the connection pool or alter the database."""
    async with World.over(database_dsn) as made:
        yield made
