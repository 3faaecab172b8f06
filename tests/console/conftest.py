"""Fixtures for the console tests."""

import pytest

from tests.api.database import async_fixture, pytest_itemcollected, shared_database
from tests.api.world import World
from tests.console.world import ConsoleWorld

__all__ = ["pytest_itemcollected", "shared_database"]


@async_fixture
async def world(shared_database):
    """The console on a database in its freshly migrated state."""
    async with shared_database.restored() as resources, World.using(resources) as relay:
        yield ConsoleWorld.beside(relay)


@pytest.fixture
def browser(world):
    """A client without a cookie."""
    return world.browser()
