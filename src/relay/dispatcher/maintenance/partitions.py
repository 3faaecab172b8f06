"""Create daily partitions in advance, drop expired partitions of the attempts table, and report overdue data.

The loop runs at startup and then every minute, so tomorrow's partitions exist as long as a dispatcher is running.
Attempts outlive their retention period only if lock contention delays the drop.
"""

from collections.abc import Awaitable
from dataclasses import dataclass

from relay.dispatcher.maintenance.runner import Round
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopRetrying
from relay.domain.telemetry.maintenance import DaysDropped, DayTable, RetentionMeasured
from relay.store.db.errors import StoreBusy
from relay.store.maintenance.health import HealthStore
from relay.store.maintenance.retention import Retention, RetentionPeriods

INTERVAL_SECONDS = 60.0
"""Interval between partition checks. A longer interval would make the loop look stalled to monitoring."""
DAYS_AHEAD = 14
DROP_PAUSE_SECONDS = 0.2
"""Pause between partition drops. Each drop briefly blocks queries that read all partitions."""


@dataclass(frozen=True, slots=True)
class PartitionMaintainer:
    """Maintains the partitions of the whole installation."""

    store: HealthStore
    retention: Retention
    windows: RetentionPeriods
    runtime: Runtime
    emit: Listener

    async def step(self) -> Round:
        # Work that cannot get its lock waits for the next step. Retrying immediately would repeatedly block queries
        # that read all partitions.
        created = await self._unless_busy(self.store.ensure_partitions(DAYS_AHEAD))
        dropped = await self._unless_busy(self._drop_expired())
        overdue = await self.retention.overdue(self.windows)
        self.emit(RetentionMeasured(overdue.events, overdue.attempts, overdue.payloads))
        if created is None or dropped is None:
            return Round(is_held_up=True)
        return Round(handled=created + dropped)

    async def _drop_expired(self) -> int:
        count = 0
        while await self.retention.drop_day_of_attempts(self.windows.attempts_days) is not None:
            self.emit(DaysDropped(DayTable.ATTEMPTS, 1))
            count += 1
            await self.runtime.sleep(DROP_PAUSE_SECONDS)
        return count

    async def _unless_busy(self, work: Awaitable[int]) -> int | None:
        """Return the work's result, or None if it could not get a lock."""
        try:
            return await work
        except StoreBusy as error:
            self.emit(LoopRetrying(Loop.MAINTAINER, str(error), INTERVAL_SECONDS))
            return None
