"""Fixtures for the gateway tests."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from tests.gateway.harness import POOL_OPTIONS, Harness
from tests.support.reused_database import Pools


@pytest.fixture
async def harness(database_pools: Pools) -> AsyncIterator[Harness]:
    """Run a gateway on an empty database."""
    async with database_pools.borrow(**POOL_OPTIONS) as pool, Harness.start(database_pools.dsn, pool=pool) as created:
        yield created
