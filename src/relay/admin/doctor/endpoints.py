"""Report the endpoints that are failing, disabled, or paused by Relay, or the state of one endpoint."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import TYPE_CHECKING

from relay.admin.doctor import failing, sources
from relay.admin.doctor.customers import is_organization
from relay.admin.doctor.documents import Documents, Listing
from relay.admin.doctor.failing import FailingEndpoint
from relay.admin.doctor.findings import MAX_LISTED, Finding, Findings, Subject, failure, ok, skipped, warning
from relay.admin.doctor.problems import ProblemList
from relay.admin.doctor.receivers import certificate_findings
from relay.wording.commands import Name, command_line
from relay.wording.durations import readable_reason
from relay.wording.problems import describe_missing_count

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, LaneShown, SignalsShown


async def diagnose_endpoints(
    api: Documents, tenants: Collection[str | None], by_tenant: Mapping[str | None, SignalsShown], problems: ProblemList
) -> Findings:
    """Check endpoints and subscriptions. `by_tenant` has the signals of those `tenants` that were read in time."""
    signals = list(by_tenant.values())
    listing = await api.endpoints()
    by_id = {endpoint["id"]: endpoint for endpoint in listing.items}
    if not listing.is_complete:
        by_id |= {endpoint["id"]: endpoint for endpoint in await api.troubled_endpoints()}
        by_id |= {endpoint["id"]: endpoint for endpoint in await _read_blocked(api, signals, set(by_id))}
    endpoints = list(by_id.values())
    # A single tenant may be known only by its key or uid, so its endpoints' `tenant` may not be in `tenants`.
    is_single_tenant = len(tenants) == 1 and not is_organization(signals[0])
    paused_with_backlog = {queue["endpoint_id"] for queue in _blocked_by("paused", signals)}

    unhealthy, stopped = [], []
    for endpoint in endpoints:
        is_in_checked_tenant = is_single_tenant or endpoint["tenant"] in by_tenant
        if failing_endpoint := _as_failing(endpoint, is_outside_list=not is_in_checked_tenant):
            unhealthy.append(failing_endpoint)
        is_teams_disabled = endpoint["state"] == "disabled" and (is_single_tenant or endpoint["tenant"] in tenants)
        # An upgrade or an import pauses with a reason, and a user without one.
        is_paused_by_relay = endpoint["state"] == "paused" and endpoint["state_reason"] is not None
        if is_teams_disabled or (is_paused_by_relay and endpoint["id"] in paused_with_backlog):
            stopped.append(endpoint)

    to_report = await _with_tenant_names(api, problems.select_failing(unhealthy))
    findings = list(failing.failing_findings(to_report, is_complete=listing.is_complete))
    missing = {problem["subject_id"]: problem["missing"] for problem in problems.problems}
    findings += (_stopped_finding(endpoint, missing.get(endpoint["id"], 0)) for endpoint in stopped[:MAX_LISTED])
    if len(stopped) > MAX_LISTED:
        findings.append(warning("endpoints", "More endpoints are disabled or paused. See `relay endpoints list`."))
    if not listing.is_complete:
        advice = "The console's Customers page lists every failing customer."
        findings.append(skipped("endpoints", f"Only {len(endpoints):,} endpoints were read. {advice}"))
    if not findings:
        findings.append(ok("endpoints", f"None of {len(endpoints):,} has a lasting failure"))
    return (*findings, *sources.subscription_findings(endpoints), *_check_certificates(endpoints))


def _blocked_by(cause: str, signals: Sequence[SignalsShown]) -> Iterator[LaneShown]:
    for response in signals:
        if blocked := response["closed_lanes"].get(cause):
            yield from blocked["first"]


def _stopped_finding(endpoint: EndpointShown, missing: int = 0) -> Finding:
    name, tenant = endpoint["name"], endpoint["tenant"]
    state = "Disabled" if endpoint["state"] == "disabled" else "Paused with a backlog"
    reason = readable_reason(endpoint["state_reason"]) or "no reason was recorded"
    resume = command_line("endpoints", "resume", Name(name), "--tenant", tenant)
    text = f"{state} ({reason}). Fix the cause, then run `{resume}`."
    if missing:
        text += f" {describe_missing_count(missing)}"
    return warning(f"endpoint {name}", text, Subject(tenant, name))


def _check_certificates(endpoints: Sequence[EndpointShown]) -> Iterator[Finding]:
    for endpoint in endpoints:
        if endpoint["state"] == "active" and (tls := endpoint["tls"]):
            yield from certificate_findings(Subject(endpoint["tenant"], endpoint["name"]), tls["client_certificate"])


async def _with_tenant_names(api: Documents, endpoints: Sequence[FailingEndpoint]) -> list[FailingEndpoint]:
    """Look up the tenants' names, but only for the endpoints that the findings will name."""
    tenants: set[str] = set()
    for group in failing.group_by_cause(endpoints)[: failing.MAX_CAUSES]:
        tenants.update(endpoint.tenant for endpoint in group[: failing.MAX_NAMED])
    names = {tenant: await api.tenant_name(tenant) for tenant in tenants}
    return [replace(endpoint, tenant_name=names.get(endpoint.tenant, endpoint.tenant)) for endpoint in endpoints]


async def _read_blocked(api: Documents, signals: Sequence[SignalsShown], known_ids: set[str]) -> list[EndpointShown]:
    """Read some of the blocked endpoints that the signals name but the incomplete listing lacks."""
    queues = [queue for response in signals for queue in response["open_breakers"]]
    queues += _blocked_by("disabled", signals)
    tenant_by_endpoint = {
        queue["endpoint_id"]: queue["tenant"] for queue in queues if queue["endpoint_id"] not in known_ids
    }
    endpoints = []
    for endpoint_id, tenant in list(tenant_by_endpoint.items())[:MAX_LISTED]:
        endpoint = await api.endpoint(endpoint_id, tenant)
        if endpoint is not None:
            endpoints.append(endpoint)
    return endpoints


def _as_failing(endpoint: EndpointShown, *, is_outside_list: bool = True) -> FailingEndpoint | None:
    """Return the endpoint's failure, or None if it is not failing.

    `is_outside_list` means that the list of open problems does not cover the endpoint's tenant, such as a customer.
    """
    if endpoint["health"] != "failing" or endpoint["failing_since"] is None:
        return None
    return FailingEndpoint(
        id=endpoint["id"],
        name=endpoint["name"],
        tenant=endpoint["tenant"],
        tenant_name=endpoint["tenant"],
        last_error=endpoint["last_error"],
        failing_since=datetime.fromisoformat(endpoint["failing_since"]),
        is_outside_list=is_outside_list,
        is_disabled=endpoint["state"] == "disabled",
    )


async def find_endpoints(api: Documents, id_or_name: str) -> Listing[EndpointShown]:
    """Find the endpoints with this ID or name. Failing ones come first."""
    if endpoint_with_id := await api.endpoint(id_or_name):
        return Listing([endpoint_with_id], is_complete=True)
    listing = await api.endpoints(search=id_or_name)
    matches = [endpoint for endpoint in listing.items if id_or_name in (endpoint["id"], endpoint["name"])]
    matches.sort(key=lambda endpoint: endpoint["health"] != "failing")
    return Listing(matches[:MAX_LISTED], listing.is_complete and len(matches) <= MAX_LISTED)


async def diagnose_endpoint(api: Documents, id_or_name: str) -> Findings:
    listing = await find_endpoints(api, id_or_name)
    matches = listing.items
    findings = [_endpoint_finding(endpoint) for endpoint in matches]
    findings += _check_certificates(matches)
    if not matches:
        findings.append(failure("endpoints", f"No endpoint is named {id_or_name!r}. See `relay endpoints list`."))
    if not listing.is_complete:
        findings.append(warning("endpoints", "More endpoints may match. Set RELAY_TENANT to check one tenant's."))
    return tuple(findings)


def _endpoint_finding(endpoint: EndpointShown) -> Finding:
    name, tenant = endpoint["name"], endpoint["tenant"]
    check = f"endpoint {name}"
    if failing_endpoint := _as_failing(endpoint):
        cause = failing.describe_error(endpoint["last_error"])
        return failure(check, f"{cause} (tenant {tenant}). {failing.next_step(failing_endpoint)}")
    if endpoint["state"] == "disabled":
        return _stopped_finding(endpoint)
    if endpoint["state"] == "paused":
        return warning(check, f"Paused. Run `relay endpoints resume {endpoint['id']} --tenant {tenant}`.")
    if endpoint["health"] == "ok":
        return ok(check, f"The latest attempt succeeded (tenant {tenant})")
    return skipped(check, f"It has had no delivery yet (tenant {tenant}). Send it a test event.")
