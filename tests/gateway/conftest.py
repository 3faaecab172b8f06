"""Fixtures for the gateway tests."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from tests.gateway.harness import Harness


@pytest.fixture
async def harness(database_dsn: str) -> AsyncIterator[Harness]:
    """Run a gateway on a fresh database."""
    async with Harness.start(database_dsn) as created:
        yield created


@pytest.fixture
async def shared_harness(shared_dsn: str) -> AsyncIterator[Harness]:
    """Run a gateway on the module's database, for tests that store nothing."""
    async with Harness.start(shared_dsn) as created:
        yield created
