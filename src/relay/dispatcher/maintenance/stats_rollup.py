"""The condenser: makes the days of the signals of their minutes, and lets both go.

Owns one loop: at start and then each hour. It is no part of the pruner's, so that a round that fails does not
stop retention; the two take turns on one connection. Invariant: a day that is over is made within the hour,
while one dispatcher runs.
"""

from __future__ import annotations

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.history.signal_rollup import SignalDays

EVERY_SECONDS = 60.0
"""A loop that is silent for long looks dead."""
DAYS_EVERY_SECONDS = 3600.0
"""Whether a day is made is seen by counting its minutes, of all tenants: too much for each minute."""
BATCH = 1000
"""So many rows of a kind go at once."""


class Condenser:
    """Condenses for the whole installation; any number may run beside each other."""

    def __init__(
        self, *, days: SignalDays, ambient: Ambient, emit: Listener, days_every_seconds: float = DAYS_EVERY_SECONDS
    ) -> None:
        self._days = days
        self._days_every_seconds = days_every_seconds
        self._ambient = ambient
        self._emit = emit

    async def run(self) -> None:
        """Condense until cancelled. Raises `StoreUnavailable`."""
        due = self._ambient.monotonic()
        while True:
            if self._ambient.monotonic() >= due:
                await self._days.condense()
                while await self._days.forget(batch=BATCH) >= BATCH:
                    pass
                due = self._ambient.monotonic() + self._days_every_seconds
            self._emit(LoopSucceeded(Loop.CONDENSER))
            await self._ambient.sleep(EVERY_SECONDS)
