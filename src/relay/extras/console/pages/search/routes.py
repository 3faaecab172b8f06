"""Search for any id, uid or name, in all customers. A single match opens its page."""

from dataclasses import dataclass

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.domain import ids
from relay.domain.auth.references import ALL_TENANTS
from relay.extras.console.links import tenant_url
from relay.extras.console.requests import PageVisit, page_endpoint
from relay.services.fields import FilterText
from relay.services.owners import generated_id
from relay.services.parsing import parse_filter
from relay.services.receipts.service import ReceiptQuery, list_receipts
from relay.services.request_model import RequestModel
from relay.services.search import MAX_MATCHES, Matches, label_tenants, search
from relay.store.receipts.lookup import Located
from relay.web.errors import ProblemError

PATH = "/console/search"


class SearchQuery(RequestModel):
    """The text in the search box."""

    q: FilterText


@dataclass(frozen=True, slots=True)
class Result:
    """A row in the list of matches."""

    kind: str
    name: str
    id: str
    tenant: str
    url: str


async def show_search(visit: PageVisit) -> Response:
    text = (visit.query("q") or "").strip()
    found = Matches()
    if text:
        query = parse_filter(SearchQuery, {"q": text})
        found = await search(visit.own_client, query.q)
    tenants = {*found.tenants, *(resource.tenant for resource in found.resources)}
    labels = await label_tenants(visit.own_client, tenants)
    results = [_customer_result(tenant, labels[tenant].name) for tenant in found.tenants]
    results += map(_resource_result, found.resources)
    if len(results) == 1 and not await _is_in_other_events(visit, text, results[0]):
        return visit.with_cookie(RedirectResponse(results[0].url, 303))
    return visit.page(
        "search/results.html",
        title="Search",
        organization=visit.own_client.caller.tenant,
        text=text,
        results=results,
        labels=labels,
        max_matches=MAX_MATCHES,
    )


async def _is_in_other_events(visit: PageVisit, text: str, result: Result) -> bool:
    """Return whether recent events contain the text too. An ID that Relay generated means only its own resource."""
    if text == result.id or generated_id(text):
        return False
    try:
        query = parse_filter(ReceiptQuery, {"search": text, "tenant": ALL_TENANTS, "limit": 2, "deliveries": 0})
    except ProblemError:  # The text is too short or too long for a search of events.
        return False
    return any(event.receipt_id != result.id for event in (await list_receipts(visit.own_client, query)).data)


def _customer_result(tenant: str, name: str) -> Result:
    return Result("Customer", name, id=tenant, tenant=tenant, url=tenant_url("/console/endpoints", tenant))


def _resource_result(found: Located) -> Result:
    kind, prefix = ("Event", ids.RECEIPT) if found.kind == "receipt" else ("Endpoint", ids.ENDPOINT)
    shown_id = ids.write(prefix, found.id)
    url = tenant_url(f"/console/{found.kind}s/{shown_id}", found.tenant)
    return Result(kind, found.name, shown_id, found.tenant, url)


routes = [Route(PATH, page_endpoint(show_search, "q"), methods=["GET"])]
