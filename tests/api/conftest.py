"""Fixtures for the API tests."""

import pytest

from tests.api.database import async_fixture, pytest_itemcollected, shared_database
from tests.api.harness import Harness
from tests.support.organizations import create_organization

__all__ = ["pytest_itemcollected", "shared_database"]


@async_fixture
async def harness(shared_database):
    """Run the API and a gateway on a database in its freshly migrated state."""
    async with shared_database.restored() as resources, Harness.using(resources) as created:
        yield created


@async_fixture
async def organization(harness):
    """Create an organization with the customers `ada`, `bob` and `cyd`. The harness then uses its admin key."""
    return await create_organization(harness)


@pytest.fixture
async def isolated_harness(database_dsn):
    """Run a harness on its own database, for tests that close the connection pool or alter the database."""
    async with Harness.start(database_dsn) as created:
        yield created
