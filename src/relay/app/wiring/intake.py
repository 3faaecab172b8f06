"""Record that a gateway can accept events, so that a long gap causes a notice. See `relay.domain.notices.losses`."""

from relay.domain.notices.losses import MIN_GAP
from relay.domain.pacing import check_interval
from relay.domain.runtime import Runtime
from relay.services.readiness import OK, Readiness
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.clock import ClockWatch

INTERVAL_SECONDS = 60.0
"""The time between checks that pass. Each writes a megabyte, and only a gap of `MIN_GAP` matters."""


async def record_intake(
    readiness: Readiness, clock: ClockWatch, runtime: Runtime, *, heartbeat_seconds: float, is_development: bool
) -> None:
    """Run until canceled. In development, time in which this process did not run is no interruption."""
    was_interrupted = not is_development
    while True:
        is_accepting = set((await readiness.ingest_checks()).values()) == {OK}
        try:
            if is_accepting:
                await clock.record_intake(was_interrupted=was_interrupted)
        except StoreUnavailable:
            is_accepting = False
        slept_at = runtime.monotonic()
        # Notice the end of a gap promptly, because its notice waits for that.
        await runtime.sleep(check_interval(INTERVAL_SECONDS, heartbeat_seconds) if is_accepting else heartbeat_seconds)
        was_frozen = runtime.monotonic() - slept_at >= MIN_GAP.total_seconds()
        was_interrupted = not is_accepting or (was_frozen and not is_development)
