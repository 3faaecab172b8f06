"""Export the space on the embedded database's volume as metrics, and log when it runs low."""

import math
from collections import deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from relay.app.wiring.runtime import background_task
from relay.domain.disk import DiskState, DiskStatus
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    DiskAcceptsEvents,
    DiskFilled,
    DiskMeasured,
    DiskRecovered,
    DiskSpaceLow,
    Listener,
)
from relay.store.db.errors import StoreUnavailable
from relay.store.disk.forecast import DiskForecast
from relay.wording.disk import REMEDY

INTERVAL_SECONDS = 1.0
SETTLE_SAMPLES = 30
"""The log reports the worst of this many samples, so that space near a threshold does not flood it."""


@asynccontextmanager
async def monitor_disk(forecast: DiskForecast, runtime: Runtime, emit: Listener) -> AsyncIterator[None]:
    measuring = background_task(_monitor(forecast, runtime, emit), name="measuring the disk")
    async with measuring, track_backlog(forecast, runtime):
        yield


@asynccontextmanager
async def track_backlog(forecast: DiskForecast, runtime: Runtime) -> AsyncIterator[None]:
    """Keep the disk forecast's count of pending deliveries current, including while re-drives use the reserve."""
    async with background_task(_track_backlog(forecast, runtime), name="counting the backlog"):
        yield


async def _track_backlog(forecast: DiskForecast, runtime: Runtime) -> None:
    while True:
        with suppress(StoreUnavailable):  # Claims report the outage. The last count is kept.
            if forecast.cached_status() is None:  # The database is external.
                return
            await forecast.count_backlog()
        await runtime.sleep(INTERVAL_SECONDS)


async def _monitor(forecast: DiskForecast, runtime: Runtime, emit: Listener) -> None:
    state = DiskState.OK
    recent: deque[DiskState] = deque(maxlen=SETTLE_SAMPLES)
    while True:
        try:
            status = await forecast.status()
        except StoreUnavailable:
            pass  # Readiness checks and appends report the outage. The last measurement is kept.
        else:
            if status is None:  # The database is external.
                return
            space, days = status.space, status.days_left
            emit(DiskMeasured(space.total, space.available, math.inf if days is None else days * 86_400))
            recent.append(status.state)
            worst = max(recent, key=list(DiskState).index)  # The states are declared from best to worst.
            if worst is not state:
                report_change(state, worst, status, emit)
                state = worst
        await runtime.sleep(INTERVAL_SECONDS)


def report_change(before: DiskState, after: DiskState, status: DiskStatus, emit: Listener) -> None:
    available = status.space.available
    days = None if status.days_left is None else round(status.days_left, 1)
    if before is DiskState.FULL:
        emit(DiskAcceptsEvents(available))
    if after is DiskState.FULL:
        emit(DiskFilled(available, REMEDY))
    elif after is DiskState.LOW:
        emit(DiskSpaceLow(available, days, REMEDY))
    else:
        emit(DiskRecovered(available, days))
