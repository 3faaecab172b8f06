"""Roll up per-minute health statistics into daily rows, compact the attempt counts, and delete expired rows.

The rollup runs at startup and then hourly, and compaction every minute. The loop shares a connection with the pruner
but is separate, so that its failures do not stop retention.
"""

from __future__ import annotations

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.history.signal_rollup import SignalRollup

INTERVAL_SECONDS = 60.0
"""Interval between compactions. A longer one would also make the loop look stalled to monitoring."""
ROLLUP_INTERVAL_SECONDS = 3600.0
"""Interval between rollups. A rollup reads all per-minute rows, which is too expensive to do every minute."""
BATCH = 1000


class StatsRollup:
    """The loop that rolls up statistics for the whole installation. Several can run concurrently."""

    def __init__(
        self,
        *,
        days: SignalRollup,
        runtime: Runtime,
        emit: Listener,
        days_every_seconds: float = ROLLUP_INTERVAL_SECONDS,
    ) -> None:
        self._days = days
        self._days_every_seconds = days_every_seconds
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        due = self._runtime.monotonic()
        while True:
            if self._runtime.monotonic() >= due:
                await self._days.roll_up()
                while await self._days.prune(batch=BATCH) >= BATCH:
                    pass
                due = self._runtime.monotonic() + self._days_every_seconds
            while await self._days.compact_attempts(batch=BATCH) >= BATCH:
                self._emit(LoopSucceeded(Loop.CONDENSER))
            self._emit(LoopSucceeded(Loop.CONDENSER))
            await self._runtime.sleep(INTERVAL_SECONDS)
