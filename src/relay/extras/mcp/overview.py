"""The tools that list problems, endpoints and sources. Assistants see their names, parameters and docstrings.

A tool reads Relay's API through `reader`. Text that Relay did not write goes under the key `untrusted`, after
`reader.redactor` has masked its secrets. `reader.enter` selects a tenant, and loads the secrets to mask.
"""

from typing import TYPE_CHECKING, Literal

from relay.api_client import PAGE_SIZE
from relay.domain.endpoints.status import EndpointStatus, classify_endpoint
from relay.extras.mcp.reader import Reader
from relay.extras.mcp.redaction import QUOTE_LENGTH
from relay.extras.mcp.responses import (
    MAX_ROWS,
    Cursor,
    Json,
    Limit,
    commands,
    completeness,
    continuation,
    meaning,
    omitted_rows,
)

if TYPE_CHECKING:
    from relay.api_responses import (
        DeadGroupPage,
        DeadGroupShown,
        EndpointHealthListed,
        EndpointHealthPage,
        EndpointHealthShown,
        EndpointPage,
        EndpointShown,
        LimitedBacklogShown,
        OpenProblemShown,
        SignalsShown,
        SourcePage,
        SourceShown,
    )


def list_problems(reader: Reader) -> Json:
    """List the open problems of a tenant and its customers, with commands that the user can run, and dead letters."""
    reader.enter()
    signals: SignalsShown = reader.get("signals", include_customers="true")
    health: EndpointHealthPage = reader.get("endpoint-health", limit=PAGE_SIZE)
    groups: DeadGroupPage = reader.get("dead-letters/groups", limit=MAX_ROWS)
    problems, backlogs = signals.get("problems", []), signals.get("limited_backlogs", [])
    with_problems = {problem["subject_id"] for problem in problems}
    unhealthy, backlogged = [], []
    for endpoint in health["data"]:
        if endpoint["id"] in with_problems:
            unhealthy.append(endpoint)
        elif endpoint["pending"]:
            backlogged.append(endpoint)
    backlogged.sort(key=lambda endpoint: -endpoint["pending"])
    is_organization = signals.get("customers") or signals.get("customers_unmeasured")
    disabled = {endpoint["name"] for endpoint in health["data"] if endpoint["state"] == "disabled"}
    # Build this part first, because describing a problem or a backlog moves the reader to that row's tenant.
    of_this_tenant = {
        "customer": reader.tenant,
        "dispatchers": signals["processes"]["dispatchers"],
        "late_seconds": signals["late_seconds"],
        "customers": _customers(signals),
        "unhealthy_endpoints": [_status_with_error(reader, endpoint) for endpoint in unhealthy[:MAX_ROWS]],
        "other_endpoints_with_backlog": [_status(reader, endpoint) for endpoint in backlogged[:MAX_ROWS]] or None,
        "dead_letters": [_dead_letters(reader, group, disabled) for group in groups["data"]],
    }
    return {
        "problems": [_problem(reader, problem) for problem in problems[:MAX_ROWS]],
        "limited_backlogs": [_backlog(reader, backlog) for backlog in backlogs[:MAX_ROWS]] or None,
        **of_this_tenant,
        **completeness(
            omitted_rows(len(problems), "problems"),
            omitted_rows(len(backlogs), "backlogs"),
            omitted_rows(len(unhealthy), "unhealthy endpoints"),
            omitted_rows(len(backlogged), "endpoints with a backlog"),
            "The server did not report every problem." if signals.get("problems_incomplete", True) else None,
            f"Only {PAGE_SIZE} endpoints were checked. Use list_endpoints." if health["next_cursor"] else None,
            "There are more groups of dead letters." if groups["next_cursor"] else None,
            "For a customer's dead letters, pass customer. search_events with state=failed covers all of them."
            if is_organization
            else None,
        ),
    }


def _customers(signals: SignalsShown) -> Json | None:
    customers = signals.get("customers")
    if not customers:
        return None
    return {"active": customers["active"], "failing": customers["failing"], "verdict": customers["verdict"]}


def _problem(reader: Reader, problem: OpenProblemShown) -> Json:
    return {
        **_customer_and_command(reader, problem),
        "kind": problem["kind"],
        "severity": problem.get("severity"),
        "endpoint_status": problem.get("endpoint_status"),
        "since": problem["since"],
        "subject_id": problem["subject_id"],
        "untrusted": {
            "title": reader.redactor.text(problem["title"], QUOTE_LENGTH),
            "advice": reader.redactor.text(problem["advice"], QUOTE_LENGTH),
        },
    }


def _backlog(reader: Reader, backlog: LimitedBacklogShown) -> Json:
    return {
        **_customer_and_command(reader, backlog),
        "endpoint_id": backlog["endpoint_id"],
        "limit": backlog["limit"],
        "value": backlog["value"],
        "backlog": backlog["backlog"],
        "drain_seconds": backlog["drain_seconds"],
    }


def _customer_and_command(reader: Reader, row: OpenProblemShown | LimitedBacklogShown) -> Json:
    """Move the reader to the row's tenant. Return that tenant and the row's suggested command."""
    reader.enter(row["tenant"])
    command = reader.redactor.command(row["command"])
    return {"customer": row["tenant"], "commands": [command] if command else None}


def _dead_letters(reader: Reader, group: DeadGroupShown, disabled: set[str]) -> Json:
    # The dead letters of a removed endpoint cannot be resent, so suggest listing them.
    arguments = ["dlq", "list"] if group["removed"] else ["events", "resend", "--state", "dead"]
    if group["consumer"]:
        arguments += ["--endpoint", group["consumer"]]
    arguments += ["--reason", group["reason"]]
    needs_recovery = group["reason"] == "endpoint_disabled" or group["consumer"] in disabled
    if needs_recovery and group["consumer"] and not group["removed"]:
        arguments = ["recover", "--endpoint", group["consumer"]]  # Unlike a resend, this enables the endpoint.
    count_field = "count_at_least" if group["more"] else "count"
    return {
        "reason": group["reason"],
        "newest_at": group["newest_at"],
        count_field: group["count"],
        "untrusted": {"endpoint": reader.redactor.text(group["consumer"])},
        "commands": commands(reader, [arguments]),
    }


def _status_with_error(reader: Reader, endpoint: EndpointHealthListed) -> Json:
    """Describe an unhealthy endpoint. Include its last error's text only if payloads may be shown."""
    status = _status(reader, endpoint)
    if reader.redactor.payloads and status["last_error"]:
        health: EndpointHealthShown = reader.get(f"endpoints/{endpoint['id']}/health")
        status["untrusted"]["error"] = reader.redactor.content(health.get("last_error_detail"))
    return status


def _status(reader: Reader, endpoint: EndpointHealthListed | EndpointShown) -> Json:
    """Describe an endpoint's state, with a command that resumes it if it is paused. A problem has its own command."""
    failing_since = endpoint.get("failing_since")
    status = classify_endpoint(endpoint["state"], failing_since)
    repairs = [("endpoints", "resume", endpoint["id"])] if status is EndpointStatus.PAUSED else []
    return {
        "id": endpoint["id"],
        "status": status,
        "state": endpoint["state"],
        "health": endpoint.get("health"),
        "failing_since": failing_since,
        "last_error": endpoint.get("last_error"),
        "pending": endpoint.get("pending"),
        "next_attempt_at": endpoint.get("next_attempt_at"),
        "error_meaning": meaning(endpoint.get("last_error")),
        "untrusted": {"name": reader.redactor.text(endpoint["name"])},
        "commands": commands(reader, repairs),
    }


def list_endpoints(
    reader: Reader,
    *,
    state: Literal["active", "paused", "disabled"] | None = None,
    limit: Limit = MAX_ROWS,
    cursor: Cursor = "",
) -> Json:
    """List the endpoints of one customer or all of them, with their health and subscriptions. URLs are masked."""
    page: EndpointPage = reader.list_everywhere("endpoints", state=state, limit=limit, cursor=cursor)
    return {"endpoints": [_endpoint(reader, endpoint) for endpoint in page["data"]], **continuation(page)}


def _endpoint(reader: Reader, endpoint: EndpointShown) -> Json:
    reader.enter(endpoint.get("tenant"))
    redactor = reader.redactor
    redactor.learn_url(endpoint["url"])
    status = _status(reader, endpoint)
    status["untrusted"] |= {
        "url": redactor.url(endpoint["url"]),
        "source": redactor.text(endpoint.get("source")),
        "event_types": redactor.text(", ".join(endpoint["event_types"]), QUOTE_LENGTH),
        "channels": redactor.text(", ".join(endpoint.get("channels", [])) or None),
        "filter": redactor.filter(endpoint.get("filter")),
        "state_reason": redactor.content(endpoint.get("state_reason")),
    }
    return {
        **status,
        "transport": endpoint["transport"],
        "ordering": endpoint.get("ordering"),
        "customer": reader.tenant,
        "blocked_by": endpoint.get("closed_by"),
        "has_filter": bool(endpoint.get("filter")),
        "has_transformation": bool(endpoint.get("transformation")),
    }


def list_sources(reader: Reader, *, limit: Limit = MAX_ROWS, cursor: Cursor = "") -> Json:
    """List the applications and vendors that send events to one tenant, with their latest event and rejection."""
    reader.enter()
    page: SourcePage = reader.get("sources", limit=limit, cursor=cursor)
    return {"sources": [_source(reader, source) for source in page["data"]], **continuation(page)}


def _source(reader: Reader, source: SourceShown) -> Json:
    reader.redactor.learn_source(source)
    event, rejection = source.get("last_event"), source.get("last_rejection")
    return {
        "id": source["id"],
        "provider": source.get("provider"),
        "customer": source["tenant"],
        "last_event": {"at": event["at"], "receipt_id": event["receipt_id"]} if event else None,
        "last_rejection": {"at": rejection["at"], "cause": rejection["cause"]} if rejection else None,
        "untrusted": {"name": reader.redactor.text(source["name"])},
    }
