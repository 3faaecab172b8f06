"""Fixtures for the dispatcher tests: a harness and a webhook receiver."""

from collections.abc import Iterator

import pytest

from relay.store.db.database import Database
from tests.support.dispatching import SECRET, DispatchHarness
from tests.support.reused_database import Pools
from tests.support.servers.receiver import Receiver


@pytest.fixture
def harness(database_pools: Pools, database: Database) -> DispatchHarness:
    return DispatchHarness(database_pools.dsn, database, housekeeping=False, pools=database_pools)


@pytest.fixture
def housekeeping(harness: DispatchHarness) -> None:
    """Also run the maintenance loops. They are off by default because their first rounds cost more than most tests."""
    harness.housekeeping = True


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver(secret=SECRET) as running:
        yield running
