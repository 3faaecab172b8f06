"""Measure the console and the portal against their performance budgets: `make bench-console`.

Page latency is measured over HTTP on an active Relay with a million past deliveries and 100,000 customers, as an
organization, an operator, a busy customer and that customer's portal session. Finally, the event pages are measured
again with events that go to hundreds of endpoints.

With `--live`, the benchmark instead measures ten live pages in a real browser. Their cost is the gateway's CPU time
with them minus its CPU time without them.
"""

from __future__ import annotations

import argparse
import asyncio
import re
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

import httpx
from playwright.async_api import Browser, Page, Request

from benchmarks.console_data import BUSY_CUSTOMER, EVENT_TYPE, ORGANIZATION, fill
from relay.console.sessions import COOKIE
from relay.portal.app import PAGES as PORTAL_PAGES
from relay.tools.loadtest.measurement.cpu import tree_seconds
from tests.console.browser.conftest import session_token, sign_in
from tests.console.browser.pages import patterns, urls
from tests.support.browser import find_browser, monitored, running_browser
from tests.support.installation import NO_CA_CONTEXT
from tests.support.showcase import Showcase, standalone_showcase

MAX_PAGE_MS = 100.0
MAX_LIVE_CORE_SHARE = 0.02
"""The fraction of one core that the live pages may use."""

REPETITIONS = 20
WIDE_ENDPOINTS, WIDE_EVENTS = 300, 500
RECEIPT = "/console/receipts/{id}"
LIVE_PAGES = 10
SETTLE_SECONDS = 3.0
REQUEST_TIMEOUT_SECONDS = 60.0
LONG_RETENTION = dict.fromkeys(
    ("RELAY_RETAIN_ATTEMPTS_DAYS", "RELAY_RETAIN_DELIVERED_DAYS", "RELAY_RETAIN_DEAD_DAYS"), "3650"
)

LISTS = (
    "/console/events?type=invoice.paid",
    "/console/events?type=unused.event.type",
    "/console/events?state=open",
    "/console/events?state=failed",
    "/console/events?q=nowhere",
    "/console/endpoints?search=nowhere",
    "/console/events?consumer=mailer",
    "/console/dead-letters?consumer=mailer",
    "/console/dead-letters/redrive?consumer=mailer",
    "/console/dead-letters/redrive?type=invoice.paid",
    "/console/dead-letters/redrive?type=unused.event.type",
)
"""Pages whose cost depends on the filter, which matches many, few or none of a million rows."""

CUSTOMER_LISTS = (
    "/console/customers",
    "/console/customers/failing",
    "/console/customers?search=customer-99",
    "/console/customers?search=nobody",
    "/console/customers/endpoints",
    "/console/customers/endpoints?state=disabled",
    "/console/customers/dead-letters",
    "/console/settings/tenants",
)
PORTAL_FILTERS = ("status=failed", "search=nowhere", "type=unused.event.type")
RANGES = ("?range=24h", "?range=30d")


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(frozen=True, slots=True)
class PageTiming:
    """A page's response times in milliseconds."""

    url: str
    ms: Sequence[float]

    @property
    def p95(self) -> float:
        """Return the 95th percentile, which is the second slowest of twenty."""
        return sorted(self.ms)[max(0, round(len(self.ms) * 0.95) - 1)]

    def row(self) -> str:
        """Format the table row."""
        ordered = sorted(self.ms)
        verdict = "" if self.p95 < MAX_PAGE_MS else "  over budget"
        url = re.sub("[0-9a-f-]{32,}", "…", self.url)
        return f"{url[:64]:64} {ordered[len(ordered) // 2]:8.1f} {self.p95:8.1f} {ordered[-1]:8.1f}{verdict}"


def fan_out(scene: Showcase) -> list[str]:
    """Send events to many paused endpoints, since pending deliveries cost the most. Return the pages that show them."""
    for number in range(WIDE_ENDPOINTS):
        endpoint = scene.endpoint(f"wide-{number}", scene.unused_url, event_types=["news.published"])
        scene.call("POST", f"/v1/endpoints/{endpoint}/pause")
    receipts = [scene.send("news.published") for _ in range(WIDE_EVENTS)]
    lists = [f"/console/{page}{query}" for page in ("events", "tail") for query in ("", "?consumer=wide-7")]
    return ["/console/", "/console/endpoints", *lists, RECEIPT.format(id=receipts[-1])]


def organization_urls(scene: Showcase) -> Iterator[str]:
    """Yield one URL per route, every receipt's URL, the filtered lists and the longer charts."""
    for pattern in patterns():
        if pattern != "/console/sign-in":
            yield from urls(pattern, scene) if pattern == RECEIPT else islice(urls(pattern, scene), 1)
    yield from (*LISTS, *CUSTOMER_LISTS)
    yield from (
        path + each for path in ("/console/", f"/console/endpoints/{scene.endpoints['crm']}") for each in RANGES
    )


def customer_urls(customer: Showcase) -> Iterator[str]:
    """Yield the console pages whose cost depends on a customer's own data."""
    (endpoint,) = customer.call("GET", "/v1/endpoints")["data"]
    yield from (path + each for path in ("/console/", f"/console/endpoints/{endpoint['id']}") for each in ("", *RANGES))
    yield from (f"/console/{page}" for page in ("events", "endpoints", "dead-letters", "tail"))
    yield from (url for url in LISTS if "consumer=" not in url)


def portal_urls(customer: Showcase) -> Iterator[str]:
    """Yield one URL per route of the portal, and the filtered delivery log."""
    (endpoint,) = customer.call("GET", "/v1/endpoints")["data"]
    dead = customer.call("GET", "/v1/dead-letters?limit=1")["data"][0]
    dry_run = {"since": "2020-01-01T00:00:00Z", "mode": "failed", "dry_run": True}
    examples = {
        "endpoints": endpoint["id"],
        "deliveries": dead["delivery_id"],
        "events": dead["receipt_id"],
        "replays": customer.call("POST", f"/v1/endpoints/{endpoint['id']}/replays", dry_run)["id"],
    }
    for route in PORTAL_PAGES:
        if "GET" in (route.methods or ()):
            owner = route.path.partition("/{id}")[0].rpartition("/")[2]
            yield route.path_format.format(organization=ORGANIZATION, id=examples.get(owner), type=EVENT_TYPE)
    yield from (f"/portal/{ORGANIZATION}/deliveries?{query}" for query in PORTAL_FILTERS)


async def signed_in(scene: Showcase, key: str) -> dict[str, str]:
    """Sign in to the console, and return the header that identifies the session."""
    return {"cookie": f"{COOKIE}={await session_token(scene, key)}"}


async def time_pages(scene: Showcase, title: str, headers: dict[str, str], pages: Iterable[str]) -> list[PageTiming]:
    """Time each page over one keep-alive connection."""
    listed = dict.fromkeys(pages)
    report(f"\n{f'{title}: ms per page, {REPETITIONS} times each':64} {'p50':>8} {'p95':>8} {'max':>8}")
    timings = []
    async with httpx.AsyncClient(
        base_url=scene.gateway.url,
        headers=headers,
        verify=NO_CA_CONTEXT,
        trust_env=False,
        timeout=REQUEST_TIMEOUT_SECONDS,
    ) as client:
        for url in listed:
            async with client.stream("GET", url) as response:
                is_stream = response.headers["content-type"].startswith("text/event-stream")
                assert response.status_code == 200, f"{url}: {response.status_code}"
            if not is_stream:
                timings.append(PageTiming(url, [await _time(client, url) for _ in range(REPETITIONS)]))
                report(timings[-1].row())
    return timings


async def _time(client: httpx.AsyncClient, url: str) -> float:
    started = time.perf_counter()
    response = await client.get(url)
    elapsed = time.perf_counter() - started
    assert response.status_code == 200, f"{url}: {response.status_code}"
    return elapsed * 1000


@asynccontextmanager
async def live(scene: Showcase, browser: Browser, pages: Sequence[str]) -> AsyncIterator[None]:
    """Keep each page open in its own browser profile. Raise `AssertionError` if one does not update live."""
    async with AsyncExitStack() as stack:
        for url in pages:
            watch = await stack.enter_async_context(monitored(browser, scene.gateway.url))
            page = await watch.context.new_page()
            requests = _record_requests(page)
            await sign_in(page, scene.admin)
            await page.wait_for_url("**/console/?*")
            requests.clear()
            await page.goto(url)
            await page.wait_for_timeout(SETTLE_SECONDS * 1000 / len(pages))
            assert any(each.resource_type in {"eventsource", "xhr", "fetch"} for each in requests), f"{url} is not live"
        await asyncio.sleep(SETTLE_SECONDS)
        yield


def _record_requests(page: Page) -> list[Request]:
    """Return a list that collects the page's requests from now on."""
    requests: list[Request] = []

    def record(request: Request) -> None:
        requests.append(request)

    page.on("request", record)
    return requests


async def gateway_core_share(scene: Showcase, seconds: float, *, every: float | None) -> float:
    """Return the fraction of a core that the gateway uses while an event is sent every `every` seconds."""
    root = scene.gateway.pid
    before, started = tree_seconds(root), time.monotonic()
    while (now := time.monotonic()) < started + seconds:
        if every is not None:
            await asyncio.to_thread(scene.send, "order.paid")
        await asyncio.sleep(min(every or seconds, started + seconds - now))
    return (tree_seconds(root) - before) / (time.monotonic() - started)


async def measure_live(scene: Showcase, browser: Browser, seconds: float) -> bool:
    """Return whether ten live pages stay within budget, both when idle and at one event per second."""
    live_urls = ["/console/", "/console/tail", f"/console/receipts/{scene.receipts['retried']}"]
    pages = [live_urls[number % len(live_urls)] for number in range(LIVE_PAGES)]
    within_budget = True
    report(f"\n{'share of a core, gateway':40} {'without':>8} {'with':>8} {'cost':>8}")
    for title, every in (("idle", None), ("one event per second", 1.0)):
        without = await gateway_core_share(scene, seconds, every=every)
        async with live(scene, browser, pages):
            with_pages = await gateway_core_share(scene, seconds, every=every)
        cost = with_pages - without
        verdict = "" if cost < MAX_LIVE_CORE_SHARE else "  over budget"
        report(f"{title:40} {without:8.2%} {with_pages:8.2%} {cost:8.2%}{verdict}")
        within_budget = within_budget and cost < MAX_LIVE_CORE_SHARE
    return within_budget


async def measure_pages(scene: Showcase) -> bool:
    """Return whether every page is within budget."""
    key = scene.call("POST", "/v1/keys", {"name": "busy", "scopes": ["admin"], "tenant": BUSY_CUSTOMER})["secret"]
    customer = replace(scene, admin=key)
    token = scene.call("POST", f"/v1/tenants/{BUSY_CUSTOMER}/portal-sessions", {})["token"]
    organization = await signed_in(scene, scene.admin)
    timed = await time_pages(scene, "Organization", organization, organization_urls(scene))
    timed += await time_pages(scene, "Operator", await signed_in(scene, scene.operator), CUSTOMER_LISTS)
    timed += await time_pages(scene, "Customer", await signed_in(scene, key), customer_urls(customer))
    timed += await time_pages(scene, "Portal", {"authorization": f"Bearer {token}"}, portal_urls(customer))
    wide = await asyncio.to_thread(fan_out, scene)
    timed += await time_pages(scene, f"{WIDE_ENDPOINTS} endpoints per event", organization, wide)
    missed = [each for each in timed if each.p95 >= MAX_PAGE_MS]
    report(f"\n{len(missed)} of {len(timed)} pages are over the budget of {MAX_PAGE_MS:.0f} ms")
    return not missed


async def run(scene: Showcase, options: argparse.Namespace) -> bool:
    """Run the measurements and return whether the budget is met."""
    await fill(scene, deliveries=options.deliveries, customers=options.customers)
    if not options.live:
        return await measure_pages(scene)
    with tempfile.TemporaryDirectory(prefix="relay-browser-") as home:
        async with running_browser(find_browser(Path(home)), Path(home)) as browser:
            return await measure_live(scene, browser, options.seconds)


def main() -> int:
    """Run the benchmark. Return 1 if a budget is exceeded."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.console")
    parser.add_argument("--deliveries", type=int, default=1_000_000)
    parser.add_argument("--customers", type=int, default=100_000)
    parser.add_argument("--live", action="store_true", help="measure the CPU cost of live pages instead")
    parser.add_argument("--seconds", type=float, default=30.0, help="the length of each measurement of --live")
    options = parser.parse_args()
    with standalone_showcase(LONG_RETENTION) as scene:
        return 0 if asyncio.run(run(scene, options)) else 1


if __name__ == "__main__":
    sys.exit(main())
