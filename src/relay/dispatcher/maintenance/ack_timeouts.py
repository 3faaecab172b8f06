"""Resend deliveries that were received but not acknowledged in time, and eventually dead-letter them.

These deliveries have no retry scheduled, so no other loop handles them. Each is resent to its original endpoint within
`MAX_INTERVAL_SECONDS` of its ack deadline. `MAX_GENERATIONS` limits the number of resends.
"""

from __future__ import annotations

from relay.dispatcher.maintenance.poller import WorkPoller
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded, ReceiptsRedriven
from relay.store.queue.acks import AckStore

MAX_INTERVAL_SECONDS, MIN_INTERVAL_SECONDS = 5.0, 0.25
"""Bounds of the interval between checks for overdue acks. Within them, the interval is a quarter of the ack deadline.
"""

BATCH = 500

MAX_GENERATIONS = 12
"""Number of missed ack deadlines after which a delivery is dead-lettered. A manual re-drive resets the count."""


class AckReconciler:
    """The loop that handles ack timeouts for the whole installation. Several can run concurrently."""

    def __init__(
        self,
        *,
        acks: AckStore,
        deadline_seconds: float,
        wakeup: Wakeup,
        poller: WorkPoller,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._acks = acks
        self._deadline_seconds = deadline_seconds
        self._interval_seconds = max(min(deadline_seconds / 4, MAX_INTERVAL_SECONDS), MIN_INTERVAL_SECONDS)
        self._wakeup = wakeup
        self._poller = poller
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        while True:
            result = await self._acks.reconcile(
                batch=BATCH, deadline_seconds=self._deadline_seconds, max_generations=MAX_GENERATIONS
            )
            if result.redriven:
                self._emit(ReceiptsRedriven(result.receipts))
                self._wakeup.notify()
            for dead_letters in result.dead:
                self._emit(dead_letters)
            moved = result.redriven + sum(each.count for each in result.dead)
            self._emit(LoopSucceeded(Loop.RECONCILER, moved))
            if moved < BATCH:
                await self._runtime.sleep(self._interval_seconds)
                await self._poller.wait_for_work(Loop.RECONCILER)
