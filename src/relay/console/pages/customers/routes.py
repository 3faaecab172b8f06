"""List the health, endpoints and dead letters of all customers. Each row has a button that switches to its tenant."""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, ListRequest, PageLinks, filter_errors
from relay.console.requests import PageVisit, page_endpoint
from relay.domain.auth.tenants import ALL_TENANTS
from relay.services.credentials.tenant_models import TenantQuery
from relay.services.dead_letters.models import DeadLetterQuery
from relay.services.dead_letters.service import list_dead_letters
from relay.services.endpoints.service import EndpointListQuery, list_endpoints
from relay.services.fields import PageQuery
from relay.services.signals.customers import list_customers, list_failing_customers
from relay.web.problems import ProblemError

PATH = "/console/customers"
FAILING = "/console/customers/failing"
ENDPOINTS = "/console/customers/endpoints"
DEAD_LETTERS = "/console/customers/dead-letters"

PAGE_SIZE = 50
FAILING_PREVIEW_SIZE = 10


async def show_customers(visit: PageVisit) -> Response:
    """Show a page of customers. The first page starts with the failing ones."""
    listing = ListRequest.read(PATH, visit.request.query_params, ("search",))
    failing, customers, links, error = None, None, PageLinks(), ""
    try:
        customers = await list_customers(visit.own_client, listing.params(TenantQuery, limit=PAGE_SIZE))
    except ProblemError as rejection:
        error = " ".join(filter_errors(rejection, ("search",)).values())
    else:
        links = listing.links(customers.next_cursor)
        if customers.data and not listing.given and not listing.cursors:
            failing = await list_failing_customers(visit.own_client, PageQuery(limit=FAILING_PREVIEW_SIZE))
    return visit.page(
        "customers/health.html",
        status=400 if error else 200,
        title="Customer health",
        listing=listing,
        errors={"": error},
        failing=failing,
        customers=customers,
        links=links,
    )


async def show_failing(visit: PageVisit) -> Response:
    listing = ListRequest.read(FAILING, visit.request.query_params, ())
    failing = await list_failing_customers(visit.own_client, listing.params(PageQuery, limit=PAGE_SIZE))
    return visit.page(
        "customers/health.html",
        title="Failing customers",
        listing=listing,
        errors={},
        failing=failing,
        customers=None,
        links=listing.links(failing.next_cursor),
    )


async def show_endpoints(visit: PageVisit) -> Response:
    listing = ListRequest.read(ENDPOINTS, visit.request.query_params, ("state",))
    result = await list_endpoints(
        visit.own_client, listing.params(EndpointListQuery, limit=PAGE_SIZE, tenant=ALL_TENANTS)
    )
    links = listing.links(result.next_cursor)
    return visit.page(
        "customers/endpoints.html", title="Endpoints of all customers", rows=result.data, links=links, url=listing.url()
    )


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
    Route(PATH, page_endpoint(show_customers, "search", FROM), methods=["GET"]),
    Route(FAILING, page_endpoint(show_failing, FROM), methods=["GET"]),
    Route(ENDPOINTS, page_endpoint(show_endpoints, "state", FROM), methods=["GET"]),
    Route(DEAD_LETTERS, page_endpoint(show_dead_letters, FROM), methods=["GET"]),
]
