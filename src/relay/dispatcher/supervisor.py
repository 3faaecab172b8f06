"""Keep every loop running until the process stops.

Each failure emits an event, and the loop restarts with exponential backoff, within `MAX_RESTART_SECONDS`. An
unavailable or busy database is reported as a delay. Any other exception is reported as a crash.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopCrashed, LoopHeldUp, LoopStarted, LoopStopped
from relay.store.db.errors import StoreUnavailable

FIRST_RESTART_SECONDS = 0.1
LONGEST_RESTART_SECONDS = 5.0
STEADY_SECONDS = 30.0
"""A loop that runs for this long has recovered, and its backoff is reset."""

CANCEL_AGAIN_SECONDS = 0.5


class LoopEnded(Exception):
    """A loop returned, although it should run until canceled."""


Body = Callable[[], Awaitable[None]]


async def supervise(loops: Mapping[Loop, Body], *, ambient: Ambient, emit: Listener) -> None:
    """Run every loop until canceled, then wait for all of them to stop."""
    tasks = {asyncio.create_task(_keep(loop, body, ambient, emit), name=loop) for loop, body in loops.items()}
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_EXCEPTION)
    finally:
        await _end(tasks)
    for task in done:
        task.result()


async def _end(tasks: set[asyncio.Task[None]]) -> None:
    """Cancel repeatedly until every task ends. Before Python 3.12, the driver's `wait_for` can lose a cancellation."""
    left = {task for task in tasks if not task.done()}
    while left:
        for task in left:
            task.cancel()
        _, left = await asyncio.wait(left, timeout=CANCEL_AGAIN_SECONDS)


async def _keep(loop: Loop, body: Body, ambient: Ambient, emit: Listener) -> None:
    wait = FIRST_RESTART_SECONDS
    emit(LoopStarted(loop))
    try:
        while True:
            began = ambient.monotonic()
            fault = await _fault_of(loop, body)
            if ambient.monotonic() - began >= STEADY_SECONDS:
                wait = FIRST_RESTART_SECONDS
            emit(_told(loop, fault, wait))
            await ambient.sleep(wait)
            wait = min(wait * 2, LONGEST_RESTART_SECONDS)
    finally:
        emit(LoopStopped(loop))


def _told(loop: Loop, fault: Exception, wait: float) -> LoopHeldUp | LoopCrashed:
    return LoopHeldUp(loop, str(fault), wait) if isinstance(fault, StoreUnavailable) else LoopCrashed(loop, fault, wait)


async def _fault_of(loop: Loop, body: Body) -> Exception:
    """Run the loop until it fails, and return the exception."""
    try:
        await body()
    except Exception as fault:  # noqa: BLE001 - the supervisor restarts a loop after any exception
        return fault
    return LoopEnded(f"the {loop} loop returned unexpectedly")
