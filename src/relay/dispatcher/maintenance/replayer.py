"""Carry out replays. Running replays take turns, one step at a time."""

from __future__ import annotations

from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded, ReceiptsRedriven
from relay.store.replays.steps import BACKLOG_WAIT_SECONDS, ReplaySteps

IDLE_SECONDS = 1.0


class Replayer:
    """The loop that advances replays for the whole installation. Several can run concurrently."""

    def __init__(self, *, steps: ReplaySteps, wakeup: Wakeup, runtime: Runtime, emit: Listener) -> None:
        self._steps = steps
        self._wakeup = wakeup
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        idle_seconds = IDLE_SECONDS
        while True:
            started = self._runtime.monotonic()
            step = await self._steps.take_step()
            self._emit(LoopSucceeded(Loop.REPLAYER, step.examined if step else 0))
            if step is None:
                await self._runtime.sleep(idle_seconds)
                idle_seconds = IDLE_SECONDS
                continue
            if step.counted and not step.is_dry_run:
                self._emit(ReceiptsRedriven(step.counted))
                self._wakeup.notify()
            idle_seconds = BACKLOG_WAIT_SECONDS
            # Pause for as long as the step took, to leave time for live events.
            await self._runtime.sleep(self._runtime.monotonic() - started)
