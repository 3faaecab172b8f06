"""Poll once for all background loops, and suspend those that have nothing to do.

The poller only saves work. If its query fails or is slow, every loop runs at its own interval. Each loop keeps its own
task, so a stuck loop holds up no other.
"""

import asyncio

from relay.dispatcher.maintenance.runner import MaintenanceLoop, Round
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.maintenance.pending_work import PendingWork

INTERVAL_SECONDS, MAX_INTERVAL_SECONDS = 1.0, 3.0

SLOW_POLL_SECONDS = 0.25
"""All loops resume when a poll takes this long."""

MAX_SUSPENDED_SECONDS = 50.0
"""An idle loop still runs after this long, so work that the query overlooks is only delayed."""


class WorkPoller:
    """The loop that tracks which other loops are idle. It suspends them only while it is running."""

    def __init__(
        self, store: PendingWork, *, poll_seconds: float = INTERVAL_SECONDS, runtime: Runtime, emit: Listener
    ) -> None:
        self._store = store
        self._interval = min(poll_seconds, INTERVAL_SECONDS)
        self._runtime = runtime
        self._emit = emit
        self._idle: set[Loop] = set()
        # The sleep of each suspended loop. Canceling it resumes the loop.
        self._suspensions: dict[Loop, asyncio.Future[None]] = {}

    async def wait_for_work(self, loop: Loop) -> None:
        """Wait until `loop` may have work, for up to `MAX_SUSPENDED_SECONDS`."""
        if loop not in self._idle:
            return
        self._suspensions[loop] = asyncio.ensure_future(self._runtime.sleep(MAX_SUSPENDED_SECONDS))
        try:
            await asyncio.wait([self._suspensions[loop]])
        finally:
            self._suspensions.pop(loop).cancel()

    async def run(self) -> None:
        own_loop = MaintenanceLoop(Loop.POLLER, self._poll, self._interval, MAX_INTERVAL_SECONDS)
        try:
            await own_loop.run(self._runtime, self._emit)
        finally:
            self._resume_all()

    async def _poll(self) -> Round:
        timer = asyncio.get_running_loop().call_later(SLOW_POLL_SECONDS, self._resume_all)
        try:
            self._set_idle(await self._store.idle_loops())
        finally:
            timer.cancel()
        for loop in self._suspensions:  # Report suspended loops as healthy, although they did not run.
            self._emit(LoopSucceeded(loop))
        return Round()

    def _resume_all(self) -> None:
        self._set_idle(set())

    def _set_idle(self, loops: set[Loop]) -> None:
        self._idle = loops
        for loop in self._suspensions.keys() - loops:
            self._suspensions[loop].cancel()
