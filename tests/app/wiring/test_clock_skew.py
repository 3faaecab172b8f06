"""Tests for comparing the gateway's clock with the database's."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from relay.app.wiring.clock_skew import monitor_clock_skew
from relay.domain.telemetry.events import ClockCompared, TelemetryEvent
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.clock import ClockWatch
from relay.store.maintenance.health import HealthStore
from tests.support.runtime import real_runtime

TIMEOUT_SECONDS = 30.0
TOLERANCE_SECONDS = TIMEOUT_SECONDS


class FlakyHealth(HealthStore):
    """A health store whose first query fails."""

    calls = 0

    async def current_time(self) -> datetime:
        self.calls += 1
        if self.calls == 1:
            raise StoreUnavailable("away")
        return await super().current_time()


async def first_skew(database: Database, health: HealthStore, minutes: int) -> float:
    """Return the first skew reported by a gateway whose clock is `minutes` ahead."""
    events: asyncio.Queue[TelemetryEvent] = asyncio.Queue()
    runtime = replace(real_runtime(), now=lambda: datetime.now(UTC) + timedelta(minutes=minutes))
    watch = ClockWatch(database, events.put_nowait)
    async with (
        asyncio.timeout(TIMEOUT_SECONDS),
        monitor_clock_skew(health, watch, runtime, interval_seconds=0.01, emit=events.put_nowait),
    ):
        event = await events.get()
    assert isinstance(event, ClockCompared)
    return event.ahead_seconds


@pytest.mark.parametrize("minutes", [5, 0, -5])
@pytest.mark.parametrize("kind", [HealthStore, FlakyHealth])
async def test_gateway_reports_its_clock_skew(shared_dsn: str, kind: type[HealthStore], minutes: int) -> None:
    database = await Database.connect(shared_dsn, name="t", size=1)
    try:
        ahead = await first_skew(database, kind(database), minutes)
    finally:
        await database.close()
    assert abs(ahead - minutes * 60) < TOLERANCE_SECONDS
    assert ahead == 0 if minutes == 0 else ahead * minutes > 0
