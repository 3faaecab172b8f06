"""Fixtures for the dispatcher tests: a harness and a webhook receiver."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from relay.store.db.database import Database
from tests.support.dispatching import SECRET, House
from tests.support.receiver import Receiver


@pytest.fixture
def house(database_dsn: str, database: Database) -> House:
    return House(database_dsn, database, housekeeping=False)


@pytest.fixture
def housekeeping(house: House) -> None:
    """Also run the maintenance loops. They are off by default because their first rounds cost more than most tests."""
    house.housekeeping = True


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver(secret=SECRET) as running:
        yield running
