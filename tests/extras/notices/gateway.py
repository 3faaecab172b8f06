"""Run a gateway's record of its intake, one check at a time."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

from relay.app.wiring.intake import record_intake
from relay.app.wiring.runtime import background_task
from relay.services.readiness import OK
from relay.store.maintenance.clock import ClockWatch
from tests.gateway.api.harness import DEADLINE
from tests.support.runtime import real_runtime


class Gateway:
    """A gateway's record of its intake, which makes one check per `tick`."""

    def __init__(self):
        self.database_check, self.seconds = OK, 0
        self.sleepers = asyncio.Queue()

    async def ingest_checks(self):
        return {"database": self.database_check}

    async def sleep(self, _seconds):
        woken = asyncio.Event()
        self.sleepers.put_nowait(woken)
        await woken.wait()

    async def wait_for_check(self):
        self.woken = await asyncio.wait_for(self.sleepers.get(), DEADLINE)

    async def tick(self, database_check=OK):
        self.database_check = database_check
        self.woken.set()
        await self.wait_for_check()


@asynccontextmanager
async def running(harness, *, is_development=False):
    gateway, clock = Gateway(), ClockWatch(harness.database, lambda _: None)
    runtime = replace(real_runtime(), sleep=gateway.sleep, monotonic=lambda: gateway.seconds)
    recording = record_intake(gateway, clock, runtime, heartbeat_seconds=1, is_development=is_development)
    async with background_task(recording, name="recording intake"):
        await gateway.wait_for_check()
        yield gateway
