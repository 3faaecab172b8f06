"""Run a maintenance loop: take a step, report its success, and wait until the next step is due.

A step that raises ends the run, and the supervisor restarts it. Every dispatcher runs every loop, so steps must be safe
to run concurrently.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.domain.telemetry.maintenance import poll_delay


@dataclass(frozen=True, slots=True)
class Round:
    """The result of a loop's step."""

    handled: int = 0
    """The number of rows that it processed."""
    has_more: bool = False
    """Whether to take the next step at once."""
    again_in: float | None = None
    """If set, the next step follows after this many seconds, even if the loop seems to have no work."""
    is_held_up: bool = False
    """Whether lock contention blocked some of the work. Such a round is not reported as a success."""


@dataclass(frozen=True, slots=True)
class MaintenanceLoop:
    """A step, and the seconds between steps. The interval grows up to `max_interval` while steps are slow."""

    label: Loop
    step: Callable[[], Awaitable[Round]]
    interval: float
    max_interval: float | None = None

    async def run(
        self, runtime: Runtime, emit: Listener, wait_for_work: Callable[[Loop], Awaitable[None]] | None = None
    ) -> None:
        """Take steps until canceled. `wait_for_work` extends each interval while the loop has nothing to do."""
        maximum = self.max_interval or self.interval
        previous_duration = 0.0
        while True:
            started = runtime.monotonic()
            result = await self.step()
            if not result.is_held_up:
                emit(LoopSucceeded(self.label, result.handled))
            if result.has_more:
                continue
            if result.again_in is not None:
                await runtime.sleep(result.again_in)
                continue
            duration = runtime.monotonic() - started
            delay = poll_delay(duration, previous_duration=previous_duration, interval=self.interval, maximum=maximum)
            previous_duration = duration
            await runtime.sleep(delay)
            if wait_for_work is not None:
                await wait_for_work(self.label)
