"""Warn about work that piles up: pending deliveries, dead letters, failing jobs and data overdue for deletion.

These are warnings rather than failures, because the cause is outside Relay: a failing receiver, a configured limit or a
long-running transaction.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Literal

from relay.app.installation import one_line
from relay.operations.doctor.customers import is_organization
from relay.operations.doctor.documents import Documents
from relay.operations.doctor.findings import MAX_LISTED, MAX_NAMED, Finding, Findings, Subject, failure, ok, warning
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.jobs.steps import failing_jobs
from relay.store.maintenance.retention import Retention, RetentionBacklog, RetentionPeriods
from relay.wording.commands import Name, command_line
from relay.wording.customers import uid_or

if TYPE_CHECKING:
    from relay.api_responses import LimitedBacklogShown, SignalsShown

CHECK = "backlog"
DEAD_LETTERS = "dead letters"


async def diagnose_breakers(api: Documents, signals: Sequence[SignalsShown]) -> Findings:
    """Report open circuit breakers. A disabled endpoint's is left out, because sending does not resume by itself."""
    queues = [queue for response in signals for queue in response["open_breakers"]]
    breakers: list[tuple[str, str]] = []
    for queue in queues[:MAX_LISTED]:
        endpoint = await api.endpoint(queue["endpoint_id"], queue["tenant"])
        if endpoint is None or endpoint["state"] != "disabled":
            breakers.append((queue["consumer"], queue["tenant"]))
        if len(breakers) > MAX_NAMED:
            break
    if not breakers:
        return ()
    names = ", ".join([f"{await api.tenant_name(tenant)} / {name}" for name, tenant in breakers[:MAX_NAMED]])
    names += ", …" if len(breakers) > MAX_NAMED else ""
    name, tenant = breakers[0]
    advice = f"Run `{command_line('endpoints', 'show', Name(name), '--tenant', tenant)}` to see when sending resumes."
    text = f"Circuit breakers are open after repeated failures: {names}. {advice}"
    return (warning("breakers", text, note=f"Open circuit breakers: {names}"),)


def limit_findings(backlogs: Sequence[LimitedBacklogShown]) -> Findings:
    """Report the backlogs that Relay's own rate and concurrency limits cause."""
    findings = []
    for entry in backlogs[:MAX_LISTED]:
        tenant_name = uid_or(entry["tenant_name"], entry.get("tenant_uid"))
        text = f"{tenant_name} / {entry['consumer']}: {entry['text']} `{entry['command']}`"
        findings.append(warning(CHECK, text, Subject(entry["tenant"], entry["consumer"])))
    if len(backlogs) > MAX_LISTED:
        findings.append(warning(CHECK, "Limits delay more endpoints. Check one with `--endpoint`."))
    return tuple(findings)


def backlog_findings(signals: Sequence[SignalsShown]) -> Iterator[Finding]:
    limited = [entry for response in signals for entry in response["limited_backlogs"]]
    yield from limit_findings(limited)
    if any(response["depth"]["dead"] for response in signals):
        spans_tenants = len(signals) > 1 or any(map(is_organization, signals))
        command = "`relay dlq list --tenant '*'`" if spans_tenants else "`relay dlq list`"
        count = _count(signals, "dead")
        text = f"{count} in the dead-letter queue. See {command}."
        yield warning(DEAD_LETTERS, text, note=f"Dead letters: {count} ({command})")
    pending = f"Pending deliveries: {_count(signals, 'pending')}"
    block_causes = {cause for response in signals for cause in response["closed_lanes"]}
    if block_causes:
        causes = ", ".join(sorted(block_causes))
        text = f"{pending}. Some are blocked ({causes}). See `relay top`."
        yield warning(CHECK, text, note=f"{pending}, some blocked ({causes})")
    elif not limited:
        yield ok(CHECK, pending)


def _count(signals: Sequence[SignalsShown], status: Literal["pending", "dead"]) -> str:
    """Return the tenants' total number of deliveries with this status, with a "+" if the server stopped counting."""
    depths = [response["depth"] for response in signals]
    total = sum(depth[status] for depth in depths)
    is_capped = any(depth[status] >= depth["counted_up_to"] for depth in depths)
    return f"{total}+" if is_capped else str(total)


async def diagnose_backlog(database: Database, windows: RetentionPeriods) -> Findings:
    """Report expired data that has not been deleted, and background jobs that keep failing."""
    try:
        overdue = await Retention(database).overdue(windows)
        jobs = await failing_jobs(database, MAX_LISTED)
    except StoreUnavailable as error:
        return (failure("standing", one_line(error)),)
    findings = []
    if overdue.attempts or overdue.events:
        findings.append(_retention_finding(overdue))
    if overdue.payloads:
        behind = f"Payload expiry is {overdue.payloads * 24:.1f} hours behind."  # `payloads` is in days.
        findings.append(warning("payloads", f"{behind} Check that a dispatcher is running and is not blocked."))
    findings += [warning(f"{job.kind} in {job.tenant}", f"{job.last_error} Relay keeps trying.") for job in jobs]
    return tuple(findings)


def _retention_finding(overdue: RetentionBacklog) -> Finding:
    counts = ((overdue.attempts, "of attempts"), (overdue.events, "of events"))
    days = ", ".join(f"{count} {label}" for count, label in counts if count)
    return warning(
        "retention",
        (
            f"Retention is more than a day behind. Days of data awaiting deletion: {days}. Check that a "
            "dispatcher is running and that no long transaction is using the tables. "
            "PostgreSQL's `pg_stat_activity` lists open transactions."
        ),
    )
