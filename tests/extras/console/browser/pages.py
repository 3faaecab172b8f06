"""List the console's pages from its routes, so that new pages are tested automatically.

A route with a path parameter fails the tests until it has an entry in `EXAMPLES`.
"""

import re
from collections.abc import Callable, Iterator, Mapping

import httpx
from starlette.routing import Route

from relay.extras.console.app import PAGE_MODULES
from tests.support.showcase import Showcase

EXAMPLES: Mapping[str, Callable[[Showcase], list[str]]] = {
    "/console/receipts/{id}": lambda showcase: [f"/console/receipts/{each}" for each in showcase.receipts.values()],
    "/console/endpoints/{id}": lambda showcase: [
        f"/console/endpoints/{showcase.endpoints[name]}" for name in showcase.sample_endpoints
    ],
    "/console/settings/schemas/{name:path}": lambda showcase: [
        f"/console/settings/schemas/{each}" for each in showcase.schemas
    ],
    "/console/settings/tenants/{id}": lambda showcase: [
        f"/console/settings/tenants/{showcase.call('GET', '/v1/tenants')['data'][0]['id']}"
    ],
    "/console/settings/sources/new/{provider}": lambda _: ["/console/settings/sources/new/hmac"],
    "/console/settings/sources/{id}/setup": lambda showcase: _vendor_pages(showcase, "setup"),
    "/console/settings/sources/{id}/pause": lambda showcase: _vendor_pages(showcase, "pause"),
    "/console/settings/sources/{id}/resume": lambda showcase: _vendor_pages(showcase, "resume"),
    "/console/settings/sources/{id}/test": lambda showcase: _vendor_pages(showcase, "test"),
    "/console/settings/sources/{id}": lambda showcase: [
        f"/console/settings/sources/{each['id']}" for each in showcase.call("GET", "/v1/sources?limit=100")["data"]
    ],
    "/console/replays/{id}": lambda showcase: [f"/console/replays/{_dry_run(showcase)}"],
    "/console/recoveries/{id}": lambda showcase: [
        f"/console/recoveries/{showcase.call('POST', '/v1/recoveries', {'since': '2026-01-01', 'dry_run': True})['id']}"
    ],
    "/console/dead-letters/jobs/{id}": lambda showcase: [_empty_bulk_job(showcase)],
    "/console/erasures/{id}": lambda showcase: [
        f"/console/erasures/{showcase.call('POST', '/v1/erasures', {'subject': 'nobody'})['id']}"
    ],
}
"""Example paths, keyed by the route prefix that contains all of the route's parameters."""

QUERIES: Mapping[str, Callable[[Showcase], list[str]]] = {
    "/console/dead-letters": lambda _: ["", "by=endpoint"],
}
"""Query strings for the routes that need one."""


def patterns() -> list[str]:
    """Return the path pattern of every GET route, except event streams and the redirects of single sign-on."""
    found = [route for package in PAGE_MODULES for route in package.routes if isinstance(route, Route)]
    paths = {route.path for route in found if "GET" in (route.methods or ())}
    return sorted(path for path in paths if not path.endswith("/live") and "/oidc/" not in path)


def key_for(pattern: str, showcase: Showcase) -> str:
    """Return a key that may open the route. The pages across tenants are closed to a tenant's own admin."""
    return showcase.operator if pattern.startswith("/console/customers") else showcase.admin


def urls(pattern: str, showcase: Showcase) -> Iterator[str]:
    """Yield the example URLs of a route. Raise `KeyError` if its parameters have no example."""
    queries = QUERIES[pattern](showcase) if pattern in QUERIES else [""]
    for path in _paths(pattern, showcase):
        yield from (f"{path}?{query}" if query else path for query in queries)


async def ordering_and_pull_pages(showcase: Showcase) -> dict[str, str]:
    """Create a blocked ordering key and a pull endpoint in an empty tenant. Return the pages that show them."""
    ordered = showcase.endpoint("orders", showcase.unused_url.replace("/ok/nowhere", "/status/422"), ordering="key")
    pulled = showcase.call("POST", "/v1/endpoints", {"name": "laptop", "transport": "pull"})["id"]
    dead, waiting = (showcase.send(kind, relay_ordering_key="order-4711") for kind in ("order.paid", "order.shipped"))
    await showcase.until(dead, lambda each: each["orders"]["status"] == "dead", "the dead letter")
    await showcase.until(waiting, lambda each: each["orders"].get("waiting_for_event"), "a blocked delivery")
    return {
        "endpoint-blocked": f"/console/endpoints/{ordered}",
        "endpoint-pull": f"/console/endpoints/{pulled}",
        "endpoint-pull-edit": f"/console/endpoints/{pulled}/edit",
        "receipt-blocked": f"/console/receipts/{waiting}",
    }


def _vendor_pages(showcase: Showcase, page: str) -> list[str]:
    sources = showcase.call("GET", "/v1/sources?limit=100")["data"]
    return [f"/console/settings/sources/{each['id']}/{page}" for each in sources if each["provider"]]


def _dry_run(showcase: Showcase) -> str:
    endpoint = showcase.endpoints[showcase.sample_endpoints[0]]
    body = {"since": "2026-01-01T00:00:00Z", "mode": "all", "dry_run": True}
    return str(showcase.call("POST", f"/v1/endpoints/{endpoint}/replays", body)["id"])


def _empty_bulk_job(showcase: Showcase) -> str:
    """Start a re-drive that matches nothing. Only the console can start one."""
    with httpx.Client(base_url=showcase.gateway.url, trust_env=False, timeout=60) as client:

        def submit(path: str, **fields: str) -> httpx.Response:
            csrf = re.findall(r'name="csrf" value="([^"]*)"', client.get(path).text)[0]
            return client.post(path, data={"csrf": csrf, **fields})

        submit("/console/sign-in", key=showcase.admin)
        return submit("/console/dead-letters/redrive", as_of="2020-01-01T00:00:00Z").headers["location"]


def _paths(pattern: str, showcase: Showcase) -> list[str]:
    if "{" not in pattern:
        return [pattern]
    prefix = next((each for each in EXAMPLES if pattern.startswith(each) and "{" not in pattern[len(each) :]), None)
    if prefix is None:
        raise KeyError(f"No example for the parameters of {pattern}. Add one to EXAMPLES in {__name__}.")
    return [path + pattern[len(prefix) :] for path in EXAMPLES[prefix](showcase)]
