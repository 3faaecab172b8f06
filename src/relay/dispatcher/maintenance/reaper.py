"""Requeue deliveries whose lease has expired, and dead-letter the pending deliveries of removed endpoints.

An expired lease is reaped within `INTERVAL_SECONDS`, even without traffic. While an old snapshot is open, each query
must skip the dead rows of every delivery since then, and the interval grows up to `MAX_INTERVAL_SECONDS`.
"""

from __future__ import annotations

from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import DeadLettered, LeasesReaped, Listener, Loop, LoopCrashed, LoopSucceeded
from relay.domain.telemetry.maintenance import rest_seconds
from relay.store.db.errors import StoreRefused
from relay.store.queue.deliveries import Queue

EVERY_SECONDS, LONGEST_SECONDS = 5.0, 30.0
BATCH = 500


class Reaper:
    """The loop that reaps expired leases for the whole installation. Several can run concurrently."""

    def __init__(self, *, queue: Queue, alarm: Alarm, ambient: Ambient, emit: Listener) -> None:
        self._queue = queue
        self._alarm = alarm
        self._ambient = ambient
        self._emit = emit

    async def run(self) -> None:
        """Run until canceled. Raises `StoreUnavailable`."""
        before = 0.0
        while True:
            began = self._ambient.monotonic()
            reaped = await self._reap()
            if reaped:
                self._emit(LeasesReaped(reaped))
                self._alarm.ring()
            buried_by_consumer = await self._queue.bury_removed(batch=BATCH)
            for consumer, count in buried_by_consumer.items():
                self._emit(DeadLettered(consumer, DeadReason.ENDPOINT_REMOVED, count))
            buried = sum(buried_by_consumer.values())
            self._emit(LoopSucceeded(Loop.REAPER, reaped + buried))
            if max(reaped, buried) < BATCH:
                took = self._ambient.monotonic() - began
                rest, before = rest_seconds(took, before=before, every=EVERY_SECONDS, longest=LONGEST_SECONDS), took
                await self._ambient.sleep(rest)

    async def _reap(self) -> int:
        """Reap a batch. If the database rejects one of its attempt records, reap the deliveries one at a time."""
        try:
            return await self._queue.reap(batch=BATCH)
        except StoreRefused as fault:
            self._emit(LoopCrashed(Loop.REAPER, fault, 0.0))
        reaped = 0
        while reaped < BATCH and await self._reap_one():
            reaped += 1
        return reaped

    async def _reap_one(self) -> int:
        """Reap one delivery. Omit its attempt record if that is rejected, so that it cannot block the others."""
        try:
            return await self._queue.reap(batch=1)
        except StoreRefused:
            return await self._queue.reap(batch=1, on_record=False)
