"""Requeue deliveries whose lease has expired, and dead-letter the pending deliveries of removed endpoints.

An expired lease is normally reaped within `INTERVAL_SECONDS`, even without traffic. A long-running transaction prevents
PostgreSQL from vacuuming dead rows, which slows the reaper's queries. The interval then grows, up to
`MAX_INTERVAL_SECONDS`.

Leases also expire during a database outage. Meanwhile, each dispatcher's recorder holds the results that it could not
write. Reaping such a lease would discard its result, so the reaper skips one round after an outage. Every recorder
retries its write within that time.
"""

from collections.abc import Callable
from dataclasses import dataclass

from relay.dispatcher.maintenance.runner import Round
from relay.domain.telemetry.events import LeasesReaped, Listener, Loop, LoopCrashed
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.queue.deliveries import Queue

INTERVAL_SECONDS, MAX_INTERVAL_SECONDS = 5.0, 30.0
BATCH = 500


@dataclass(slots=True)
class Reaper:
    """Reaps the expired leases of the whole installation."""

    queue: Queue
    request_scan: Callable[[], None]
    """Asks the dispatcher to look for due deliveries."""
    is_recorder_stalled: Callable[[], bool]
    """Returns whether this process has results that are waiting for the database to recover."""
    emit: Listener
    _saw_outage: bool = False
    """Whether the last round found the database unavailable or the recorder stalled."""

    async def step(self) -> Round:
        reaped = await self._reap_unless_recovering()
        if reaped:
            self.emit(LeasesReaped(reaped))
            self.request_scan()
        dead_lettered = 0
        for dead_letters in await self.queue.dead_letter_removed(batch=BATCH):
            self.emit(dead_letters)
            dead_lettered += dead_letters.count
        return Round(
            reaped + dead_lettered,
            has_more=max(reaped, dead_lettered) >= BATCH,
            again_in=INTERVAL_SECONDS if self._saw_outage else None,
        )

    async def _reap_unless_recovering(self) -> int:
        """Reap a batch and return its size. Reap nothing during an outage, or in the first round after one."""
        is_stalled = self.is_recorder_stalled()
        try:
            if is_stalled or self._saw_outage:
                reaped = await self.queue.reap(batch=0)  # An empty batch only checks that the database is back.
            else:
                reaped = await self._reap()
        except StoreUnavailable:
            self._saw_outage = True
            raise
        self._saw_outage = is_stalled
        return reaped

    async def _reap(self) -> int:
        """Requeue a batch of deliveries with expired leases. If the database rejects the batch, requeue them singly."""
        try:
            return await self.queue.reap(batch=BATCH)
        except WriteRejected as error:
            self.emit(LoopCrashed(Loop.REAPER, error, 0.0))
        reaped = 0
        while reaped < BATCH and await self._reap_one():
            reaped += 1
        return reaped

    async def _reap_one(self) -> int:
        """Requeue one delivery with an expired lease. Omit its attempt record if the database rejects that record."""
        try:
            return await self.queue.reap(batch=1)
        except WriteRejected:
            return await self.queue.reap(batch=1, record_attempts=False)
