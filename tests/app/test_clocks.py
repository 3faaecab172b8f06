"""Tests for comparing the gateway's clock with the database's."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from relay.app.wiring.clock_skew import comparing
from relay.domain.telemetry.events import ClockCompared, Happening
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.health import Health
from tests.support.world import real_ambient

DEADLINE = 30.0
SLACK_SECONDS = DEADLINE


class Away(Health):
    """A health store whose first query fails."""

    asked = 0

    async def instant(self) -> datetime:
        self.asked += 1
        if self.asked == 1:
            raise StoreUnavailable("away")
        return await super().instant()


async def told(health: Health, minutes: int) -> float:
    """Return the first skew reported by a gateway whose clock is `minutes` ahead."""
    heard: asyncio.Queue[Happening] = asyncio.Queue()
    ambient = replace(real_ambient(), now=lambda: datetime.now(UTC) + timedelta(minutes=minutes))
    async with asyncio.timeout(DEADLINE), comparing(health, ambient, every_seconds=0.01, emit=heard.put_nowait):
        happening = await heard.get()
    assert isinstance(happening, ClockCompared)
    return happening.ahead_seconds


@pytest.mark.parametrize("minutes", [5, 0, -5])
@pytest.mark.parametrize("kind", [Health, Away])
async def test_by_how_much_a_gateways_clock_is_wrong_is_told(shared_dsn: str, kind: type[Health], minutes: int) -> None:
    database = await Database.connect(shared_dsn, name="t", size=1)
    try:
        ahead = await told(kind(database), minutes)
    finally:
        await database.close()
    assert abs(ahead - minutes * 60) < SLACK_SECONDS
    assert ahead == 0 if minutes == 0 else ahead * minutes > 0
