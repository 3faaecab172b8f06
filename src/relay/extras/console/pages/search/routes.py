"""Search for any id, uid or name, in all customers. A single match opens its page."""

from __future__ import annotations

from dataclasses import dataclass

from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from relay.domain import ids
from relay.extras.console.links import tenant_url
from relay.extras.console.requests import PageVisit, page_endpoint
from relay.services.fields import FilterText
from relay.services.parsing import parse_filter
from relay.services.request_model import RequestModel
from relay.services.search import MAX_MATCHES, Matches, label_tenants, search
from relay.store.history.lookup import Located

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
    if len(results) == 1:
        return visit.with_cookie(RedirectResponse(results[0].url, 303))
    return visit.page(
        "search/results.html", title="Search", text=text, results=results, labels=labels, max_matches=MAX_MATCHES
    )


def _customer_result(tenant: str, name: str) -> Result:
    return Result("Customer", name, id=tenant, tenant=tenant, url=tenant_url("/console/endpoints", tenant))


def _resource_result(found: Located) -> Result:
    kind, prefix = ("Event", ids.RECEIPT) if found.kind == "receipt" else ("Endpoint", ids.ENDPOINT)
    shown_id = ids.write(prefix, found.id)
    url = tenant_url(f"/console/{found.kind}s/{shown_id}", found.tenant)
    return Result(kind, found.name, shown_id, found.tenant, url)


routes = [Route(PATH, page_endpoint(show_search, "q"), methods=["GET"])]
