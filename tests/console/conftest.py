"""Fixtures of the console's tests."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from tests.console.world import Browser, ConsoleWorld


@pytest.fixture
async def world(database_dsn: str) -> AsyncIterator[ConsoleWorld]:
    """The console over a fresh database."""
    async with ConsoleWorld.over(database_dsn) as made:
        yield made


@pytest.fixture
def browser(world: ConsoleWorld) -> Browser:
    """A browser that was never here."""
    return world.browser()
