"""Fixtures for the gateway tests."""

from collections.abc import AsyncIterator

import pytest

from tests.gateway.ingest.harness import POOL_OPTIONS, Harness
from tests.support.reused_database import Pools


@pytest.fixture
def gateway_options() -> dict:
    """Override or parametrize this to pass arguments to `Harness.start`."""
    return {}


@pytest.fixture
async def harness(database_pools: Pools, gateway_options: dict) -> AsyncIterator[Harness]:
    """Run a gateway on an empty database."""
    async with (
        database_pools.borrow(**POOL_OPTIONS) as pool,
        Harness.start(database_pools.dsn, pool=pool, **gateway_options) as created,
    ):
        yield created
