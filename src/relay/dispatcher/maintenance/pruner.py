"""Delete data that is past its retention period.

Idempotency keys are deleted within a minute of expiring. At startup and then hourly, the pruner expires old dead
letters, removes finished events from the journal, deletes their related rows, and deletes unused secrets. It works in
short steps to avoid blocking other queries, and the next round resumes interrupted work.
"""

from __future__ import annotations

from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopHeldUp, LoopSucceeded, ReceiptsClosed
from relay.domain.telemetry.maintenance import DaysDropped, DayTable, EventsPruned
from relay.store.db.errors import StoreBusy
from relay.store.maintenance.retention import OldDay, Pruned, Retention, Windows

EVERY_SECONDS = 60.0
OLD_EVERY_SECONDS = 3600.0
BATCH = 1000
SWEEP_BATCH = 500
SECRET_BATCH = 200
SECRET_GRACE_SECONDS = 3600.0
"""How long an unused secret is kept, so that processes with an older view can finish using it."""
RESTS = 2.0
"""Pause after each sweep step, as a multiple of its duration, to leave capacity for other work."""


class Pruner:
    """The loop that applies retention for the whole installation. Several can run concurrently."""

    def __init__(self, *, store: Retention, windows: Windows, ambient: Ambient, emit: Listener) -> None:
        self._store = store
        self._windows = windows
        self._ambient = ambient
        self._emit = emit
        self._is_held_up = False

    async def run(self) -> None:
        """Run until canceled. Raises `StoreUnavailable`.

        `StoreBusy` during the hourly steps is not raised. They are retried a minute later.
        """
        due = self._ambient.monotonic()
        while True:
            await self._names()
            if self._ambient.monotonic() >= due and await self._old():
                due = self._ambient.monotonic() + OLD_EVERY_SECONDS
            await self._ambient.sleep(EVERY_SECONDS)

    async def _names(self) -> None:
        while True:
            keys = await self._store.prune_idempotency_keys(batch=BATCH)
            names = await self._store.prune_request_keys(batch=BATCH)
            signed = await self._store.prune_signed_requests(batch=BATCH)
            self._succeeded(keys + names + signed)
            if max(keys, names, signed) < BATCH:
                return

    async def _old(self) -> bool:
        """Run the hourly steps. Return whether all of them completed without lock contention."""
        free = True
        for step in (self._expire, self._prune, self._sweep, self._forget):
            try:
                await step()
            except StoreBusy as fault:
                free, self._is_held_up = False, True
                self._emit(LoopHeldUp(Loop.PRUNER, str(fault), EVERY_SECONDS))
        if free and self._is_held_up:
            self._is_held_up = False
            self._succeeded(0)
        return free

    async def _expire(self) -> None:
        while True:
            expired = await self._store.expire_dead_letters(self._windows.dead_days, batch=BATCH)
            if expired.closed:
                self._emit(ReceiptsClosed(ReceiptOutcome.EXPIRED, expired.closed))
            self._succeeded(expired.dead_letters)
            if not expired.dead_letters:
                return

    async def _prune(self) -> None:
        """Prune each old journal partition. If any was locked, raise `StoreBusy` after trying the rest."""
        busy: list[StoreBusy] = []
        shortest = min(self._windows.delivered_days, self._windows.dead_days)
        for day in await self._store.days_to_prune(shortest):
            try:
                pruned = await self._store.prune_day(day, self._windows.delivered_days)
            except StoreBusy as fault:
                busy.append(fault)
                continue
            if pruned.result is Pruned.DROPPED:
                self._emit(DaysDropped(DayTable.JOURNAL, 1))
            if pruned.gone:
                self._emit(EventsPruned(day.isoformat(), pruned.gone, pruned.kept))
            self._succeeded(pruned.gone)
        if busy:
            raise busy[0]

    async def _sweep(self) -> None:
        for old in await self._store.days_to_sweep():
            await self._sweep_day(old)

    async def _sweep_day(self, old: OldDay) -> None:
        after = None
        while True:
            began = self._ambient.monotonic()
            swept = await self._store.sweep(old, after=after, batch=SWEEP_BATCH)
            self._succeeded(swept.receipts + swept.deliveries)
            if swept.reached is None:
                break
            after = swept.reached
            await self._ambient.sleep(RESTS * (self._ambient.monotonic() - began))
        await self._store.mark_swept(old)

    async def _forget(self) -> None:
        while True:
            changed = await self._store.forget_secrets(grace_seconds=SECRET_GRACE_SECONDS, batch=SECRET_BATCH)
            self._succeeded(changed)
            if not changed:
                return

    def _succeeded(self, handled: int) -> None:
        self._emit(LoopSucceeded(Loop.PRUNER, handled, whole=not self._is_held_up))
