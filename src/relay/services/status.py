"""Report whether this process is ready. Readiness is public, so it requires no authentication."""

from __future__ import annotations

from relay.services.deps import ServiceDeps
from relay.services.readiness import OK, DurabilityShown, ReadinessShown


async def check_readiness(deps: ServiceDeps, *, ingest_only: bool = False) -> ReadinessShown:
    checks = dict(await (deps.readiness.ingest_checks() if ingest_only else deps.readiness.checks()))
    if deps.is_leaving():
        checks["gateway"] = "this process is stopping"
    confirmed, of = deps.barrier.durability
    ready = all(result == OK for result in checks.values())
    durability, warnings = DurabilityShown(confirmed=confirmed, of=of), list(deps.readiness.warnings)
    return ReadinessShown(ready=ready, checks=checks, durability=durability, warnings=warnings or None)
