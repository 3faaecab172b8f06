"""Fixtures for the console tests."""

import pytest

from tests.api.database import async_fixture, pytest_itemcollected, shared_database
from tests.api.harness import Harness
from tests.console.harness import ConsoleHarness

__all__ = ["pytest_itemcollected", "shared_database"]


@async_fixture
async def harness(shared_database):
    """The console on a database in its freshly migrated state."""
    async with shared_database.restored() as resources, Harness.using(resources) as relay:
        yield ConsoleHarness.wrapping(relay)


@pytest.fixture
def browser(harness):
    """A client without a cookie."""
    return harness.browser()
