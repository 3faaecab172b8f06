"""Collect the delivery queue's gauge metrics.

Only the process that holds the reporting lock exports them, so summing across instances does not double count. That
process also stores values for the health signals: the age of the oldest unfinished receipts, the number of new dead
letters, the backlogs that limits cause, and the totals of large organizations' customers.
"""

from __future__ import annotations

import asyncio
import math

from relay.dispatcher.maintenance.backlog_watch import BacklogWatch
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.domain.telemetry.maintenance import ReportingEnded, poll_delay
from relay.store.history.customer_totals import CustomerTotalsRecorder
from relay.store.history.signals import AGGREGATION_BATCH_SIZE, SignalStore
from relay.store.maintenance.health import REPORTING_INTERVAL_SECONDS, DeliveryDeadlines, HealthStore, QueueReporter

INTERVAL_SECONDS, MAX_INTERVAL_SECONDS = REPORTING_INTERVAL_SECONDS, 30.0
"""Bounds of the interval between queue measurements. Keep the maximum below the database session's idle timeout."""

TOTALS_INTERVAL_SECONDS = 10.0
"""The maximum interval while an organization's overview depends on the stored totals."""

SAMPLE_INTERVAL_SECONDS = 60.0
"""How often the age of the oldest unfinished receipts is saved to the database."""


class QueueMetricsReporter:
    """The loop that reports queue metrics while this process holds the reporting lock."""

    def __init__(
        self,
        *,
        store: HealthStore,
        signals: SignalStore,
        deadlines: DeliveryDeadlines,
        worker_slots: int,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._store = store
        self._signals = signals
        self._deadlines = deadlines
        self._backlogs = BacklogWatch(worker_slots, emit)
        self._totals = CustomerTotalsRecorder(deadlines, runtime.monotonic)
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        """Try to take the lock, and report while holding it, until canceled. Raises `StoreUnavailable`."""
        while True:
            async with self._store.reporting() as session:
                if session is not None:
                    await self._report(session)
            self._emit(LoopSucceeded(Loop.REPORTER))
            await self._runtime.sleep(INTERVAL_SECONDS)

    async def _report(self, session: QueueReporter) -> None:
        due, previous_duration = -math.inf, 0.0
        try:
            while True:
                started = self._runtime.monotonic()
                self._emit(await session.measure(self._deadlines))
                await self._backlogs.check(session, started)
                if started >= due:
                    await session.save_oldest_open()
                    due = started + SAMPLE_INTERVAL_SECONDS
                while await self._signals.aggregate_dead_letters() == AGGREGATION_BATCH_SIZE:
                    pass
                saved = await self._totals.save(session)
                self._emit(LoopSucceeded(Loop.REPORTER))
                duration = self._runtime.monotonic() - started
                delay = poll_delay(
                    duration,
                    previous_duration=previous_duration,
                    interval=INTERVAL_SECONDS,
                    maximum=TOTALS_INTERVAL_SECONDS if saved else MAX_INTERVAL_SECONDS,
                )
                previous_duration = duration
                await self._wait(session, delay)
        finally:
            self._emit(ReportingEnded())

    async def _wait(self, session: QueueReporter, seconds: float) -> None:
        """Wait until the next measurement is due or the lock is lost."""
        waits = [asyncio.ensure_future(each) for each in (self._runtime.sleep(seconds), session.lost())]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for each in waits:
                each.cancel()
