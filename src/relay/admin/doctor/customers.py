"""Report the customers whose endpoints are failing.

A few failing customers are a warning. If a large share of them fails (a widespread failure), the check fails, because
the cause may be on Relay's side.
"""

from __future__ import annotations

from collections.abc import Mapping

from relay.admin.doctor.backlog import MAX_LISTED
from relay.admin.doctor.failing import describe_error, suspects
from relay.admin.doctor.findings import Finding, Findings, Level, failure, ok, warning
from relay.app.installation import one_line
from relay.domain.telemetry.customers import CustomerActivity
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.stats.activity import read_installation_activity
from relay.wording.signals import describe_customers, suggest_remedy

CHECK = "customers"


async def diagnose_customers(database: Database) -> Findings:
    try:
        async with database.connection() as connection:
            activity = await read_installation_activity(connection)
    except StoreUnavailable as error:
        return (failure(CHECK, one_line(error)),)
    return customer_findings(activity.organizations, activity.total)


def customer_findings(organizations: Mapping[str, CustomerActivity], total: CustomerActivity | None = None) -> Findings:
    """Report each organization that has failing customers. `total` covers all organizations, if it is known."""
    affected = [name for name, activity in organizations.items() if activity.failing]
    if not affected:
        active = sum(activity.active for activity in organizations.values())
        return (ok(CHECK, describe_customers(active, 0, None)),) if active else ()
    affected.sort(key=lambda name: (organizations[name].is_widespread, organizations[name].failing), reverse=True)
    findings = []
    if total is not None and len(affected) > 1:
        findings.append(_finding("all organizations", total))
    findings += [_finding(name, organizations[name]) for name in affected[:MAX_LISTED]]
    return tuple(findings)


def is_widespread(findings: Findings) -> bool:
    return any(finding.check == CHECK and finding.level is Level.FAULT for finding in findings)


def _finding(scope: str, activity: CustomerActivity) -> Finding:
    summary = f"In {scope}, {_describe(activity)}."
    if not activity.is_widespread:
        return warning(CHECK, f"{summary} See `relay endpoints list --tenant '*'`.", note=summary.removesuffix("."))
    remedy = suggest_remedy(activity.shared_symptom)
    # Be more specific if Relay knows of local causes for the most common error.
    if activity.shared_symptom is not None and (causes := suspects(activity.common_error)):
        remedy = f"{describe_error(activity.common_error)}. The cause may be on your side. Check {causes}"
    return failure(
        CHECK,
        f"{summary} {remedy}. Then run `relay recover --tenant '*' --since 2h`, with a time before the outage.",
    )


def _describe(activity: CustomerActivity) -> str:
    return describe_customers(activity.active, activity.failing, activity.common_error)
