"""The pacing of loops whose queries slow down while an old snapshot prevents vacuuming."""

from __future__ import annotations

import asyncio
import itertools
import time
from dataclasses import replace

import pytest

from relay.dispatcher.maintenance.queue_metrics import LONGEST_SECONDS, Reporter
from relay.dispatcher.maintenance.reaper import Reaper
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.telemetry.maintenance import QueueMeasured
from relay.store.db.database import Database
from relay.store.history.signals import Signals
from relay.store.maintenance.health import DEFAULT_PROMISES, SILENT_REPORTER_SECONDS, Health
from relay.store.queue.deliveries import Queue
from tests.support.world import Ear, real_ambient


@pytest.mark.parametrize(
    ("took", "rests"), [(0.010, 5.0), (0.2, 5.0), (1.35, 25.65), (3.0, 30.0), (100.0, 30.0)], ids=str
)
async def test_a_measurement_takes_a_twentieth_of_the_time_and_there_is_one_every_half_minute(
    database: Database, took: float, rests: float
) -> None:
    """While vacuum is blocked, one sample can take more than a second of CPU time."""
    rested: list[float] = []
    enough = asyncio.Event()
    clock = itertools.count(0.0, took)

    async def sleep(seconds: float) -> None:
        rested.append(seconds)
        if len(rested) == 2:
            enough.set()
            await asyncio.Event().wait()

    ear = Ear()
    ambient = replace(real_ambient(), monotonic=lambda: next(clock), sleep=sleep)
    reporter = Reporter(
        store=Health(database), signals=Signals(database), promises=DEFAULT_PROMISES, ambient=ambient, emit=ear
    )
    running = asyncio.create_task(reporter.run())
    async with asyncio.timeout(30):
        await enough.wait()
    running.cancel()
    await asyncio.wait([running])
    assert rested == pytest.approx([5.0, rests])  # One slow sample may be an outlier.
    assert len(ear.of(QueueMeasured)) == 2


def test_a_holder_that_rests_is_not_taken_for_one_that_is_gone() -> None:
    assert LONGEST_SECONDS + 5 < SILENT_REPORTER_SECONDS


@pytest.mark.parametrize(
    ("looks", "rests"), [((1.35, 1.35), [5.0, 25.65]), ((9.0, 0.01), [5.0, 5.0]), ((0.01, 9.0), [5.0, 5.0])], ids=str
)
async def test_the_reaper_rests_by_the_same_rule(
    database: Database, looks: tuple[float, float], rests: list[float]
) -> None:
    """Each scan passes every lease since the oldest snapshot. A single scan that is slow because the process stalled
    must not delay the reaping of expired leases by half a minute.
    """
    rested: list[float] = []
    enough = asyncio.Event()
    clock = itertools.accumulate((0.0, looks[0], 0.0, looks[1]))

    async def sleep(seconds: float) -> None:
        rested.append(seconds)
        if len(rested) == 2:
            enough.set()
            await asyncio.Event().wait()

    ambient = replace(real_ambient(), monotonic=lambda: next(clock), sleep=sleep)
    reaper = Reaper(queue=Queue(database, database), alarm=Alarm(time.monotonic), ambient=ambient, emit=Ear())
    running = asyncio.create_task(reaper.run())
    async with asyncio.timeout(30):
        await enough.wait()
    running.cancel()
    await asyncio.wait([running])
    assert rested == pytest.approx(rests)
