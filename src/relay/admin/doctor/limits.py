"""Warn about the backlogs that Relay's own rate and concurrency limits cause."""

from __future__ import annotations

from collections.abc import Sequence

from relay.admin.doctor.backlog import MAX_LISTED
from relay.admin.doctor.findings import Findings, Subject, failure, warning
from relay.app.installation import one_line
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints.health import EndpointHealthReader
from relay.wording.bottlenecks import describe_bottleneck
from relay.wording.customers import uid_or

CHECK = "backlog"


async def diagnose_limits(database: Database, endpoint: str | None) -> Findings:
    """Check the endpoint with this ID or name, or all endpoints."""
    try:
        limited = await EndpointHealthReader(database).limited_backlogs(None)
    except StoreUnavailable as error:
        return (failure(CHECK, one_line(error)),)
    return limit_findings(
        [
            (Subject(notice.tenant, notice.consumer), uid_or(name, uid), describe_bottleneck(notice), notice.command)
            for notice, name, uid in limited
            if endpoint in (None, notice.endpoint_id, notice.consumer)
        ]
    )


def limit_findings(backlogs: Sequence[tuple[Subject, str, str, str]]) -> Findings:
    """Report backlogs, given their endpoints, their tenants' names, their explanations and the commands to run."""
    findings = [
        warning(CHECK, f"{tenant} / {endpoint.name}: {text} `{command}`", endpoint)
        for endpoint, tenant, text, command in backlogs
    ]
    if len(findings) > MAX_LISTED:
        findings[MAX_LISTED:] = [warning(CHECK, "Limits delay more endpoints. Check one with `--endpoint`.")]
    return tuple(findings)
