"""Record that this dispatcher is alive, for the gateways' readiness checks, and measure clock skew."""

from __future__ import annotations

from collections.abc import Callable
from uuid import UUID

from relay.domain.clock_skew import seconds_ahead
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import ClockCompared, Listener, Loop, LoopSucceeded
from relay.store.maintenance import health
from relay.store.maintenance.health import Health


class Heartbeat:
    """One process's heartbeat loop. It passes the number of live dispatchers to `on_dispatcher_count`, if given."""

    def __init__(
        self,
        *,
        store: Health,
        process: UUID,
        every_seconds: float,
        ambient: Ambient,
        emit: Listener,
        meet: Callable[[int], None] | None = None,
    ) -> None:
        self._store = store
        self._process = process
        self._every_seconds = every_seconds
        self._ambient = ambient
        self._emit = emit
        self._meet = meet

    async def run(self) -> None:
        """Run until canceled. Raises `StoreUnavailable`."""
        while True:
            asked = self._ambient.now()
            theirs = await self._store.beat(self._process, health.DISPATCHER)
            self._emit(ClockCompared(seconds_ahead(asked, theirs, self._ambient.now())))
            if self._meet is not None:
                self._meet(await self._store.present(health.DISPATCHER))
            self._emit(LoopSucceeded(Loop.HEARTBEAT))
            await self._ambient.sleep(self._every_seconds)
