"""Record that this dispatcher is alive, for the gateways' readiness checks, and watch the clocks."""

from collections.abc import Callable
from uuid import UUID

from relay.dispatcher.maintenance.runner import Round
from relay.domain.clock_skew import seconds_ahead
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import ClockCompared, Listener
from relay.store.maintenance import health
from relay.store.maintenance.clock import ClockWatch
from relay.store.maintenance.health import HealthStore


async def send_heartbeat(
    store: HealthStore,
    clock: ClockWatch,
    process: UUID,
    on_dispatcher_count: Callable[[int], None] | None,
    runtime: Runtime,
    emit: Listener,
) -> Round:
    """Record a heartbeat, and pass the number of live dispatchers to `on_dispatcher_count`, if given."""
    sent_at = runtime.now()
    database_time = await store.record_heartbeat(process, health.DISPATCHER)
    emit(ClockCompared(seconds_ahead(sent_at, database_time, runtime.now())))
    if on_dispatcher_count is not None:
        on_dispatcher_count(await store.present(health.DISPATCHER))
    await clock.observe(database_time)
    return Round(has_more=await clock.shift())
