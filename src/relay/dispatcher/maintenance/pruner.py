"""Delete data that is past its retention period.

Idempotency keys and rejections are deleted within a minute of expiring. At startup and then hourly, the pruner expires
old dead letters, removes finished events from the journal, deletes their related rows, and deletes unused secrets. It
works in short steps to avoid blocking other queries, and the next round resumes interrupted work.

A "rejection" is a vendor's request that Relay rejected. A "day" is one daily partition of the journal.
"""

import math
from dataclasses import dataclass, field
from datetime import date

from relay.dispatcher.maintenance.runner import Round
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.pacing import rest_after
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopRetrying, LoopSucceeded, ReceiptsClosed
from relay.domain.telemetry.maintenance import DaysDropped, DayTable, EventsPruned
from relay.domain.vendors.rejections import MAX_DAYS as MAX_REJECTION_DAYS
from relay.store.db.errors import StoreBusy
from relay.store.disk.reclaim import SpaceReclaimer
from relay.store.maintenance.retention import PrunedDay, PruneResult, Retention, RetentionPeriods

INTERVAL_SECONDS = 60.0
RETENTION_INTERVAL_SECONDS = 3600.0
BATCH = 1000
SUCCESS_BATCH = 500
REJECTION_BATCH = 100
ENDPOINT_BATCH = 100
SECRET_BATCH = 200
SECRET_GRACE_SECONDS = 3600.0
"""How long an unused secret is kept, so that processes with cached configuration can finish using it."""
IDLE_TO_WORK_RATIO = 2.0
"""After each batch of old events or attempts, the pruner pauses for this multiple of the time it took."""


@dataclass(slots=True)
class Pruner:
    """Applies retention to the whole installation."""

    store: Retention
    reclaimer: SpaceReclaimer
    windows: RetentionPeriods
    runtime: Runtime
    emit: Listener
    # The monotonic time of the next hourly cleanup.
    _retention_due: float = -math.inf
    # Whether lock contention has kept that cleanup from finishing.
    _is_blocked: bool = False
    # The days that another dispatcher was pruning when this one reached them.
    _left_to_others: set[date] = field(default_factory=set)

    async def step(self) -> Round:
        """Delete expired data. If lock contention interrupts the hourly cleanup, the next step repeats it."""
        await self._prune_keys()
        await self._prune_rejections()
        if self.runtime.monotonic() >= self._retention_due and await self._apply_retention():
            self._retention_due = self.runtime.monotonic() + RETENTION_INTERVAL_SECONDS
            self._is_blocked = False
        await self._reclaim_space()
        return Round(is_held_up=self._is_blocked)

    async def _prune_keys(self) -> None:
        while True:
            keys = await self.store.prune_idempotency_keys(batch=BATCH)
            request_keys = await self.store.prune_request_keys(batch=BATCH)
            signed_requests = await self.store.prune_signed_requests(batch=BATCH)
            self._report_progress(keys + request_keys + signed_requests)
            if max(keys, request_keys, signed_requests) < BATCH:
                return

    async def _prune_rejections(self) -> None:
        # The vendor may have redelivered a rejected request. Once that event's idempotency key is gone, retrying the
        # rejection would create a second event. So rejections are kept no longer than delivered events.
        days = min(MAX_REJECTION_DAYS, self.windows.delivered_days)
        while deleted := await self.store.prune_rejections(days, batch=REJECTION_BATCH):
            self._report_progress(deleted)

    async def _apply_retention(self) -> bool:
        """Run the hourly retention steps. Return whether all of them completed without lock contention."""
        completed = True
        steps = self._turn_off_abandoned_endpoints, self._expire_dead_letters, self._prune_history, self._delete_secrets
        for step in steps:
            try:
                await step()
            except StoreBusy as error:
                completed = False
                self._is_blocked = True
                self.emit(LoopRetrying(Loop.PRUNER, str(error), INTERVAL_SECONDS))
        return completed

    async def _turn_off_abandoned_endpoints(self) -> None:
        while count := await self.store.turn_off_abandoned_endpoints(self.windows.dead_days, batch=ENDPOINT_BATCH):
            self._report_progress(count)

    async def _expire_dead_letters(self) -> None:
        while True:
            expired = await self.store.expire_dead_letters(self.windows.dead_days, batch=BATCH)
            if expired.closed:
                self.emit(ReceiptsClosed(ReceiptOutcome.EXPIRED, expired.closed))
            self._report_progress(expired.dead_letters)
            if not expired.dead_letters:
                return

    async def _prune_history(self) -> None:
        """Remove expired events, and then the expired attempts of the events that remain.

        A locked day is skipped, and its `StoreBusy` is raised at the end.

        One pruner at a time is usually enough, and more would slow deliveries. So this pruner stops at a day that
        another one is pruning. If that happens at the same day in a later round, it continues with the next days.
        """
        busy: list[StoreBusy] = []
        min_days = min(self.windows.delivered_days, self.windows.dead_days)
        for day in await self.store.days_to_prune(min_days):
            try:
                pruned = await self._prune_day(day)
            except StoreBusy as error:
                busy.append(error)
                continue
            if pruned.result is PruneResult.ELSEWHERE and day not in self._left_to_others:
                self._left_to_others.add(day)
                break
            if pruned.result is PruneResult.DROPPED:
                self.emit(DaysDropped(DayTable.JOURNAL, 1))
            if pruned.gone:
                self.emit(EventsPruned(day.isoformat(), pruned.gone, pruned.kept))
            self._report_progress(pruned.gone)
        else:  # This pruner did not leave the work to another one.
            await self._expire_successes()
        if busy:
            raise busy[0]

    async def _prune_day(self, day: date) -> PrunedDay:
        while True:
            started = self.runtime.monotonic()
            pruned = await self.store.prune_step(day, self.windows.delivered_days)
            if pruned.result is not PruneResult.UNFINISHED:
                return pruned
            self._report_progress(0)
            await self.runtime.sleep(rest_after(self.runtime.monotonic() - started, IDLE_TO_WORK_RATIO))

    async def _expire_successes(self) -> None:
        """Clear expired attempts from delivery rows. A successful first attempt can be stored in its delivery's row."""
        while True:
            started = self.runtime.monotonic()
            examined = await self.store.expire_successes(self.windows.attempts_days, batch=SUCCESS_BATCH)
            if not examined:
                return
            self._report_progress(examined)
            await self.runtime.sleep(rest_after(self.runtime.monotonic() - started, IDLE_TO_WORK_RATIO))

    async def _reclaim_space(self) -> None:
        """Compact partitions and tables if the database's volume is nearly full."""
        started = self.runtime.monotonic()
        async for _ in self.reclaimer.pack_days():
            self._report_progress(0)
            await self.runtime.sleep(rest_after(self.runtime.monotonic() - started, IDLE_TO_WORK_RATIO))
            started = self.runtime.monotonic()
        await self.reclaimer.rewrite_table()

    async def _delete_secrets(self) -> None:
        while True:
            changed = await self.store.prune_secrets(grace_seconds=SECRET_GRACE_SECONDS, batch=SECRET_BATCH)
            self._report_progress(changed)
            if not changed:
                return

    def _report_progress(self, handled: int) -> None:
        """Report success during a step, because a long one would look stalled to monitoring."""
        self.emit(LoopSucceeded(Loop.PRUNER, handled, whole=not self._is_blocked))
