"""Make each ordering key's next delivery due ("release" it) once the previous one has finished.

The loop runs when events arrive, when this process records outcomes, and when a key with `latest_only` has waited long
enough. Explicit acks, discards and erasures send no notification, so the loop also polls. It polls often just after a
release, and less often the longer nothing happens.

While no endpoint is ordered, the loop runs at most a few times a second. It then waits for a notification, or for the
shared `WorkPoller` to find work for it.
"""

import asyncio
from collections.abc import Callable, Sequence
from uuid import UUID

from relay.dispatcher.maintenance.poller import MAX_SUSPENDED_SECONDS, WorkPoller
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.queue.ordering import OrderingStore

PACE_SECONDS = 0.005
"""The pause after each release query, so that the next one handles more keys at once."""

UNUSED_PACE_SECONDS = 0.25
"""The pause while no endpoint is ordered. It is the longest that the first ordered endpoint's first event waits."""

POLL_FRACTION = 0.25
"""The poll interval, as a fraction of the time since the last release."""


class Sequencer:
    """The loop that releases ordered deliveries for the whole installation. Several can run concurrently."""

    def __init__(
        self,
        *,
        store: OrderingStore,
        notify_due: Callable[[Sequence[UUID]], None],
        poll_seconds: float,
        poller: WorkPoller,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._store = store
        self._notify_due = notify_due
        self._poll_seconds = poll_seconds
        self._poller = poller
        self._runtime = runtime
        self._emit = emit
        self._wakeup = Wakeup(runtime.monotonic)
        self.is_used = False
        """Whether any endpoint is ordered."""

    def notify(self) -> None:
        """Report that a delivery was queued or has finished."""
        self._wakeup.notify()

    async def run(self) -> None:
        released_at = float("-inf")
        while True:
            self._wakeup.reset()
            release = await self._store.release()
            self.is_used = release.is_used
            self._emit(LoopSucceeded(Loop.SEQUENCER, release.released))
            for receipts_closed in release.closed:
                self._emit(receipts_closed)
            if release.released:
                released_at = self._runtime.monotonic()
                self._notify_due(release.endpoints)
            await self._runtime.sleep(PACE_SECONDS)
            if release.has_more:
                continue
            if self.is_used:
                idle_seconds = self._runtime.monotonic() - released_at
                seconds = min(idle_seconds * POLL_FRACTION, self._poll_seconds)
                if release.next_timer_seconds is not None:
                    seconds = min(seconds, max(release.next_timer_seconds, 0.0))
                await self._wakeup.wait(seconds)
            else:
                await self._wait_while_unused()

    async def _wait_while_unused(self) -> None:
        """Wait out one poll interval, and then until the poller finds work.

        A notification ends the wait, but no sooner than `UNUSED_PACE_SECONDS`.
        """
        await self._runtime.sleep(UNUSED_PACE_SECONDS)
        await self._wakeup.wait(self._poll_seconds - UNUSED_PACE_SECONDS)
        waits = [
            asyncio.create_task(self._wakeup.wait(MAX_SUSPENDED_SECONDS)),
            asyncio.create_task(self._poller.wait_for_work(Loop.SEQUENCER)),
        ]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()
