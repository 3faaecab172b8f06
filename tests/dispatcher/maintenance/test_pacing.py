"""The pacing of loops whose queries slow down while an old snapshot prevents vacuuming."""

import asyncio
import itertools
from dataclasses import replace

import pytest

from relay.dispatcher.maintenance import queue_metrics, reaper
from relay.dispatcher.maintenance.queue_metrics import MAX_INTERVAL_SECONDS, QueueMetricsReporter
from relay.dispatcher.maintenance.runner import MaintenanceLoop
from relay.domain.telemetry.events import Loop
from relay.domain.telemetry.maintenance import QueueMeasured
from relay.store.db.database import Database
from relay.store.maintenance.health import DEFAULT_DEADLINES, REPORTER_IDLE_TIMEOUT_SECONDS, HealthStore
from relay.store.queue.deliveries import Queue
from relay.store.signals.signals import SignalStore
from tests.support.runtime import EventRecorder, real_runtime


@pytest.mark.parametrize(
    ("duration", "expected_delay"), [(0.010, 15.0), (0.2, 15.0), (1.35, 25.65), (3.0, 30.0), (100.0, 30.0)], ids=str
)
async def test_sampling_uses_five_percent_of_time_and_runs_every_half_minute(
    database: Database, duration: float, expected_delay: float
) -> None:
    """While vacuum is blocked, one sample can take more than a second of CPU time."""
    delays: list[float] = []
    enough = asyncio.Event()

    async def sleep(seconds: float) -> None:
        delays.append(seconds)
        if len(delays) == 2:
            enough.set()
            await asyncio.Event().wait()

    recorder = EventRecorder()
    runtime = replace(real_runtime(), monotonic=lambda: duration * len(recorder.of_type(QueueMeasured)), sleep=sleep)
    reporter = QueueMetricsReporter(
        store=HealthStore(database),
        signals=SignalStore(database),
        deadlines=DEFAULT_DEADLINES,
        worker_slots=512,
        runtime=runtime,
        emit=recorder,
    )
    running = asyncio.create_task(reporter.step())
    async with asyncio.timeout(30):
        await enough.wait()
    running.cancel()
    await asyncio.wait([running])
    assert delays == pytest.approx([15.0, expected_delay])  # One slow sample may be an outlier.
    assert len(recorder.of_type(QueueMeasured)) == 2


@pytest.mark.parametrize(("heartbeat", "interval"), [(0.1, 5), (2.5, 7.5), (5, 15), (15, 15)])
def test_slow_heartbeat_does_not_delay_the_gauges(heartbeat: float, interval: float) -> None:
    assert queue_metrics.interval(heartbeat) == interval


def test_max_interval_is_below_silence_threshold() -> None:
    assert MAX_INTERVAL_SECONDS + 5 < REPORTER_IDLE_TIMEOUT_SECONDS


@pytest.mark.parametrize(
    ("durations", "expected_delay"),
    [((1.35, 1.35), [5.0, 25.65]), ((9.0, 0.01), [5.0, 5.0]), ((0.01, 9.0), [5.0, 5.0])],
    ids=str,
)
async def test_reaper_uses_same_pacing(
    database: Database, durations: tuple[float, float], expected_delay: list[float]
) -> None:
    """Each scan passes every lease since the oldest snapshot. A single scan that is slow because the process stalled
    must not delay the reaping of expired leases by half a minute.
    """
    delays: list[float] = []
    enough = asyncio.Event()
    clock = itertools.accumulate((0.0, durations[0], 0.0, durations[1]))

    async def sleep(seconds: float) -> None:
        delays.append(seconds)
        if len(delays) == 2:
            enough.set()
            await asyncio.Event().wait()

    runtime = replace(real_runtime(), monotonic=lambda: next(clock), sleep=sleep)
    step = reaper.Reaper(Queue(database, database), lambda: None, lambda: False, EventRecorder()).step
    loop = MaintenanceLoop(Loop.REAPER, step, reaper.INTERVAL_SECONDS, reaper.MAX_INTERVAL_SECONDS)
    running = asyncio.create_task(loop.run(runtime, EventRecorder()))
    async with asyncio.timeout(30):
        await enough.wait()
    running.cancel()
    await asyncio.wait([running])
    assert delays == pytest.approx(expected_delay)
