"""Resend deliveries that were received but not acknowledged in time, and eventually dead-letter them.

These deliveries have no retry scheduled, so no other loop handles them. Each is resent to its own endpoint within
`MAX_INTERVAL_SECONDS` of its deadline, for up to `MAX_GENERATIONS` generations.
"""

from __future__ import annotations

from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import DeadLettered, Listener, Loop, LoopSucceeded, ReceiptsRedriven
from relay.store.queue.acks import Acks

EVERY_SECONDS, LEAST_SECONDS = 5.0, 0.25
"""Bounds of the interval between rounds, which is a quarter of the ack deadline."""

BATCH = 500

MOST_GENERATIONS = 12
"""Maximum generations without an ack, counted from the last manual re-drive."""


class Reconciler:
    """The loop that handles ack timeouts for the whole installation. Several can run concurrently."""

    def __init__(self, *, acks: Acks, deadline_seconds: float, alarm: Alarm, ambient: Ambient, emit: Listener) -> None:
        self._acks = acks
        self._deadline_seconds = deadline_seconds
        self._every_seconds = max(min(deadline_seconds / 4, EVERY_SECONDS), LEAST_SECONDS)
        self._alarm = alarm
        self._ambient = ambient
        self._emit = emit

    async def run(self) -> None:
        """Run until canceled. Raises `StoreUnavailable`."""
        while True:
            done = await self._acks.reconcile(
                batch=BATCH, deadline_seconds=self._deadline_seconds, most_generations=MOST_GENERATIONS
            )
            if done.redriven:
                self._emit(ReceiptsRedriven(done.receipts))
                self._alarm.ring()
            for consumer, deliveries in done.dead.items():
                self._emit(DeadLettered(consumer, DeadReason.EXHAUSTED, len(deliveries), tuple(deliveries)))
            moved = done.redriven + sum(map(len, done.dead.values()))
            self._emit(LoopSucceeded(Loop.RECONCILER, moved))
            if moved < BATCH:
                await self._ambient.sleep(self._every_seconds)
