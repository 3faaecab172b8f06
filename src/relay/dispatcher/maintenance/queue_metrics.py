"""Collect the delivery queue's gauge metrics.

Only the process that holds the reporting lock exports them, so summing across instances does not double count. That
process also stores values for the health signals: the age of the oldest unfinished receipts, the number of new dead
letters, the backlogs that limits cause, and the totals of large organizations' customers.
"""

import asyncio
import math
from dataclasses import replace
from functools import partial

from relay.dispatcher.maintenance.runner import MaintenanceLoop, Round
from relay.domain.delivery.bottleneck import MIN_BACKLOG
from relay.domain.pacing import check_interval
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop
from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited, ReportingEnded
from relay.store.maintenance.health import REPORTING_INTERVAL_SECONDS, DeliveryDeadlines, HealthStore, QueueReporter
from relay.store.queue.limited_backlogs import refresh_limited_backlogs
from relay.store.signals.customer_totals import CustomerTotalsRecorder
from relay.store.signals.signals import AGGREGATION_BATCH_SIZE, SignalStore

MIN_INTERVAL_SECONDS, INTERVAL_SECONDS, MAX_INTERVAL_SECONDS = 5.0, REPORTING_INTERVAL_SECONDS, 30.0
"""The interval between queue measurements, and its bounds. Keep the maximum below the session's idle timeout."""

SAMPLE_INTERVAL_SECONDS = 60.0
"""How often the age of the oldest unfinished receipts is saved to the database."""

FORGET_SECONDS = 300.0
"""A limit is logged again only after it has caused no backlog for this long."""


def interval(heartbeat_seconds: float) -> float:
    return max(check_interval(INTERVAL_SECONDS, heartbeat_seconds), MIN_INTERVAL_SECONDS)


class QueueMetricsReporter:
    """Reports queue metrics while this process holds the reporting lock."""

    def __init__(
        self,
        store: HealthStore,
        signals: SignalStore,
        deadlines: DeliveryDeadlines,
        worker_slots: int,
        runtime: Runtime,
        emit: Listener,
        interval_seconds: float = INTERVAL_SECONDS,
    ) -> None:
        self._store = store
        self._signals = signals
        self._deadlines = deadlines
        self._backlogs = BacklogWatch(worker_slots, emit)
        self._totals = CustomerTotalsRecorder(runtime.monotonic)
        self._runtime = runtime
        self._emit = emit
        self._interval_seconds = interval_seconds
        self._sample_due = -math.inf

    async def step(self) -> Round:
        """Try to take the lock. With the lock, keep measuring until an error or cancellation releases it."""
        async with self._store.reporting() as session:
            if session is not None:
                self._sample_due = -math.inf
                measure = partial(self._measure, session)
                loop = MaintenanceLoop(Loop.REPORTER, measure, self._interval_seconds, MAX_INTERVAL_SECONDS)
                try:
                    # The loop's sleep is replaced with one that also ends when the lock is lost.
                    await loop.run(replace(self._runtime, sleep=partial(self._wait, session)), self._emit)
                finally:
                    self._emit(ReportingEnded())
        return Round()

    async def _measure(self, session: QueueReporter) -> Round:
        started = self._runtime.monotonic()
        self._emit(await session.measure(self._deadlines))
        await self._backlogs.check(session, started)
        if started >= self._sample_due:
            await session.save_oldest_open()
            self._sample_due = started + SAMPLE_INTERVAL_SECONDS
        while await self._signals.aggregate_dead_letters() == AGGREGATION_BATCH_SIZE:
            pass  # After a full batch, there may be more.
        await self._totals.save(session)
        return Round()

    async def _wait(self, session: QueueReporter, seconds: float) -> None:
        """Wait until the next measurement is due or the lock is lost."""
        waits = [asyncio.ensure_future(wait) for wait in (self._runtime.sleep(seconds), session.lost())]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()


class BacklogWatch:
    """Tracks the backlogs that a limit causes, such as an endpoint's rate limit. It stores them and logs new ones."""

    def __init__(self, worker_slots: int, emit: Listener) -> None:
        self._worker_slots = worker_slots
        self._emit = emit
        self._limited: list[BacklogLimited] = []
        # When each (endpoint, limit, value) last caused a backlog. The endpoint is None for the dispatchers' capacity.
        self._seen_at: dict[tuple[str | None, BacklogLimit, float], float] = {}

    async def check(self, session: QueueReporter, now: float) -> None:
        """Update the stored backlogs. If there is no backlog, this runs no query."""
        if session.backlog < MIN_BACKLOG and not self._limited:
            return
        self._limited = await refresh_limited_backlogs(session.connection, self._worker_slots, self._limited)
        self._seen_at = {key: at for key, at in self._seen_at.items() if now - at < FORGET_SECONDS}
        for backlog in self._limited:
            is_shared = backlog.limit is BacklogLimit.DISPATCHER_CAPACITY
            key = (None if is_shared else backlog.endpoint_id, backlog.limit, backlog.value)
            if key not in self._seen_at:
                self._emit(backlog)
            self._seen_at[key] = now
