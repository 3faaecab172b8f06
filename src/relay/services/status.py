"""Report whether this process is ready. Readiness is public, so it requires no authentication."""

from contextlib import suppress

from relay.domain.disk import DiskState
from relay.services.deps import ServiceDeps
from relay.services.readiness import OK, DurabilityShown, ReadinessShown
from relay.store.db.errors import StoreUnavailable
from relay.wording.disk import TITLES


async def check_readiness(deps: ServiceDeps, *, ingest_only: bool = False) -> ReadinessShown:
    checks = dict(await (deps.readiness.ingest_checks() if ingest_only else deps.readiness.checks()))
    if deps.is_leaving():
        checks["gateway"] = "this process is stopping"
    copies_needed, servers = deps.barrier.durability
    durability = DurabilityShown(confirmed=copies_needed, of=servers)
    warnings = list(deps.readiness.warnings)
    with suppress(StoreUnavailable):  # The database check reports a volume that is gone.
        if (disk := deps.disk.cached_status()) is not None and disk.state is not DiskState.OK:
            warnings.append(f"{TITLES[disk.state]}.")
            # With `ingest_only`, a full disk fails no check. Load balancers must keep sending requests to the gateway,
            # because pull consumers and the console still need it.
            if disk.state is DiskState.FULL and not ingest_only:
                checks["disk"] = TITLES[disk.state].lower()
    ready = all(result == OK for result in checks.values())
    return ReadinessShown(ready=ready, checks=checks, durability=durability, warnings=warnings or None)
