"""Roll up per-minute signal statistics into daily rows, and delete expired rows of both kinds.

The rollup runs at startup and then hourly. It shares a connection with the pruner but is a separate loop, so that its
failures do not stop retention.
"""

from __future__ import annotations

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.history.signal_rollup import SignalDays

EVERY_SECONDS = 60.0
"""Interval between success reports. A loop that reports rarely appears stalled."""
DAYS_EVERY_SECONDS = 3600.0
"""Finding the days to roll up counts every tenant's per-minute rows, which is too expensive to do each minute."""
BATCH = 1000
"""Maximum rows of each kind deleted at once."""


class Condenser:
    """The loop that rolls up statistics for the whole installation. Several can run concurrently."""

    def __init__(
        self, *, days: SignalDays, ambient: Ambient, emit: Listener, days_every_seconds: float = DAYS_EVERY_SECONDS
    ) -> None:
        self._days = days
        self._days_every_seconds = days_every_seconds
        self._ambient = ambient
        self._emit = emit

    async def run(self) -> None:
        """Run until canceled. Raises `StoreUnavailable`."""
        due = self._ambient.monotonic()
        while True:
            if self._ambient.monotonic() >= due:
                await self._days.condense()
                while await self._days.forget(batch=BATCH) >= BATCH:
                    pass
                due = self._ambient.monotonic() + self._days_every_seconds
            self._emit(LoopSucceeded(Loop.CONDENSER))
            await self._ambient.sleep(EVERY_SECONDS)
