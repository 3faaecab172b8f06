"""Roll up per-minute health statistics into daily rows, compact the attempt counts, and delete expired rows.

The rollup runs at startup and then hourly, and compaction every minute. The loop shares a connection with the pruner
but is separate, so that its failures do not stop retention.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass

from relay.dispatcher.maintenance.runner import Round
from relay.store.signals.rollup import SignalRollup

INTERVAL_SECONDS = 60.0
"""Interval between compactions. A longer one would also make the loop look stalled to monitoring."""
ROLLUP_INTERVAL_SECONDS = 3600.0
"""Interval between rollups. A rollup reads all per-minute rows, which is too expensive to do every minute."""
BATCH = 1000


@dataclass(slots=True)
class StatsRollup:
    """Rolls up the statistics of the whole installation."""

    store: SignalRollup
    rollup_seconds: float
    monotonic: Callable[[], float]
    _rollup_due: float = -math.inf

    async def step(self) -> Round:
        if self.monotonic() >= self._rollup_due:
            await self.store.roll_up()
            while await self.store.prune(batch=BATCH) >= BATCH:
                pass
            self._rollup_due = self.monotonic() + self.rollup_seconds
        compacted = await self.store.compact_attempts(batch=BATCH)
        return Round(has_more=compacted >= BATCH)
