"""Report the customers whose endpoints are failing.

A few failing customers are a warning. If a large share of them fails (a widespread failure), the check fails, because
the cause may be on Relay's side.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from relay.domain.delivery.request import ErrorClass
from relay.domain.telemetry.customers import WINDOW_SECONDS, CustomerActivity
from relay.operations.doctor.findings import MAX_LISTED, Finding, Findings, failure, ok, warning
from relay.wording.causes import cause
from relay.wording.problems import describe_widespread_failure
from relay.wording.signals import describe_customers

if TYPE_CHECKING:
    from relay.api_responses import CustomersShown, SignalsShown

CHECK = "customers"

_LOCAL_CAUSES = {
    (ErrorClass.TLS_CERTIFICATE, ErrorClass.TLS_FAILED): "the dispatchers' RELAY_CA_FILE, CA bundle and clock",
    (ErrorClass.DNS_FAILED, ErrorClass.DNS_TIMEOUT): "the dispatchers' DNS server",
    (ErrorClass.CONNECT_TIMEOUT, ErrorClass.CONNECT_REFUSED, ErrorClass.CONNECT_FAILED): (
        "the dispatchers' firewall, NAT gateway and proxy"
    ),
    (ErrorClass.REFUSED_URL, ErrorClass.REFUSED_ADDRESS): "the dispatchers' egress settings",
    ("http_401", "http_403"): "your outbound IP addresses, and the clock that signatures depend on",
    ("http_400", "http_422", "http_500"): "recent changes to your payloads",
    ("http_502", "http_503", "http_504"): "your outbound proxy, and any CDN or host that the receivers share",
}


def is_organization(signals: SignalsShown) -> bool:
    return bool(signals["customers"] or signals.get("customers_unmeasured"))


def customer_findings(by_tenant: Mapping[str, SignalsShown]) -> Findings:
    organizations, unmeasured = {}, []
    for tenant, signals in by_tenant.items():
        if signals["customers"]:
            organizations[tenant] = _activity(signals["customers"])
        if signals.get("customers_unmeasured"):
            text = f"No dispatcher has counted the customers of {tenant}. Check that one runs."
            unmeasured.append(warning(CHECK, text))
    return (*_organization_findings(organizations), *unmeasured)


def _activity(counts: CustomersShown) -> CustomerActivity:
    return CustomerActivity(
        active=counts["active"],
        failing=counts["failing"],
        common_error=counts["common_error"],
        window_seconds=counts["window_seconds"],
        shared_symptom=counts.get("shared_symptom"),
    )


def _organization_findings(organizations: Mapping[str, CustomerActivity]) -> Findings:
    active = sum(activity.active for activity in organizations.values())
    affected = [name for name, activity in organizations.items() if activity.failing]
    if not affected:
        return (ok(CHECK, describe_customers(active, 0, max(WINDOW_SECONDS), None)),) if active else ()
    affected.sort(key=lambda name: (organizations[name].is_widespread, organizations[name].failing), reverse=True)
    findings = []
    if len(affected) > 1:
        failing = sum(activity.failing for activity in organizations.values())
        total = replace(organizations[affected[0]], active=active, failing=failing)  # It keeps the worst one's error.
        findings.append(_finding("all organizations", total))
    findings += [_finding(name, organizations[name]) for name in affected[:MAX_LISTED]]
    return tuple(findings)


def _finding(scope: str, activity: CustomerActivity) -> Finding:
    summary = f"In {scope}, {_describe(activity)}"
    if not activity.is_widespread:
        return warning(CHECK, f"{summary}. See `relay endpoints list --tenant '*'`.", note=summary)
    _, advice, command = describe_widespread_failure(activity)
    error = activity.common_error
    # Be more specific if Relay knows of local causes for the most common error.
    for errors, causes in _LOCAL_CAUSES.items():
        if activity.shared_symptom and error and error in errors:
            advice = f"{cause(error).label}. The cause may be on your side. Check {causes}, then recover."
    return failure(CHECK, f"{summary}. {advice} Run `{command}`.")


def _describe(activity: CustomerActivity) -> str:
    return describe_customers(activity.active, activity.failing, activity.window_seconds, activity.common_error)
