"""Fixtures for the gateway tests."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
import pytest_asyncio

from tests.gateway.harness import POOL_OPTIONS, Harness
from tests.support.reused_database import (  # noqa: F401 - pytest finds the fixtures here
    module_cluster_database,
    module_database,
    reused_cluster_database,
    reused_database,
    reuses_database,
)


@pytest.fixture
def harness(request: pytest.FixtureRequest) -> Harness:
    """Run a gateway on an empty database, which is the module's own if the module is marked `REUSE_DATABASE`."""
    return request.getfixturevalue("reusing_harness" if reuses_database(request) else "fresh_harness")


@pytest.fixture
async def fresh_harness(database_dsn: str) -> AsyncIterator[Harness]:
    async with Harness.start(database_dsn) as created:
        yield created


@pytest_asyncio.fixture(loop_scope="module")
async def reusing_harness(reused_database) -> AsyncIterator[Harness]:  # noqa: F811 - it names the fixture
    async with reused_database.pool(**POOL_OPTIONS) as pool, Harness.start(reused_database.dsn, pool=pool) as created:
        yield created
