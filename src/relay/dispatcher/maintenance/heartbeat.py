"""Record that this dispatcher is alive, for the gateways' readiness checks, and measure clock skew."""

from __future__ import annotations

from collections.abc import Callable
from uuid import UUID

from relay.domain.clock_skew import seconds_ahead
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import ClockCompared, Listener, Loop, LoopSucceeded
from relay.store.maintenance import health
from relay.store.maintenance.health import HealthStore


class Heartbeat:
    """One process's heartbeat loop. It passes the number of live dispatchers to `on_dispatcher_count`, if given."""

    def __init__(
        self,
        *,
        store: HealthStore,
        process: UUID,
        interval_seconds: float,
        runtime: Runtime,
        emit: Listener,
        on_dispatcher_count: Callable[[int], None] | None = None,
    ) -> None:
        self._store = store
        self._process = process
        self._interval_seconds = interval_seconds
        self._runtime = runtime
        self._emit = emit
        self._on_dispatcher_count = on_dispatcher_count

    async def run(self) -> None:
        while True:
            sent_at = self._runtime.now()
            database_time = await self._store.record_heartbeat(self._process, health.DISPATCHER)
            self._emit(ClockCompared(seconds_ahead(sent_at, database_time, self._runtime.now())))
            if self._on_dispatcher_count is not None:
                self._on_dispatcher_count(await self._store.present(health.DISPATCHER))
            self._emit(LoopSucceeded(Loop.HEARTBEAT))
            await self._runtime.sleep(self._interval_seconds)
