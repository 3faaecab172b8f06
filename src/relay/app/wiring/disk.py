"""Export the space on the embedded database's volume as metrics, and log when it runs low."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.app.wiring.runtime import background_task
from relay.domain.disk import DiskState
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import DiskFilled, DiskMeasured, DiskRecovered, DiskSpaceLow, Listener
from relay.store.db.errors import StoreUnavailable
from relay.store.disk.forecast import DiskForecast

INTERVAL_SECONDS = 1.0
SETTLE_SAMPLES = 30
"""The log reports the worst of this many samples, so that space near a threshold does not flood it."""

_CHANGES = {DiskState.OK: DiskRecovered, DiskState.LOW: DiskSpaceLow, DiskState.FULL: DiskFilled}


@asynccontextmanager
async def monitor_disk(forecast: DiskForecast, runtime: Runtime, emit: Listener) -> AsyncIterator[None]:
    async with background_task(_monitor(forecast, runtime, emit), name="measuring the disk"):
        yield


async def _monitor(forecast: DiskForecast, runtime: Runtime, emit: Listener) -> None:
    state = DiskState.OK
    recent: deque[DiskState] = deque(maxlen=SETTLE_SAMPLES)
    while True:
        try:
            status = await forecast.status()
        except StoreUnavailable:
            pass  # Readiness checks and appends report the outage. The last measurement is kept.
        else:
            if status is None:
                return
            space, days = status.space, status.days_left
            emit(DiskMeasured(space.total, space.available, math.inf if days is None else days * 86_400))
            recent.append(status.state)
            if (worst := max(recent, key=list(DiskState).index)) is not state:
                state = worst
                emit(_CHANGES[state](space.available))
        await runtime.sleep(INTERVAL_SECONDS)
