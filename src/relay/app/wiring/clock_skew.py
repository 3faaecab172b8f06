"""Measure the skew between a gateway's clock and the database's.

Skew matters because an event's receive time comes from the gateway's clock, while all other timestamps come from the
database's. Monitoring resumes after a database outage. Dispatchers measure their own skew with each heartbeat.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.app.wiring.runtime import background_task
from relay.domain.clock_skew import seconds_ahead
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import ClockCompared, Listener
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.clock import ClockWatch
from relay.store.maintenance.health import HealthStore


@asynccontextmanager
async def monitor_clock_skew(
    health: HealthStore, clock: ClockWatch, runtime: Runtime, *, interval_seconds: float, emit: Listener
) -> AsyncIterator[None]:
    """Periodically emit how far this machine's clock is ahead of the database's, and watch that one for steps."""
    async with background_task(_compare(health, clock, runtime, interval_seconds, emit), name="comparing clocks"):
        yield


async def _compare(
    health: HealthStore, clock: ClockWatch, runtime: Runtime, interval_seconds: float, emit: Listener
) -> None:
    while True:
        sent_at = runtime.now()
        try:
            database_time = await health.current_time()
            emit(ClockCompared(seconds_ahead(sent_at, database_time, runtime.now())))
            await clock.observe(database_time)
        except StoreUnavailable:
            pass  # Readiness checks and appends report the outage. The last measurement is kept.
        await runtime.sleep(interval_seconds)
