"""The tools that list problems, endpoints and sources. Assistants see their names, parameters and docstrings."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Literal

from relay.api_client import PAGE_SIZE
from relay.domain.notices.notice import Kind
from relay.extras.mcp.disclosure import QUOTE_LENGTH
from relay.extras.mcp.reader import Json, Reader
from relay.extras.mcp.responses import (
    MAX_ROWS,
    Cursor,
    Limit,
    commands,
    completeness,
    continuation,
    meaning,
    names,
    omitted_rows,
    pick,
)

_DETECTION_MARGIN = timedelta(minutes=1)


def list_problems(reader: Reader) -> Json:
    """List one tenant's open problems, unhealthy endpoints and dead letters, with commands that the user can run."""
    reader.enter()
    signals = reader.get("signals")
    health = reader.get("endpoint-health", limit=PAGE_SIZE)
    groups = reader.get("dead-letters/groups", limit=MAX_ROWS)
    unhealthy = [endpoint for endpoint in health["data"] if _is_unhealthy(endpoint, signals)]
    waiting = [each for each in health["data"] if each["pending"] and each not in unhealthy]
    waiting.sort(key=lambda each: -each["pending"])
    problems, backlogs = signals.get("problems", []), signals.get("limited_backlogs", [])
    is_organization = signals.get("customers") or signals.get("customers_unmeasured")
    own = {
        "customer": reader.tenant,
        "dispatchers": signals["processes"]["dispatchers"],
        "late_seconds": signals["late_seconds"],
        "customers": pick(signals.get("customers") or {}, "active", "failing", "verdict"),
        "unhealthy_endpoints": [_unhealthy(reader, each) for each in unhealthy[:MAX_ROWS]],
        "healthy_endpoints_with_backlog": [_status(reader, each) for each in waiting[:MAX_ROWS]] or None,
        "dead_letters": [_dead_letters(reader, each) for each in groups["data"]],
    }
    return {
        "problems": [_problem(reader, each) for each in problems[:MAX_ROWS]],
        "limited_backlogs": [_backlog(reader, each) for each in backlogs[:MAX_ROWS]] or None,
        **own,
        **completeness(
            omitted_rows(len(problems), "problems"),
            omitted_rows(len(backlogs), "backlogs"),
            omitted_rows(len(unhealthy), "unhealthy endpoints"),
            omitted_rows(len(waiting), "endpoints with a backlog"),
            "The server did not report every problem." if signals.get("problems_incomplete", True) else None,
            f"Only {PAGE_SIZE} endpoints were checked. Use list_endpoints." if health["next_cursor"] else None,
            "There are more groups of dead letters." if groups["next_cursor"] else None,
            "For a customer's own problems, pass customer. search_events with state=failed covers all of them."
            if is_organization
            else None,
        ),
    }


def _is_unhealthy(endpoint: Json, signals: Json) -> bool:
    """Return whether an endpoint is stopped or listed as failing. Without a complete list, its health decides."""
    if endpoint["state"] != "active":
        return True
    if signals.get("problems_incomplete", True):
        return bool(endpoint.get("health") == "failing")
    failing = [problem["subject_id"] for problem in signals["problems"] if problem["kind"] == Kind.ENDPOINT_FAILING]
    return endpoint["id"] in failing


def _problem(reader: Reader, problem: Json) -> Json:
    return {
        **_advised(reader, problem),
        **pick(problem, "kind", "since", "subject_id"),
        "untrusted": {name: reader.show.text(problem[name], QUOTE_LENGTH) for name in ("title", "advice")},
    }


def _backlog(reader: Reader, backlog: Json) -> Json:
    return _advised(reader, backlog) | pick(backlog, "endpoint_id", "limit", "value", "backlog", "drain_seconds")


def _advised(reader: Reader, row: Json) -> Json:
    reader.enter(row["tenant"])
    command = reader.show.command(row["command"])
    return {"customer": row["tenant"], "commands": command and [command]}


def _dead_letters(reader: Reader, group: Json) -> Json:
    action = ("dlq", "list") if group["removed"] else ("events", "resend", "--state", "dead")
    endpoint = ("--endpoint", group["consumer"]) if group["consumer"] else ()
    return {
        **pick(group, "reason", "newest_at"),
        "count_at_least" if group["more"] else "count": group["count"],
        "untrusted": names(reader, group, endpoint="consumer"),
        "commands": commands(reader, [(*action, *endpoint, "--reason", group["reason"])]),
    }


def _unhealthy(reader: Reader, endpoint: Json) -> Json:
    status = _status(reader, endpoint)
    if reader.show.payloads and status["last_error"]:
        health = reader.get(f"endpoints/{endpoint['id']}/health")
        status["untrusted"]["error"] = reader.show.content(health.get("last_error_detail"))
    return status


def _status(reader: Reader, endpoint: Json) -> Json:
    # A disabled endpoint may need a recovery instead, which `explain_event` suggests.
    repairs: list[tuple[str, ...]] = []
    if endpoint["state"] == "paused":
        repairs.append(("endpoints", "resume", endpoint["id"]))
    elif endpoint["state"] == "active" and (since := endpoint.get("failing_since")):
        start = datetime.fromisoformat(since) - _DETECTION_MARGIN
        repairs.append(("recover", "--endpoint", endpoint["id"], "--since", start.isoformat(timespec="seconds")))
    return {
        **pick(endpoint, "id", "state", "health", "failing_since", "last_error", "pending", "next_attempt_at"),
        "error_meaning": meaning(endpoint.get("last_error")),
        "untrusted": names(reader, endpoint, "name"),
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
    page = reader.list_everywhere("endpoints", state=state, limit=limit, cursor=cursor)
    return {"endpoints": [_endpoint(reader, each) for each in page["data"]], **continuation(page)}


def _endpoint(reader: Reader, endpoint: Json) -> Json:
    reader.enter(endpoint.get("tenant"))
    show = reader.show
    show.learn_url(endpoint["url"])
    status = _status(reader, endpoint)
    status["untrusted"] |= {
        "url": show.url(endpoint["url"]),
        "source": show.text(endpoint.get("source")),
        "event_types": show.text(", ".join(endpoint["event_types"]), QUOTE_LENGTH),
        "channels": show.text(", ".join(endpoint.get("channels", [])) or None),
        "filter": show.filter(endpoint.get("filter")),
        "state_reason": show.content(endpoint.get("state_reason")),
    }
    return {
        **status,
        **pick(endpoint, "transport", "ordering"),
        "customer": reader.tenant,
        "blocked_by": endpoint.get("closed_by"),
        "has_filter": bool(endpoint.get("filter")),
        "has_transformation": bool(endpoint.get("transformation")),
    }


def list_sources(reader: Reader, *, limit: Limit = MAX_ROWS, cursor: Cursor = "") -> Json:
    """List the applications and vendors that send events to one tenant, with their latest event and rejection."""
    reader.enter()
    page = reader.get("sources", limit=limit, cursor=cursor)
    return {"sources": [_source(reader, each) for each in page["data"]], **continuation(page)}


def _source(reader: Reader, source: Json) -> Json:
    reader.show.learn_source(source)
    return {
        **pick(source, "id", "provider"),
        "customer": source["tenant"],
        "last_event": pick(source.get("last_event") or {}, "at", "receipt_id"),
        "last_rejection": pick(source.get("last_rejection") or {}, "at", "cause"),
        "untrusted": names(reader, source, "name"),
    }
