"""Warn about the backlogs that Relay's own rate and concurrency limits cause."""

from __future__ import annotations

from collections.abc import Sequence

from relay.admin.doctor.backlog import MAX_LISTED
from relay.admin.doctor.findings import Findings, failure, warning
from relay.app.installation import one_line
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints.health import EndpointHealthReader
from relay.wording.limits import describe_bottleneck

_CHECK = "backlog"


async def diagnose_limits(database: Database, endpoint: str | None) -> Findings:
    """Check the endpoint with this ID or name, or all endpoints."""
    try:
        limited = await EndpointHealthReader(database).limited_backlogs(None)
    except StoreUnavailable as error:
        return (failure(_CHECK, one_line(error)),)
    return limit_findings(
        [
            (tenant_name, notice.consumer, describe_bottleneck(notice), notice.command)
            for notice, tenant_name in limited
            if endpoint in (None, notice.endpoint_id, notice.consumer)
        ]
    )


def limit_findings(backlogs: Sequence[tuple[str, str, str, str]]) -> Findings:
    """Report backlogs, given their tenants' and endpoints' names, their explanations and the commands to run."""
    findings = [warning(_CHECK, f"{tenant} / {name}: {text} `{command}`") for tenant, name, text, command in backlogs]
    if len(findings) > MAX_LISTED:
        findings[MAX_LISTED:] = [warning(_CHECK, "Limits delay more endpoints. Check one with `--endpoint`.")]
    return tuple(findings)
