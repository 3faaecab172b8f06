"""The endpoint list and detail pages. Their cost does not depend on the size of an endpoint's backlog."""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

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
from relay.domain import ids
from relay.services.endpoints.health import EndpointHealthShown, get_endpoint_health, list_endpoint_health
from relay.services.endpoints.service import DeliveryQuery, EndpointQuery, get_endpoint, list_deliveries, list_endpoints
from relay.web.problems import Refused

STATES = ("active", "paused", "disabled")
PAGE = 25

_OF_DELIVERIES = 25


async def show_endpoints(visit: Visit) -> Response:
    listing = Asked.read(PATH, visit.request.query_params, ("state",))
    errors: dict[str, str] = {}
    rows, links = [], Ways()
    try:
        params = listing.params(EndpointQuery, limit=PAGE)
        answer = await list_endpoints(visit.client, params)
        health = {each.id: each for each in (await list_endpoint_health(visit.client, params)).data}
    except Refused as refused:
        errors = wrong_fields(refused, ("state",))
    else:
        rows = [row_of(each, health.get(each.id)) for each in answer.data]
        links = listing.links(answer.next_cursor)
    return visit.page(
        "endpoints/list.html",
        status=400 if errors else 200,
        title="Endpoints",
        listing=listing,
        states=[("", "any state"), *((each, each) for each in STATES)],
        errors=errors,
        rows=rows,
        links=links,
        rendered_at=visit.deps.ambient.now().isoformat(),
    )


async def show_endpoint(visit: Visit) -> Response:
    endpoint_id = visit.path_id(ids.ENDPOINT)
    endpoint = (await get_endpoint(visit.client, endpoint_id)).value
    health = await get_endpoint_health(visit.client, endpoint_id)
    listing = Asked.read(endpoint_url(endpoint.id), visit.request.query_params, ("status",))
    errors: dict[str, str] = {}
    deliveries, links = [], Ways()
    try:
        answer = await list_deliveries(visit.client, endpoint_id, listing.params(DeliveryQuery, limit=_OF_DELIVERIES))
    except Refused as refused:
        errors = wrong_fields(refused, ("status",))
    else:
        deliveries = [delivery_of(each) for each in answer.data]
        links = listing.links(answer.next_cursor)
    return visit.page(
        "endpoints/detail.html",
        status=400 if errors else 200,
        title=endpoint.name,
        endpoint=endpoint,
        url=endpoint_url(endpoint.id),
        state=state_of(endpoint),
        why=why_of(endpoint),
        facts=facts_of(endpoint),
        snippets=snippets(endpoint.signature),
        dead_href=dead_letters_url(endpoint.name),
        **_health_view(health),
        listing=listing,
        errors=errors,
        deliveries=deliveries,
        links=links,
    )


def _health_view(health: EndpointHealthShown) -> dict[str, object]:
    rates = health.rates
    return {
        "health": health,
        "pending": counted(health.pending),
        "in_flight": counted(health.in_flight),
        "dead": counted(health.dead),
        "success": rate_words(rates.success_rate),
        "p50": milliseconds(rates.p50_ms),
        "p95": milliseconds(rates.p95_ms),
        "chart": chart_of(rates.slots),
        "breaker_summary": breaker_words(health.breaker),
        "bucket_width": bucket_width(health.bucket),
        "failures": [failure_of(each) for each in health.failures],
    }


routes = [
    Route(PATH, visited(show_endpoints, "state", FROM), methods=["GET"]),
    Route(f"{PATH}/{{id}}", visited(show_endpoint, "status", FROM), methods=["GET"]),
]
