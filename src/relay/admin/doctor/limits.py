"""Warn about the backlogs that Relay's own rate and concurrency limits cause."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from relay.admin.doctor.backlog import MAX_LISTED
from relay.admin.doctor.findings import Findings, Subject, failure, warning
from relay.app.installation import one_line
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints.health import EndpointHealthReader
from relay.wording.bottlenecks import describe_bottleneck
from relay.wording.customers import uid_or

CHECK = "backlog"


class LimitedEndpoint(NamedTuple):
    """An endpoint whose backlog a limit causes, with an explanation and the command to run."""

    endpoint: Subject
    tenant_name: str
    text: str
    command: str


async def diagnose_limits(database: Database, endpoint: str | None) -> Findings:
    """Check the endpoint with this ID or name, or all endpoints."""
    try:
        limited = await EndpointHealthReader(database).limited_backlogs(None)
    except StoreUnavailable as error:
        return (failure(CHECK, one_line(error)),)
    selected = []
    for backlog, tenant_name, tenant_uid in limited:
        if endpoint in (None, backlog.endpoint_id, backlog.consumer):
            subject = Subject(backlog.tenant, backlog.consumer)
            text = describe_bottleneck(backlog)
            selected.append(LimitedEndpoint(subject, uid_or(tenant_name, tenant_uid), text, backlog.command))
    return limit_findings(selected)


def limit_findings(backlogs: Sequence[LimitedEndpoint]) -> Findings:
    findings = [
        warning(CHECK, f"{tenant} / {endpoint.name}: {text} `{command}`", endpoint)
        for endpoint, tenant, text, command in backlogs
    ]
    if len(findings) > MAX_LISTED:
        return (*findings[:MAX_LISTED], warning(CHECK, "Limits delay more endpoints. Check one with `--endpoint`."))
    return tuple(findings)
