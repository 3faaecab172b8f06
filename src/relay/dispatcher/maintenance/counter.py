"""Keep the counts of deliveries by outcome current. A pass lists the hours that need a count, and counts each."""

import math
from collections.abc import Callable
from dataclasses import dataclass, field

from relay.dispatcher.maintenance.runner import Round
from relay.domain.pacing import rest_after
from relay.store.stats.delivery_counts import DeliveryCountStore, DueHour

INTERVAL_SECONDS = 60.0
"""Shorter than the time between passes, which would make the loop look stalled to monitoring."""
PASS_INTERVAL_SECONDS = 300.0
IDLE_TO_WORK_RATIO = 100.0


@dataclass(slots=True)
class DeliveryCounter:
    """Counts the deliveries of the whole installation, one hour in each step."""

    store: DeliveryCountStore
    monotonic: Callable[[], float]
    _hours: list[DueHour] = field(default_factory=list)
    _pass_due: float = -math.inf

    async def step(self) -> Round:
        started = self.monotonic()
        if not self._hours and started >= self._pass_due:
            self._hours = await self.store.start_pass()
            self._pass_due = started + PASS_INTERVAL_SECONDS
        if not self._hours:
            return Round()
        due = self._hours[0]
        if not await self.store.count(due):
            self._hours.clear()
            return Round()
        self._hours.remove(due)
        if due.counted_at is None and not self._hours:
            self._pass_due = started  # A pass takes only a batch of the uncounted hours.
        return Round(handled=1, again_in=rest_after(self.monotonic() - started, IDLE_TO_WORK_RATIO))
