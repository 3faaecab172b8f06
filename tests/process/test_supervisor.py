"""The supervisor reports and restarts crashed loops, and stops canceled ones."""

import asyncio
from dataclasses import replace

import pytest

from relay.domain.telemetry.events import Loop, LoopCrashed, LoopRetrying, LoopStopped
from relay.process.supervisor import (
    MAX_RESTART_SECONDS,
    MIN_RESTART_SECONDS,
    STABLE_SECONDS,
    LoopEnded,
    supervise,
)
from relay.store.db.errors import StoreBusy, StoreUnavailable, WriteRejected
from tests.support.runtime import EventRecorder, real_runtime


class LoopBug(Exception):
    """The exception that crashes the test loops."""


async def restart_delays(*, runs: int, run_seconds: float) -> list[float]:
    """Return the restart delays of a loop that crashes `runs` times, each after `run_seconds`."""
    recorder, now, done = EventRecorder(), [0.0], asyncio.Event()
    count = 0

    async def sleep(seconds: float) -> None:
        now[0] += seconds

    async def body() -> None:
        nonlocal count
        now[0] += run_seconds
        count += 1
        if count > runs:
            done.set()
            await asyncio.Event().wait()
        raise LoopBug

    runtime = replace(real_runtime(), monotonic=lambda: now[0], sleep=sleep)
    task = asyncio.create_task(supervise({Loop.REAPER: body}, runtime=runtime, emit=recorder))
    async with asyncio.timeout(20):
        await done.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    assert recorder.of_type(LoopStopped) == [LoopStopped(Loop.REAPER)]
    return [crash.restart_seconds for crash in recorder.of_type(LoopCrashed)]


async def test_restart_delay_doubles_up_to_maximum() -> None:
    waits = await restart_delays(runs=9, run_seconds=0.0)
    assert waits[:3] == [MIN_RESTART_SECONDS, 2 * MIN_RESTART_SECONDS, 4 * MIN_RESTART_SECONDS]
    assert waits[-1] == MAX_RESTART_SECONDS


async def test_stable_loop_restarts_after_minimum_delay() -> None:
    assert await restart_delays(runs=4, run_seconds=STABLE_SECONDS) == [MIN_RESTART_SECONDS] * 4


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        (StoreUnavailable("away"), LoopRetrying(Loop.REAPER, "away", MIN_RESTART_SECONDS)),
        (StoreBusy("locked"), LoopRetrying(Loop.REAPER, "locked", MIN_RESTART_SECONDS)),
        (rejected := WriteRejected("no such value"), LoopCrashed(Loop.REAPER, rejected, MIN_RESTART_SECONDS)),
        (bug := LoopBug(), LoopCrashed(Loop.REAPER, bug, MIN_RESTART_SECONDS)),
    ],
    ids=lambda each: type(each).__name__,
)
async def test_infrastructure_error_blocks_loop_and_bug_crashes_it(
    fault: Exception, expected: LoopRetrying | LoopCrashed
) -> None:
    recorder = EventRecorder()

    async def body() -> None:
        raise fault

    task = asyncio.create_task(supervise({Loop.REAPER: body}, runtime=real_runtime(), emit=recorder))
    await recorder.until(lambda: bool(recorder.of_type(type(expected))))
    task.cancel()
    await asyncio.wait([task])
    assert next(each for each in recorder.events if isinstance(each, LoopRetrying | LoopCrashed)) == expected


async def test_one_crashing_loop_leaves_the_others_running() -> None:
    recorder, steady = EventRecorder(), asyncio.Event()

    async def broken() -> None:
        raise LoopBug

    async def healthy() -> None:
        await recorder.until(lambda: len(recorder.of_type(LoopCrashed)) >= 2)
        steady.set()
        await asyncio.Event().wait()

    loops = {Loop.REAPER: broken, Loop.HEARTBEAT: healthy}
    task = asyncio.create_task(supervise(loops, runtime=real_runtime(), emit=recorder))
    async with asyncio.timeout(20):
        await steady.wait()
    assert {crash.loop for crash in recorder.of_type(LoopCrashed)} == {Loop.REAPER}
    task.cancel()
    await asyncio.wait([task])


async def test_loop_that_swallows_cancellation_is_canceled_again() -> None:
    swallowed, started = 0, asyncio.Event()

    async def stubborn() -> None:
        nonlocal swallowed
        started.set()
        while swallowed < 2:
            try:
                await asyncio.Event().wait()
            except asyncio.CancelledError:
                swallowed += 1
        await asyncio.Event().wait()

    task = asyncio.create_task(supervise({Loop.REAPER: stubborn}, runtime=real_runtime(), emit=EventRecorder()))
    await started.wait()
    task.cancel()
    async with asyncio.timeout(30):
        await asyncio.wait([task])
    assert swallowed == 2


async def test_loop_that_returns_is_reported_and_restarted() -> None:
    recorder, again = EventRecorder(), asyncio.Event()
    runs = 0

    async def body() -> None:
        nonlocal runs
        runs += 1
        if runs == 2:
            again.set()
            await asyncio.Event().wait()

    task = asyncio.create_task(supervise({Loop.REAPER: body}, runtime=real_runtime(), emit=recorder))
    async with asyncio.timeout(20):
        await again.wait()
    assert [type(crash.error) for crash in recorder.of_type(LoopCrashed)] == [LoopEnded]
    task.cancel()
    await asyncio.wait([task])
