"""Check deliveries with data from the API. The findings are those of the database checks, where both have the data."""

from __future__ import annotations

from collections.abc import Coroutine, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import replace
from datetime import datetime

import httpx

from relay.admin.doctor import backlog, customers, failing, notices, sources
from relay.admin.doctor.api import MAX_TENANTS, ApiFailed, ApiReader, Json
from relay.admin.doctor.backlog import MAX_LISTED
from relay.admin.doctor.entries import without_notes
from relay.admin.doctor.findings import Finding, Findings, Subject, failure, ok, skipped, warning, with_timeout
from relay.admin.doctor.limits import limit_findings
from relay.admin.doctor.problems import ProblemList, problem_findings
from relay.domain import ids
from relay.domain.telemetry.customers import CustomerActivity
from relay.store.db.inspection import FailingEndpoint
from relay.wording import signals as wording
from relay.wording.customers import uid_or

CHECKS = ("customers", "endpoints", "backlog", "dead letters", notices.CHECK)
"""The checks to list as skipped if the API cannot be read."""

API = "api"
"""The check that fails if the API cannot be read."""

_TOTAL_SECONDS = 35.0
_ENDPOINTS_SECONDS = 15.0
_BREAKERS_SECONDS = 5.0
_SOURCES_SECONDS = 5.0
_TIMEOUT_ADVICE = "Check the gateway's log and the database's load."
_KEY_ADVICE = "Set RELAY_API_KEY to a key with the `read` scope."


async def diagnose_through_api(opening: AbstractAsyncContextManager[ApiReader], endpoint: str | None) -> Findings:
    """Check all the tenants that the key can see, or only the endpoint with the given name or ID."""

    async def diagnose() -> Findings:
        async with opening as api:
            return await (_diagnose_all(api) if endpoint is None else _diagnose_one(api, endpoint))

    return await _run_check(diagnose(), _TOTAL_SECONDS)


async def _run_check(check: Coroutine[None, None, Findings], within: float) -> Findings:
    try:
        return await with_timeout(API, check, _TIMEOUT_ADVICE, within=within)
    except ApiFailed as error:
        if error.status not in (httpx.codes.UNAUTHORIZED, httpx.codes.FORBIDDEN):
            return (failure(API, str(error)),)
        return (failure(API, f"Deliveries were not checked. {str(error).rstrip('.')}. {_KEY_ADVICE}"),)
    except (KeyError, TypeError, ids.InvalidId) as error:
        return (failure(API, f"Deliveries were not checked. Cannot read a response ({error!r}). Upgrade Relay."),)


async def _diagnose_all(api: ApiReader) -> Findings:
    tenants = await api.tenants()
    signals = {each["id"] or "your tenant": await api.signals(each["id"]) for each in tenants.items}
    about_customers = tuple(_customer_findings(signals))
    listed = _read_problems([*signals.values()], is_widespread=customers.is_widespread(about_customers))
    # The requests have their own timeouts, so that a slow list cannot hide an outage that the signals show.
    endpoints = await _run_check(_diagnose_endpoints(api, signals, listed), _ENDPOINTS_SECONDS)
    backlogs = tuple(_backlog_findings([*signals.values()]))
    has_list = all("problems" in shown for shown in signals.values())  # Servers before 0.6.0 have none.
    findings = [
        *about_customers,
        *endpoints,
        *(problem_findings(listed, (*endpoints, *backlogs)) if has_list else ()),
        *await _run_check(_diagnose_breakers(api, [*signals.values()]), _BREAKERS_SECONDS),
        *await _run_check(sources.diagnose_flows_through_api(api, tenants.items), _SOURCES_SECONDS),
        *await notices.diagnose_notices_through_api(api, tenants.items),
        *backlogs,
        *_signal_findings(signals),
    ]
    if not tenants.is_complete:
        text = f"The signals of only {MAX_TENANTS} tenants were checked. Set RELAY_TENANT to check another."
        findings.append(warning("tenants", text))
    return tuple(findings) if has_list else without_notes(tuple(findings))


def _read_problems(signals: Sequence[Json], *, is_widespread: bool) -> ProblemList:
    problems = [problem for shown in signals for problem in shown.get("problems", ())]
    is_complete = not any(shown.get("problems_incomplete", True) for shown in signals)
    return ProblemList(problems, is_complete, datetime.fromisoformat(signals[-1]["at"]), is_widespread)


def _customer_findings(signals: Mapping[str, Json]) -> Iterator[Finding]:
    yield from customers.customer_findings(
        {tenant: _activity(each["customers"]) for tenant, each in signals.items() if each["customers"]}
    )
    for tenant, each in signals.items():
        if each.get("customers_unmeasured"):
            yield warning(customers.CHECK, f"No dispatcher has counted the customers of {tenant}. Check that one runs.")


def _is_organization(signals: Json) -> bool:
    return bool(signals["customers"] or signals.get("customers_unmeasured"))


def _activity(shown: Json) -> CustomerActivity:
    counts = {name: shown[name] for name in ("active", "failing", "common_error", "window_seconds")}
    return CustomerActivity(**counts, shared_symptom=shown.get("shared_symptom"))


async def _diagnose_breakers(api: ApiReader, signals: Sequence[Json]) -> Findings:
    found = [(one["consumer"], one["tenant"]) for each in signals for one in each["open_breakers"]]
    names = {tenant: await api.tenant_name(tenant) for _, tenant in found[: backlog.MAX_BREAKERS]}
    return backlog.breaker_findings([(name, tenant, names.get(tenant, tenant)) for name, tenant in found])


def _backlog_findings(signals: Sequence[Json]) -> Iterator[Finding]:
    limited = [one for each in signals for one in each["limited_backlogs"]]
    described = []
    for shown in limited:
        tenant_name = uid_or(shown["tenant_name"], shown.get("tenant_uid"))
        described.append((Subject(shown["tenant"], shown["consumer"]), tenant_name, shown["text"], shown["command"]))
    yield from limit_findings(described)
    if any(each["depth"]["dead"] for each in signals):
        spans_tenants = len(signals) > 1 or any(map(_is_organization, signals))
        yield backlog.dead_letter_finding(_count(signals, "dead"), " --tenant '*'" if spans_tenants else "")
    pending = f"Pending deliveries: {_count(signals, 'pending')}"
    if blocked := sorted({cause for each in signals for cause in each["closed_lanes"]}):
        causes = ", ".join(blocked)
        text = f"{pending}. Some are blocked ({causes}). See `relay top`."
        yield warning("backlog", text, note=f"{pending}, some blocked ({causes})")
    elif not limited:
        yield ok("backlog", pending)


def _count(signals: Sequence[Json], status: str) -> str:
    depths = [each["depth"] for each in signals]
    is_capped = any(depth[status] >= depth["counted_up_to"] for depth in depths)
    return f"{sum(depth[status] for depth in depths)}{'+' if is_capped else ''}"


def _signal_findings(signals: Mapping[str, Json]) -> Findings:
    findings = []
    commit = next(iter(signals.values()))["commit_latency"]  # All tenants share it.
    if _is_abnormal(commit) and not wording.is_commit_inconclusive(commit):
        latency = wording.format_seconds(commit["p99_seconds"])
        findings.append(warning("signals", f"Commits are slow (p99 {latency}). Check the database's disk and load."))
    for tenant, shown in signals.items():
        if _is_abnormal(oldest := shown["oldest_open_receipt"]):
            note = f"An event has waited {wording.format_seconds(oldest['seconds'])}"
            command = f"relay events show {oldest['receipt_id']} --tenant {oldest['tenant']}"
            findings.append(warning("signals", f"{note}. See `{command}`.", note=note))
        if _is_abnormal(inflow := shown["dead_letter_inflow"]):
            names = [row["consumer"] or wording.NO_ROUTE for row in inflow["data"] if _is_abnormal(row)]
            note = f"In {tenant}, dead letters are rising: {', '.join(names[: failing.MAX_NAMED])}"
            findings.append(warning("signals", f"{note}. See `relay dlq list --since 15m`.", note=note))
    return tuple(findings) or (ok("signals", "None is above its threshold"),)


def _is_abnormal(signal: Json) -> bool:
    return signal["verdict"] in ("warn", "page")


async def _diagnose_endpoints(api: ApiReader, signals: Mapping[str, Json], listed: ProblemList) -> Findings:
    listing = await api.endpoints()
    endpoints = [*listing.items]
    if not listing.is_complete:
        endpoints += await _read_blocked(api, [*signals.values()], {each["id"] for each in endpoints})
    has_customers = any(map(_is_organization, signals.values()))
    # A single tenant may be known only by its key or uid.
    has_only_own = len(signals) == 1 and not has_customers
    unhealthy = [
        _failing_endpoint(shown, is_outside_list=not (has_only_own or shown["tenant"] in signals))
        for shown in endpoints
        if shown["health"] == "failing"
    ]
    found = listed.select_failing(unhealthy)
    named = {
        each.tenant
        for group in failing.group_by_cause(found)[: failing.MAX_CAUSES]
        for each in group[: failing.MAX_NAMED]
    }
    names = {tenant: await api.tenant_name(tenant) for tenant in named}
    found = [replace(each, tenant_name=names.get(each.tenant, each.tenant)) for each in found]
    disabled = [
        (each["name"], each["tenant"], each["state_reason"])
        for each in endpoints
        if each["state"] == "disabled" and (each["tenant"] in signals or not has_customers)
    ]
    findings = [*failing.failing_findings(found, is_complete=listing.is_complete), *backlog.disabled_findings(disabled)]
    if not listing.is_complete:
        advice = "The console's Customers page lists every failing customer."
        findings.append(skipped("endpoints", f"Only {len(endpoints):,} endpoints were read. {advice}"))
    findings = findings or [ok("endpoints", f"None of {len(endpoints):,} is failing")]
    return (*findings, *sources.subscription_findings(endpoints))


async def _read_blocked(api: ApiReader, signals: Sequence[Json], known: set[str]) -> list[Json]:
    """Read some of the other endpoints that the signals name, because an old endpoint can fail too."""
    blocked = {
        endpoint["endpoint_id"]: endpoint["tenant"]
        for each in signals
        for endpoint in (*each["open_breakers"], *each["closed_lanes"].get("disabled", {}).get("first", ()))
        if endpoint["endpoint_id"] not in known
    }
    found = [await api.endpoint(*each) for each in [*blocked.items()][:MAX_LISTED]]
    return [each for each in found if each is not None]


def _failing_endpoint(shown: Json, *, is_outside_list: bool = True) -> FailingEndpoint:
    endpoint_id, tenant = ids.parse(ids.ENDPOINT, shown["id"]), shown["tenant"]
    since = datetime.fromisoformat(shown["failing_since"])
    return FailingEndpoint(endpoint_id, shown["name"], tenant, tenant, shown["last_error"], since, is_outside_list)


async def _diagnose_one(api: ApiReader, wanted: str) -> Findings:
    if (found := await api.endpoint(wanted)) is not None:
        return (_endpoint_finding(found),)
    listing = await api.endpoints(search=wanted)
    matches = [each for each in listing.items if wanted in (each["id"], each["name"])]
    matches.sort(key=lambda each: each["health"] != "failing")
    findings = [*map(_endpoint_finding, matches[:MAX_LISTED])]
    if len(matches) > MAX_LISTED or not listing.is_complete:
        findings.append(warning("endpoints", "More endpoints may match. Set RELAY_TENANT to check one tenant's."))
    if not matches:
        findings.insert(0, failure("endpoints", f"No endpoint is named {wanted!r}. See `relay endpoints list`."))
    return tuple(findings)


def _endpoint_finding(shown: Json) -> Finding:
    check, tenant = f"endpoint {shown['name']}", f"(tenant {shown['tenant']})"
    if shown["health"] == "failing":
        cause = failing.describe_error(shown["last_error"])
        return failure(check, f"{cause} {tenant}. {failing.next_step(_failing_endpoint(shown))}")
    if shown["state"] == "disabled":
        return backlog.disabled_findings([(shown["name"], shown["tenant"], shown["state_reason"])])[0]
    if shown["state"] == "paused":
        return warning(check, f"Paused. Run `relay endpoints resume {shown['id']} --tenant {shown['tenant']}`.")
    if shown["health"] == "ok":
        return ok(check, f"The latest attempt succeeded {tenant}")
    return skipped(check, f"It has had no delivery yet {tenant}. Send it a test event.")
