"""The endpoint list and detail pages. Their cost does not depend on the size of an endpoint's backlog."""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

from relay.console.charts import RANGE, load_charts
from relay.console.lists import FROM, ListRequest, PageLinks, filter_errors
from relay.console.pages.endpoints.view import (
    PATH,
    blocked_reason,
    configuration_rows,
    dead_letters_url,
    delivery_row,
    describe_breaker,
    endpoint_row,
    endpoint_status,
    endpoint_url,
    failure_cause,
    failure_row,
    format_milliseconds,
    format_rate,
    primary_action,
    redacted_url,
)
from relay.console.requests import PageVisit, page_endpoint
from relay.domain import ids
from relay.services.endpoints.health import EndpointHealthShown, get_endpoint_health, list_endpoint_health
from relay.services.endpoints.service import (
    DeliveryQuery,
    EndpointListQuery,
    get_endpoint,
    list_deliveries,
    list_endpoints,
)
from relay.services.endpoints.transformations import may_transform
from relay.services.recoveries.service import get_manual_disabling
from relay.services.signals.service import find_limited_backlog
from relay.transports.registry import DRIVERS
from relay.ui.rendering import format_capped
from relay.ui.snippets import endpoint_snippets
from relay.web.problems import ProblemError

FILTERS = ("search", "state")
STATES = ("active", "paused", "disabled")
PAGE_SIZE = 25


async def show_endpoints(visit: PageVisit) -> Response:
    listing = ListRequest.read(PATH, visit.request.query_params, FILTERS)
    errors: dict[str, str] = {}
    rows, links = [], PageLinks()
    try:
        params = listing.params(EndpointListQuery, limit=PAGE_SIZE)
        result = await list_endpoints(visit.client, params)
        health = {each.id: each for each in (await list_endpoint_health(visit.client, params)).data}
    except ProblemError as rejection:
        errors = filter_errors(rejection, FILTERS)
    else:
        rows = [endpoint_row(each, health.get(each.id)) for each in result.data]
        links = listing.links(result.next_cursor)
    return visit.page(
        "endpoints/list.html",
        status=400 if errors else 200,
        title="Endpoints",
        listing=listing,
        states=[("", "any state"), *((each, each) for each in STATES)],
        errors=errors,
        rows=rows,
        links=links,
    )


async def show_endpoint(visit: PageVisit) -> Response:
    endpoint_id = visit.path_id(ids.ENDPOINT)
    endpoint = (await get_endpoint(visit.client, endpoint_id)).value
    health = await get_endpoint_health(visit.client, endpoint_id)
    listing = ListRequest.read(endpoint_url(endpoint.id), visit.request.query_params, ("status",))
    errors: dict[str, str] = {}
    deliveries, links = [], PageLinks()
    try:
        result = await list_deliveries(visit.client, endpoint_id, listing.params(DeliveryQuery, limit=PAGE_SIZE))
    except ProblemError as rejection:
        errors = filter_errors(rejection, ("status",))
    else:
        deliveries = [delivery_row(each) for each in result.data]
        links = listing.links(result.next_cursor)
    return visit.page(
        "endpoints/detail.html",
        status=400 if errors else 200,
        title=endpoint.name,
        endpoint=endpoint,
        url=endpoint_url(endpoint.id),
        driver=DRIVERS[endpoint.transport],
        may_transform=await may_transform(visit.client, endpoint_id),
        address=redacted_url(endpoint),
        state=endpoint_status(endpoint),
        why=blocked_reason(endpoint),
        backlog=await find_limited_backlog(visit.client, endpoint.id),
        cause=failure_cause(endpoint),
        is_recoverable=endpoint.state == "disabled"
        and not (await get_manual_disabling(visit.client, endpoint_id)).is_current,
        primary=primary_action(endpoint, health),
        facts=configuration_rows(endpoint),
        snippets=endpoint_snippets(endpoint),
        dead_href=dead_letters_url(endpoint.name),
        **_health_view(health),
        charts=await load_charts(visit, endpoint_id),
        listing=listing,
        errors=errors,
        deliveries=deliveries,
        links=links,
    )


def _health_view(health: EndpointHealthShown) -> dict[str, object]:
    rates = health.rates
    return {
        "health": health,
        "pending": format_capped(health.pending),
        "in_flight": format_capped(health.in_flight),
        "dead": format_capped(health.dead),
        "success": format_rate(rates.success_rate),
        "p50": format_milliseconds(rates.p50_ms),
        "p95": format_milliseconds(rates.p95_ms),
        "breaker_summary": describe_breaker(health.breaker),
        "failures": [failure_row(each) for each in health.failures],
    }


routes = [
    Route(PATH, page_endpoint(show_endpoints, *FILTERS, FROM), methods=["GET"]),
    Route(f"{PATH}/{{id}}", page_endpoint(show_endpoint, "status", RANGE, FROM), methods=["GET"]),
]
