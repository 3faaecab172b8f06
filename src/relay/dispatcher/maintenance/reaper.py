"""Requeue deliveries whose lease has expired, and dead-letter the pending deliveries of removed endpoints.

An expired lease is normally reaped within `INTERVAL_SECONDS`, even without traffic. A long-running transaction prevents
PostgreSQL from vacuuming dead rows, which slows the reaper's queries. The interval then grows, up to
`MAX_INTERVAL_SECONDS`.

Leases also expire during a database outage, while their results wait in the recorders. Reaping one would discard its
result, so the reaper skips a round after an outage. Every recorder retries within that time.
"""

from __future__ import annotations

from collections.abc import Callable

from relay.dispatcher.maintenance.poller import WorkPoller
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import LeasesReaped, Listener, Loop, LoopCrashed, LoopSucceeded
from relay.domain.telemetry.maintenance import poll_delay
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.queue.deliveries import Queue

INTERVAL_SECONDS, MAX_INTERVAL_SECONDS = 5.0, 30.0
BATCH = 500


class Reaper:
    """The loop that reaps expired leases for the whole installation. Several can run concurrently."""

    def __init__(
        self,
        *,
        queue: Queue,
        wakeup: Wakeup,
        poller: WorkPoller,
        runtime: Runtime,
        emit: Listener,
        is_recorder_stalled: Callable[[], bool] = lambda: False,
    ) -> None:
        self._is_recorder_stalled = is_recorder_stalled
        self._saw_outage = False
        self._queue = queue
        self._wakeup = wakeup
        self._poller = poller
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        previous_duration = 0.0
        while True:
            started = self._runtime.monotonic()
            reaped = await self._reap_unless_recovering()
            if reaped:
                self._emit(LeasesReaped(reaped))
                self._wakeup.notify()
            dead_lettered = 0
            for dead_letters in await self._queue.dead_letter_removed(batch=BATCH):
                self._emit(dead_letters)
                dead_lettered += dead_letters.count
            self._emit(LoopSucceeded(Loop.REAPER, reaped + dead_lettered))
            if max(reaped, dead_lettered) < BATCH:
                duration = self._runtime.monotonic() - started
                delay = poll_delay(
                    duration,
                    previous_duration=previous_duration,
                    interval=INTERVAL_SECONDS,
                    maximum=MAX_INTERVAL_SECONDS,
                )
                previous_duration = duration
                await self._runtime.sleep(delay)
                if not self._saw_outage:
                    await self._poller.wait_for_work(Loop.REAPER)

    async def _reap_unless_recovering(self) -> int:
        is_stalled = self._is_recorder_stalled()
        try:
            # An empty batch only checks that the database is back.
            reaped = await (self._queue.reap(batch=0) if is_stalled or self._saw_outage else self._reap())
        except StoreUnavailable:
            self._saw_outage = True
            raise
        self._saw_outage = is_stalled
        return reaped

    async def _reap(self) -> int:
        """Requeue a batch of deliveries with expired leases. If the database rejects the batch, requeue them singly."""
        try:
            return await self._queue.reap(batch=BATCH)
        except WriteRejected as error:
            self._emit(LoopCrashed(Loop.REAPER, error, 0.0))
        reaped = 0
        while reaped < BATCH and await self._reap_one():
            reaped += 1
        return reaped

    async def _reap_one(self) -> int:
        """Requeue one delivery with an expired lease. Omit its attempt record if the database rejects that record."""
        try:
            return await self._queue.reap(batch=1)
        except WriteRejected:
            return await self._queue.reap(batch=1, record_attempts=False)
