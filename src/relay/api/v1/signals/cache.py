"""Looks at the signals of a tenant, each shared by all who ask meanwhile.

Owns how long a look counts. Invariant: however many ask in this process, a tenant's signals are looked at once at a
time, and those looks take no more than a twentieth of the time as long as one takes less than a second and a half; a
longer one counts for half a minute.
"""

from __future__ import annotations

import asyncio

from relay.domain.runtime import Ambient
from relay.domain.telemetry.maintenance import rest_seconds
from relay.store.history.signals import Signals, SignalsRead

COUNTS_SECONDS, LONGEST_SECONDS = 1.0, 30.0


class Looks:
    """The looks of one process."""

    def __init__(self, signals: Signals, ambient: Ambient) -> None:
        self._signals = signals
        self._ambient = ambient
        self._looks: dict[str, asyncio.Task[SignalsRead]] = {}
        self._until: dict[str, float] = {}

    async def at(self, tenant: str) -> SignalsRead:
        """What its signals say, a second ago at the most unless looking takes long. Raises `StoreUnavailable`."""
        look = self._looks.get(tenant)
        if look is None or (look.done() and self._ambient.monotonic() >= self._until.get(tenant, 0.0)):
            self._forget()
            look = self._looks[tenant] = asyncio.create_task(self._look(tenant), name="look at signals")
            look.add_done_callback(_take_note)
        return await asyncio.shield(look)

    async def _look(self, tenant: str) -> SignalsRead:
        began = self._ambient.monotonic()
        read = await self._signals.read(tenant)
        now = self._ambient.monotonic()
        self._until[tenant] = now + rest_seconds(now - began, every=COUNTS_SECONDS, longest=LONGEST_SECONDS)
        return read

    def _forget(self) -> None:
        """Let go of looks that count no more, and of those that failed."""
        now = self._ambient.monotonic()
        for tenant in [each for each, look in self._looks.items() if look.done() and self._until.get(each, 0.0) <= now]:
            del self._looks[tenant]
            self._until.pop(tenant, None)


def _take_note(look: asyncio.Task[SignalsRead]) -> None:
    """Whoever asked is told how it failed; where all of them have gone away, nobody needs to know."""
    if not look.cancelled():
        look.exception()
