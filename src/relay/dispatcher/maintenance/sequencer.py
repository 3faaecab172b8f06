"""Make each ordering key's next delivery due once the previous one has finished.

The loop runs when events arrive and when this process records outcomes. Explicit acks, discards and erasures send no
notification, so it also polls: often after a release, and less often the longer nothing happens. If no endpoint is
ordered, it ignores notifications and waits for the poller.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from uuid import UUID

from relay.dispatcher.maintenance.poller import WorkPoller
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.queue.ordering import OrderingStore

PACE_SECONDS = 0.005
"""The pause after each release, in which more marks collect."""

POLL_FRACTION = 0.25
"""The poll interval, as a fraction of the time since the last release."""


class Sequencer:
    """The loop that releases ordered deliveries for the whole installation. Several can run concurrently."""

    def __init__(
        self,
        *,
        store: OrderingStore,
        announce: Callable[[Sequence[UUID]], None],
        poll_seconds: float,
        poller: WorkPoller,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._store = store
        self._announce = announce
        self._poll_seconds = poll_seconds
        self._poller = poller
        self._runtime = runtime
        self._emit = emit
        self._wakeup = Wakeup(runtime.monotonic)
        self.is_used = False

    def notify(self) -> None:
        """Report that a delivery was queued or has finished."""
        if self.is_used:
            self._wakeup.notify()

    async def run(self) -> None:
        released_at = float("-inf")
        while True:
            self._wakeup.reset()
            release = await self._store.release()
            self.is_used = release.is_used
            self._emit(LoopSucceeded(Loop.SEQUENCER, release.released))
            if release.released:
                released_at = self._runtime.monotonic()
                self._announce(release.endpoints)
            await self._runtime.sleep(PACE_SECONDS)
            if release.has_more:
                continue
            idle_seconds = self._runtime.monotonic() - released_at
            await self._wakeup.wait(min(idle_seconds * POLL_FRACTION, self._poll_seconds))
            if not self.is_used:
                await self._poller.wait_for_work(Loop.SEQUENCER)
