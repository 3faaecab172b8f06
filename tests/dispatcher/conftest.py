"""Fixtures for the dispatcher tests: a harness and a webhook receiver."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator

import pytest
import pytest_asyncio

from relay.store.db.database import Database
from tests.support.dispatching import SECRET, DispatchHarness
from tests.support.receiver import Receiver
from tests.support.reused_database import (  # noqa: F401 - pytest finds the fixtures here
    module_cluster_database,
    module_database,
    reused_cluster_database,
    reused_database,
    reuses_database,
)


@pytest.fixture
def harness(request: pytest.FixtureRequest) -> DispatchHarness:
    """A harness on an empty database, which is the module's own if the module is marked `REUSE_DATABASE`."""
    return request.getfixturevalue("reusing_harness" if reuses_database(request) else "fresh_harness")


@pytest.fixture
def fresh_harness(database_dsn: str, database: Database) -> DispatchHarness:
    return DispatchHarness(database_dsn, database, housekeeping=False)


@pytest_asyncio.fixture(loop_scope="module")
async def reusing_harness(reused_database) -> AsyncIterator[DispatchHarness]:  # noqa: F811 - it names the fixture
    async with reused_database.pool(name="relay-tests", size=8) as pool:
        yield DispatchHarness(reused_database.dsn, pool, housekeeping=False, reused=reused_database)


@pytest.fixture
def housekeeping(harness: DispatchHarness) -> None:
    """Also run the maintenance loops. They are off by default because their first rounds cost more than most tests."""
    harness.housekeeping = True


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver(secret=SECRET) as running:
        yield running
