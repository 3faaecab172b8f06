"""Fixtures for the gateway tests."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from tests.gateway.world import World


@pytest.fixture
async def world(database_dsn: str) -> AsyncIterator[World]:
    """Run a gateway on a fresh database."""
    async with World.over(database_dsn) as made:
        yield made


@pytest.fixture
async def shared_world(shared_dsn: str) -> AsyncIterator[World]:
    """Run a gateway on the module's database, for tests that store nothing."""
    async with World.over(shared_dsn) as made:
        yield made
