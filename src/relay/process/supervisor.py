"""Keep the background loops (long-running tasks, such as the reaper) running until the process stops.

A loop that fails is restarted with exponential backoff of up to `MAX_RESTART_SECONDS`. Each failure emits a telemetry
event. An unavailable or busy database is reported as a delay. Any other exception is reported as a crash.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopCrashed, LoopRetrying, LoopStarted, LoopStopped
from relay.store.db.errors import StoreUnavailable

MIN_RESTART_SECONDS = 0.1
MAX_RESTART_SECONDS = 5.0
STABLE_SECONDS = 30.0
"""A loop that runs for this long has recovered, and its backoff is reset."""

CANCEL_AGAIN_SECONDS = 0.5


class LoopEnded(Exception):
    """A loop returned, although it should run until canceled."""


LoopBody = Callable[[], Awaitable[None]]


async def supervise(loops: Mapping[Loop, LoopBody], *, runtime: Runtime, emit: Listener) -> None:
    """Run every loop until canceled, then wait for all of them to stop."""
    tasks = {
        asyncio.create_task(_run_with_restarts(loop, body, runtime, emit), name=loop) for loop, body in loops.items()
    }
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_EXCEPTION)
    finally:
        await _cancel_all(tasks)
    for task in done:
        task.result()


async def _cancel_all(tasks: set[asyncio.Task[None]]) -> None:
    """Cancel the tasks repeatedly until they all end, because a library can swallow a cancellation."""
    pending = {task for task in tasks if not task.done()}
    while pending:
        for task in pending:
            task.cancel()
        _, pending = await asyncio.wait(pending, timeout=CANCEL_AGAIN_SECONDS)


async def _run_with_restarts(loop: Loop, body: LoopBody, runtime: Runtime, emit: Listener) -> None:
    delay = MIN_RESTART_SECONDS
    emit(LoopStarted(loop))
    try:
        while True:
            started = runtime.monotonic()
            error = await _run_until_error(loop, body)
            if runtime.monotonic() - started >= STABLE_SECONDS:
                delay = MIN_RESTART_SECONDS
            if isinstance(error, StoreUnavailable):
                emit(LoopRetrying(loop, str(error), delay))
            else:
                emit(LoopCrashed(loop, error, delay))
            await runtime.sleep(delay)
            delay = min(delay * 2, MAX_RESTART_SECONDS)
    finally:
        emit(LoopStopped(loop))


async def _run_until_error(loop: Loop, body: LoopBody) -> Exception:
    try:
        await body()
    except Exception as error:  # noqa: BLE001 - the supervisor restarts a loop after any exception
        return error
    return LoopEnded(f"the {loop} loop returned unexpectedly")
