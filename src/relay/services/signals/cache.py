"""Cache each tenant's signals, and share one read among concurrent callers.

Results are cached long enough that reading takes at most 5% of the time, up to a maximum of 30 seconds.
"""

from __future__ import annotations

import asyncio

from relay.domain.runtime import Ambient
from relay.domain.telemetry.maintenance import rest_seconds
from relay.store.history.signals import Signals, SignalsRead

COUNTS_SECONDS, LONGEST_SECONDS = 1.0, 30.0


class Looks:
    """The signals cache of one process."""

    def __init__(self, signals: Signals, ambient: Ambient) -> None:
        self._signals = signals
        self._ambient = ambient
        self._looks: dict[str, asyncio.Task[SignalsRead]] = {}
        self._until: dict[str, float] = {}

    async def at(self, tenant: str) -> SignalsRead:
        """Return signals that are at most a second old, unless reading is slow. Raises `StoreUnavailable`."""
        look = self._looks.get(tenant)
        if look is None or (look.done() and self._ambient.monotonic() >= self._until.get(tenant, 0.0)):
            self._forget()
            look = self._looks[tenant] = asyncio.create_task(self._look(tenant), name="read signals")
            look.add_done_callback(_take_note)
        return await asyncio.shield(look)

    async def _look(self, tenant: str) -> SignalsRead:
        began = self._ambient.monotonic()
        read = await self._signals.read(tenant)
        now = self._ambient.monotonic()
        self._until[tenant] = now + rest_seconds(now - began, every=COUNTS_SECONDS, longest=LONGEST_SECONDS)
        return read

    def _forget(self) -> None:
        """Drop expired and failed reads."""
        now = self._ambient.monotonic()
        for tenant in [each for each, look in self._looks.items() if look.done() and self._until.get(each, 0.0) <= now]:
            del self._looks[tenant]
            self._until.pop(tenant, None)


def _take_note(look: asyncio.Task[SignalsRead]) -> None:
    """Mark the exception as retrieved, so that asyncio does not log it if every caller was canceled."""
    if not look.cancelled():
        look.exception()
