"""List the endpoints and dead letters of all customers. Each row has a button that switches to its tenant."""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, ListRequest
from relay.console.requests import PageVisit, page_endpoint
from relay.domain.auth.tenants import ALL_TENANTS
from relay.services.dead_letters.models import DeadLetterQuery
from relay.services.dead_letters.service import list_dead_letters
from relay.services.endpoints.service import EndpointListQuery, list_endpoints

ENDPOINTS = "/console/customers/endpoints"
DEAD_LETTERS = "/console/customers/dead-letters"

PAGE_SIZE = 50


async def show_endpoints(visit: PageVisit) -> Response:
    listing = ListRequest.read(ENDPOINTS, visit.request.query_params, ("state",))
    result = await list_endpoints(
        visit.own_client, listing.params(EndpointListQuery, limit=PAGE_SIZE, tenant=ALL_TENANTS)
    )
    links = listing.links(result.next_cursor)
    return visit.page("customers/endpoints.html", title="Endpoints of all customers", rows=result.data, links=links)


async def show_dead_letters(visit: PageVisit) -> Response:
    listing = ListRequest.read(DEAD_LETTERS, visit.request.query_params, ())
    result = await list_dead_letters(
        visit.own_client, listing.params(DeadLetterQuery, limit=PAGE_SIZE, tenant=ALL_TENANTS)
    )
    links = listing.links(result.next_cursor)
    return visit.page(
        "customers/dead_letters.html", title="Dead letters of all customers", rows=result.data, links=links
    )


routes = [
    Route(ENDPOINTS, page_endpoint(show_endpoints, "state", FROM), methods=["GET"]),
    Route(DEAD_LETTERS, page_endpoint(show_dead_letters, FROM), methods=["GET"]),
]
