"""Fixtures for the API tests."""

import pytest
import pytest_asyncio

from tests.gateway.api.harness import Harness, Resources, open_sandboxes
from tests.support.organizations import create_organization


@pytest_asyncio.fixture(scope="package", loop_scope="session")
async def sandboxes():
    async with open_sandboxes() as opened:
        yield opened


@pytest.fixture
async def resources(database_pools, sandboxes):
    async with Resources.borrow(database_pools, sandboxes) as borrowed:
        yield borrowed


@pytest.fixture
async def harness(resources):
    """Run the API and a gateway on a database in its freshly migrated state."""
    async with Harness.using(resources) as created:
        yield created


@pytest.fixture
async def organization(harness):
    """Create an organization with the customers `ada`, `bob` and `cyd`. The harness then uses its admin key."""
    return await create_organization(harness)
