"""The endpoints: how each does at a glance, and one in detail.

Owns the two pages. What can be done about an endpoint is `endpoint_actions`' and `endpoint_forms`'. Invariant: both
show what the API answers, and cost the same however much an endpoint is owed.
"""

from __future__ import annotations

from urllib.parse import quote

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.pages.endpoints.charts import bucket_width, chart_of
from relay.console.pages.endpoints.snippets import snippets
from relay.console.pages.endpoints.view import (
    PATH,
    breaker_words,
    counted,
    dead_letters_url,
    delivery_of,
    endpoint_url,
    facts_of,
    failure_of,
    milliseconds,
    rate_words,
    row_of,
    state_of,
    why_of,
)
from relay.console.requests import Visit, visited

STATES = ("active", "paused", "disabled")
PAGE = 25

_OF_DELIVERIES = 25


def api_path(endpoint_id: str, action: str = "") -> str:
    """An endpoint at the API."""
    return f"/v1/endpoints/{quote(endpoint_id, safe='')}" + (f"/{action}" if action else "")


async def show_endpoints(visit: Visit) -> Response:
    """The list."""
    asked = Asked.read(PATH, visit.request.query_params, ("state",))
    wrong: dict[str, str] = {}
    rows, ways = [], Ways()
    query = {**asked.query, "limit": str(PAGE)}
    try:
        answer = await visit.api.get("/v1/endpoints", query)
        health = {each["id"]: each for each in (await visit.api.get("/v1/endpoint-health", query))["data"]}
    except ApiRefused as refused:
        wrong = wrong_fields(refused, ("state",))
    else:
        rows = [row_of(each, health.get(each["id"])) for each in answer["data"]]
        ways = asked.ways(answer["next_cursor"])
    return visit.page(
        "endpoints.html",
        status=400 if wrong else 200,
        title="Endpoints",
        asked=asked,
        states=[("", "any state"), *((each, each) for each in STATES)],
        wrong=wrong,
        rows=rows,
        ways=ways,
        made_at=visit.deps.ambient.now().isoformat(),
    )


async def show_endpoint(visit: Visit) -> Response:
    """One endpoint."""
    endpoint_id = visit.request.path_params["id"]
    endpoint = await visit.api.get(api_path(endpoint_id))
    health = await visit.api.get(api_path(endpoint_id, "health"))
    asked = Asked.read(endpoint_url(endpoint_id), visit.request.query_params, ("status",))
    wrong: dict[str, str] = {}
    deliveries, ways = [], Ways()
    try:
        answer = await visit.api.get(api_path(endpoint_id, "deliveries"), {**asked.query, "limit": str(_OF_DELIVERIES)})
    except ApiRefused as refused:
        wrong = wrong_fields(refused, ("status",))
    else:
        deliveries = [delivery_of(each) for each in answer["data"]]
        ways = asked.ways(answer["next_cursor"])
    return visit.page(
        "endpoint.html",
        status=400 if wrong else 200,
        title=endpoint["name"],
        endpoint=endpoint,
        url=endpoint_url(endpoint_id),
        state=state_of(endpoint),
        why=why_of(endpoint),
        facts=facts_of(endpoint),
        snippets=snippets(endpoint),
        dead_href=dead_letters_url(endpoint["name"]),
        **_health_view(health),
        asked=asked,
        wrong=wrong,
        deliveries=deliveries,
        ways=ways,
    )


def _health_view(health: Json) -> dict[str, object]:
    rates = health["rates"]
    return {
        "health": health,
        "pending": counted(health["pending"]),
        "in_flight": counted(health["in_flight"]),
        "dead": counted(health["dead"]),
        "success": rate_words(rates["success_rate"]),
        "p50": milliseconds(rates["p50_ms"]),
        "p95": milliseconds(rates["p95_ms"]),
        "chart": chart_of(rates["slots"]),
        "breaker_said": breaker_words(health["breaker"]),
        "bucket_width": bucket_width(health["bucket"]),
        "failures": [failure_of(each) for each in health["failures"]],
    }


routes = [
    Route(PATH, visited(show_endpoints, "state", FROM), methods=["GET"]),
    Route(f"{PATH}/{{id}}", visited(show_endpoint, "status", FROM), methods=["GET"]),
]
