"""The endpoint list and detail pages. Their cost does not depend on the size of an endpoint's backlog."""

from dataclasses import replace

from starlette.responses import Response
from starlette.routing import Route

from relay.domain import ids
from relay.domain.egress.masking import mask_endpoint_url
from relay.domain.endpoints.options import SECTIONS
from relay.domain.endpoints.status import EndpointStatus
from relay.extras.console.catalog import find_source
from relay.extras.console.charts import RANGE, load_charts
from relay.extras.console.flash_messages import FLASH_PARAMETER
from relay.extras.console.lists import FROM, RESUME, ListRequest, PageLinks, filter_errors
from relay.extras.console.pages.endpoints import settings, view
from relay.extras.console.pages.endpoints.view import PATH
from relay.extras.console.pages.events.rows import EventRow
from relay.extras.console.requests import SCOPE, PageVisit, page_endpoint
from relay.extras.ui import wording
from relay.extras.ui.left_behind import load_offers, missing_sentence
from relay.extras.ui.outcomes import flash_code
from relay.extras.ui.previews import PREVIEW_BYTES, previews
from relay.extras.ui.rendering import as_json
from relay.extras.ui.snippets import endpoint_snippets, has_vendors_secret
from relay.services.endpoints.deliveries import DeliveryQuery, list_deliveries
from relay.services.endpoints.health import get_endpoint_health, summarize_endpoints
from relay.services.endpoints.responses import EndpointPage
from relay.services.endpoints.service import EndpointListQuery, get_endpoint, list_endpoints
from relay.services.endpoints.transformations.service import may_transform
from relay.services.receipts.service import get_payload_starts
from relay.services.recoveries.service import is_disabled_by_user
from relay.services.signals.service import find_limited_backlog
from relay.store.endpoints.health import MAX_BLOCKED_KEYS
from relay.transports.registry import DRIVERS
from relay.web.errors import ProblemError

FILTERS = ("search", "state", "source")
PAGE_SIZE = 25
RECENT_EVENTS = 10

_AFTER_REPAIR = ("endpoint_repaired", "endpoint_resumed", "transformation_saved", "transformation_removed")
_TABS = (EndpointStatus.FAILING, EndpointStatus.PAUSED, EndpointStatus.DISABLED)
_STATES = {"": "All"} | {status.value: wording.ENDPOINT_STATUSES[status].label for status in _TABS}


async def show_endpoints(visit: PageVisit) -> Response:
    listing = ListRequest.read(PATH, visit.request.query_params, (*FILTERS, SCOPE))
    spans_customers = visit.spans_customers
    errors: dict[str, str] = {}
    try:
        page = await _list(visit, listing, visit.list_scope)
    except ProblemError as rejection:
        page, errors = EndpointPage(data=[], next_cursor=None), filter_errors(rejection, FILTERS)
    summaries = await summarize_endpoints(visit.client, [endpoint.id for endpoint in page.data])
    failing_first = sorted(page.data, key=lambda endpoint: wording.endpoint_status(endpoint).tone != "bad")
    return visit.page(
        "endpoints/list.html",
        status=400 if errors else 200,
        title="Endpoints",
        listing=listing,
        states=[(listing.url(state=state), label) for state, label in _STATES.items()],
        spans_customers=spans_customers,
        errors=errors,
        # An endpoint that was just deleted has no summary.
        rows=[(endpoint, summaries[endpoint.id]) for endpoint in failing_first if endpoint.id in summaries],
        links=listing.links(page.next_cursor),
        short_address=view.short_address,
        dead_letters_url=view.dead_letters_url,
    )


async def _list(visit: PageVisit, listing: ListRequest, tenant: str) -> EndpointPage:
    # "Failing" is not one of the API's states. It selects the active endpoints whose deliveries fail.
    is_failing = listing.fields["state"] == EndpointStatus.FAILING
    fields = {name: listing.fields[name] for name in FILTERS}
    if is_failing:
        fields["state"] = "active"
    params = replace(listing, fields=fields).params(EndpointListQuery, limit=PAGE_SIZE, tenant=tenant)
    return await list_endpoints(visit.client, params, failing=is_failing)


async def show_endpoint(visit: PageVisit) -> Response:
    endpoint_id = visit.path_id(ids.ENDPOINT)
    endpoint = (await get_endpoint(visit.client, endpoint_id)).value
    health = await get_endpoint_health(visit.client, endpoint_id)
    driver = DRIVERS[endpoint.transport]
    listing = ListRequest.read(view.endpoint_url(endpoint.id), visit.request.query_params, ("state", "status"))
    errors: dict[str, str] = {}
    try:
        deliveries, links = await _recent_events(visit, listing)
    except ProblemError as rejection:
        deliveries, links, errors = [], PageLinks(), filter_errors(rejection, ("state", "status"))
    source = await find_source(visit, endpoint.source)
    defaults = await settings.load_defaults(visit.client, driver, endpoint.url, source)
    is_recoverable = endpoint.state == "disabled" and not await is_disabled_by_user(visit.client, endpoint_id)
    return visit.page(
        "endpoints/detail.html",
        status=400 if errors else 200,
        title=view.endpoint_title(endpoint),
        endpoint=endpoint,
        url=view.endpoint_url(endpoint.id),
        driver=driver,
        source=source,
        is_handler=settings.is_handler(driver, source),
        verifies_vendor=view.verifies_vendor(endpoint, source),
        has_vendors_secret=has_vendors_secret(endpoint),
        may_transform=await may_transform(visit.client, endpoint_id),
        address=mask_endpoint_url(endpoint.url),
        offers=await load_offers(
            visit.client, endpoint, was_repaired=flash_code(visit.query(FLASH_PARAMETER)) in _AFTER_REPAIR
        ),
        why=view.blocked_reason(endpoint),
        backlog=await find_limited_backlog(visit.client, endpoint.id),
        is_recoverable=is_recoverable,
        primary=view.primary_action(endpoint, health),
        sections=SECTIONS,
        settings=settings.describe_settings(as_json(endpoint), defaults),
        snippets=endpoint_snippets(endpoint),
        dead_href=view.dead_letters_url(endpoint.name),
        health=health,
        missing=missing_sentence(health),
        max_blocked_keys=MAX_BLOCKED_KEYS,
        failures=view.failure_rows(health.failures),
        charts=await load_charts(visit, endpoint_id),
        listing=listing,
        errors=errors,
        deliveries=deliveries,
        links=links,
    )


async def _recent_events(visit: PageVisit, listing: ListRequest) -> tuple[list[EventRow], PageLinks]:
    """Return a page of the endpoint's deliveries, with a preview of each payload, and the links to adjacent pages."""
    params = listing.params(DeliveryQuery, limit=RECENT_EVENTS)
    page = await list_deliveries(visit.client, visit.path_id(ids.ENDPOINT), params)
    receipt_keys = {view.receipt_key(delivery) for delivery in page.data}
    payload_starts = await get_payload_starts(visit.client, receipt_keys, PREVIEW_BYTES)
    preview_by_receipt = previews(payload_starts)
    rows = [view.delivery_row(delivery, preview_by_receipt.get(view.receipt_key(delivery))) for delivery in page.data]
    return rows, listing.scan_links(page.next_cursor, len(rows), RECENT_EVENTS)


# The arguments after each handler are its allowed query parameters. `SCOPE` limits the list to the organization's own
# endpoints, `RANGE` selects the charts' period, and `FROM` and `RESUME` hold page cursors.
routes = [
    Route(PATH, page_endpoint(show_endpoints, *FILTERS, SCOPE, FROM), methods=["GET"]),
    Route(f"{PATH}/{{id}}", page_endpoint(show_endpoint, "state", "status", RANGE, FROM, RESUME), methods=["GET"]),
]
