"""Check deliveries from the API's documents, which come from a gateway or from the services in this process.

`signals` lists each checked tenant's health measurements, from `GET /v1/signals`. `by_tenant` has the same responses
by tenant. In a response, `closed_lanes` has the blocked endpoints by cause, `depth` counts the deliveries by status,
and the verdicts `warn` and `page` mean warning and critical.
"""

import asyncio
from collections.abc import Coroutine, Mapping
from typing import TYPE_CHECKING

from relay.api_client import ApiClient, ApiError, NoResponse, connect
from relay.api_client.versions import ServerTooOld
from relay.command_errors import CommandFailed
from relay.operations.doctor import backlog, customers, endpoints, notices, sources
from relay.operations.doctor.documents import REQUEST_SECONDS, Documents, over_http, until_timeout
from relay.operations.doctor.findings import MAX_NAMED, NOT_CHECKED, Findings, failure, ok, warning, with_timeout
from relay.operations.doctor.problems import problem_findings
from relay.settings import Settings
from relay.wording import signals as wording

if TYPE_CHECKING:
    from relay.api_responses import CommitShown, DeadLetterInflowShown, InflowShown, OldestOpenShown, SignalsShown


CHECKS = ("customers", "endpoints", backlog.CHECK, backlog.DEAD_LETTERS, notices.CHECK)
"""The checks to list as skipped if the API cannot be read."""

_TOTAL_SECONDS = 90.0
_SIGNALS_SECONDS = 10.0
_ENDPOINTS_SECONDS = 25.0
_STEP_SECONDS = 10.0
_TIMEOUT_ADVICE = "Check the database's load."


async def diagnose_through_api(settings: Settings, endpoint: str | None) -> Findings:
    """Check all the tenants that RELAY_API_KEY can see, or only the endpoint with the given name or ID."""
    try:
        with connect(settings, REQUEST_SECONDS, tenant_header=False, any_version=True) as client:
            about_version = await _diagnose_version(client)
            return about_version + await diagnose_deliveries(Documents(over_http(client), settings.tenant), endpoint)
    except CommandFailed as error:
        return (failure(Documents.check, str(error)),)


async def _diagnose_version(client: ApiClient) -> Findings:
    """Only warn of an older server, because the doctor must work during an upgrade."""
    try:
        await asyncio.to_thread(client.check_version)
    except ServerTooOld as error:
        return (warning("version", str(error)),)
    except ApiError:
        pass  # The next request gets the same error, and reports it with the checks that it prevents.
    return ()


async def diagnose_deliveries(api: Documents, endpoint: str | None = None) -> Findings:
    check = _diagnose_all(api) if endpoint is None else endpoints.diagnose_endpoint(api, endpoint)
    return await _run_check(api, check, _TOTAL_SECONDS)


async def diagnose_limits(api: Documents, endpoint: str) -> Findings:
    """Report whether a limit causes a backlog at the endpoint with the given name or ID."""

    async def diagnose() -> Findings:
        limited = []
        for match in (await endpoints.find_endpoints(api, endpoint)).items:
            signals = await api.signals(match["tenant"])
            limited += [entry for entry in signals["limited_backlogs"] if entry["endpoint_id"] == match["id"]]
        return backlog.limit_findings(limited)

    return await _run_check(api, diagnose(), _ENDPOINTS_SECONDS)


async def _run_check(api: Documents, check: Coroutine[None, None, Findings], within: float) -> Findings:
    """Run a check for at most `within` seconds. Report a failed request or an unreadable response as a finding."""
    try:
        return await with_timeout(api.check, check, _TIMEOUT_ADVICE, within=within)
    except NoResponse as error:
        return (failure(api.check, str(error)),)
    except CommandFailed as error:
        return (failure(api.check, f"{NOT_CHECKED}: deliveries. {error}"),)
    except (KeyError, TypeError) as error:
        return (failure(api.check, f"{NOT_CHECKED}: deliveries. Cannot read a response ({error!r}). Upgrade Relay."),)


async def _diagnose_all(api: Documents) -> Findings:
    tenants = await api.tenants()
    by_tenant = {tenant: await api.signals(tenant) for tenant in until_timeout(tenants.items, _SIGNALS_SECONDS)}
    by_name = {tenant or "your tenant": response for tenant, response in by_tenant.items()}
    signals = list(by_tenant.values())
    findings = [*customers.customer_findings(by_name), *problem_findings(signals), *endpoints.passed_findings(signals)]
    # The steps have their own timeouts, so that a slow list cannot hide an outage that the signals show.
    findings += await _run_check(api, endpoints.diagnose_endpoints(api), _ENDPOINTS_SECONDS)
    findings += await _run_check(api, backlog.diagnose_breakers(api, signals), _STEP_SECONDS)
    findings += await _run_check(api, sources.diagnose_flows(api, list(by_tenant)), _STEP_SECONDS)
    findings += await notices.diagnose_notices(api, by_tenant)
    findings += backlog.backlog_findings(signals)
    findings += _signal_findings(by_name)
    if not tenants.is_complete or len(by_tenant) < len(tenants.items):
        advice = "To check another, set RELAY_TENANT and RELAY_API_KEY in a shell without database access."
        findings.append(warning("tenants", f"The signals of only {len(by_tenant):,} tenants were checked. {advice}"))
    return tuple(findings)


def _signal_findings(by_tenant: Mapping[str, SignalsShown]) -> Findings:
    findings = []
    commit = next(iter(by_tenant.values()))["commit_latency"]  # All tenants share it.
    if commit["p99_seconds"] is not None and _is_abnormal(commit) and not wording.is_commit_inconclusive(commit):
        latency = wording.format_seconds(commit["p99_seconds"])
        findings.append(warning("signals", f"Commits are slow (p99 {latency}). Check the database's disk and load."))
    for tenant, response in by_tenant.items():
        oldest, inflow = response["oldest_open_receipt"], response["dead_letter_inflow"]
        if _is_abnormal(oldest):
            note = f"An event has waited {wording.format_seconds(oldest['seconds'])}"
            command = f"relay events show {oldest['receipt_id']} --tenant {oldest['tenant']}"
            findings.append(warning("signals", f"{note}. See `{command}`.", note=note))
        if _is_abnormal(inflow):
            rising = [row for row in inflow["data"] if _is_abnormal(row)]
            names = [row["consumer"] or wording.NO_ROUTE for row in rising[:MAX_NAMED]]
            note = f"In {tenant}, dead letters are rising: {', '.join(names)}"
            findings.append(warning("signals", f"{note}. See `relay dlq list --since 15m`.", note=note))
    return tuple(findings) or (ok("signals", "None is above its threshold"),)


def _is_abnormal(signal: CommitShown | OldestOpenShown | DeadLetterInflowShown | InflowShown) -> bool:
    return signal["verdict"] in ("warn", "page")
