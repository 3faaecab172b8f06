"""What the tests of this room share: a house to work in and a receiver to send to."""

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
    """Run the housekeeping loops too. Their first rounds cost more than most tests do."""
    house.housekeeping = True


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver(secret=SECRET) as running:
        yield running
