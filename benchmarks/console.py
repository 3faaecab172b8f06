"""Measure the console against its two performance budgets: `make bench-console`.

Page latency is measured over HTTP on an active Relay with a million past deliveries. The cost of ten live pages, open
in a real browser, is the gateway's CPU time with them minus its CPU time without them. Finally, the event pages are
measured again with events that go to hundreds of endpoints.
"""

from __future__ import annotations

import argparse
import asyncio
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import islice
from pathlib import Path

import httpx
from playwright.async_api import Browser, Page, Request

from relay.console.sessions import COOKIE
from relay.store.db.database import Database
from relay.tools.loadtest.measurement.cpu import tree_seconds
from tests.console.browser.conftest import sign_in
from tests.console.browser.pages import patterns, urls
from tests.support import history
from tests.support.browser import find_browser, monitored, running_browser
from tests.support.installation import NO_CA_CONTEXT
from tests.support.showcase import Showcase, standalone_showcase

MAX_PAGE_MS = 100.0
MAX_LIVE_CORE_SHARE = 0.02
"""The fraction of one core that the live pages may use."""

DAYS = 20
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
    "/console/events?consumer=mailer",
    "/console/dead-letters?consumer=mailer",
    "/console/dead-letters/redrive?consumer=mailer",
    "/console/dead-letters/redrive?type=invoice.paid",
    "/console/dead-letters/redrive?type=unused.event.type",
)
"""Pages whose cost depends on the filter, which matches many, few or none of a million rows."""

_DEAD = """
with died as (
    update deliveries d set status = 'dead', acked_at = null, dead_at = d.due_at, dead_reason = 'exhausted',
                            last_error = 'http_5xx'
    where d.status = 'delivered' and d.journal_day < current_date and abs(hashtext(d.id::text)) % $1::integer = 0
    returning d.receipt_id
)
update receipts r set acked = 0, outcome = null, closed_at = null from died where r.id = died.receipt_id
"""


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
        return f"{self.url[:64]:64} {ordered[len(ordered) // 2]:8.1f} {self.p95:8.1f} {ordered[-1]:8.1f}{verdict}"


async def fill(scene: Showcase, deliveries: int, *, one_dead_in: int) -> None:
    """Create past deliveries, some of them dead letters."""
    assert scene.installation.dsn is not None
    database = await Database.connect(scene.installation.dsn, name="relay budget", size=1, timeout=300.0)
    try:
        today = datetime.now(UTC).date()
        for days in range(1, DAYS + 1):
            await history.events(database, today - timedelta(days=days), deliveries // DAYS)
            await history.attempts(database, today - timedelta(days=days), deliveries // DAYS)
        async with database.connection() as connection:
            await connection.execute(_DEAD, one_dead_in, timeout=history.TIMEOUT_SECONDS)
            await history.analyze(connection)
    finally:
        await database.close()


def fan_out(scene: Showcase) -> list[str]:
    """Send events to many paused endpoints, since pending deliveries cost the most. Return the pages that show them."""
    for number in range(WIDE_ENDPOINTS):
        endpoint = scene.endpoint(f"wide-{number}", scene.unused_url, event_types=["news.published"])
        scene.call("POST", f"/v1/endpoints/{endpoint}/pause")
    receipts = [scene.send("news.published") for _ in range(WIDE_EVENTS)]
    lists = [f"/console/{page}{query}" for page in ("events", "tail") for query in ("", "?consumer=wide-7")]
    return ["/console/", "/console/endpoints", *lists, RECEIPT.format(id=receipts[-1])]


def known_urls(scene: Showcase) -> Iterator[str]:
    """Yield one URL per route, every receipt's URL, and the filtered lists."""
    known = patterns()
    for pattern in known:
        if pattern != "/console/sign-in":
            yield from urls(pattern, scene) if pattern == RECEIPT else islice(urls(pattern, scene), 1)
    yield from (url for url in LISTS if url.partition("?")[0] in known)


async def session_cookie(scene: Showcase, browser: Browser) -> str:
    """Sign in and return the session cookie."""
    async with monitored(browser, scene.gateway.url) as watch:
        page = await watch.context.new_page()
        await sign_in(page, scene.admin)
        await page.wait_for_url("**/console/?*")
        (cookie,) = await watch.context.cookies()
        return str(cookie.get("value"))


async def time_pages(scene: Showcase, cookie: str, pages: Iterable[str]) -> list[PageTiming]:
    """Time each page over one keep-alive connection."""
    report(f"{'ms per page, 20 times each':64} {'p50':>8} {'p95':>8} {'max':>8}")
    timings = []
    async with httpx.AsyncClient(
        base_url=scene.gateway.url, verify=NO_CA_CONTEXT, trust_env=False, timeout=REQUEST_TIMEOUT_SECONDS
    ) as client:
        client.cookies.set(COOKIE, cookie)
        for url in pages:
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


async def run(scene: Showcase, deliveries: int, seconds: float) -> bool:
    """Run the measurements and return whether both budgets are met."""
    started = time.monotonic()
    await fill(scene, deliveries, one_dead_in=100)
    report(
        f"created {deliveries:,} deliveries over {DAYS} days, 1% dead-lettered, in {time.monotonic() - started:.0f} s\n"
    )
    with tempfile.TemporaryDirectory(prefix="relay-browser-") as home:
        async with running_browser(find_browser(Path(home)), Path(home)) as browser:
            cookie = await session_cookie(scene, browser)
            timed = await time_pages(scene, cookie, known_urls(scene))
            within_budget = await measure_live(scene, browser, seconds)
    report(f"\n{WIDE_EVENTS} more events, each to {WIDE_ENDPOINTS} endpoints")
    timed += await time_pages(scene, cookie, await asyncio.to_thread(fan_out, scene))
    return within_budget and all(each.p95 < MAX_PAGE_MS for each in timed)


def main() -> int:
    """Run the benchmark. Return 1 if a budget is exceeded."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.console")
    parser.add_argument("--deliveries", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=float, default=30.0)
    options = parser.parse_args()
    with standalone_showcase(LONG_RETENTION) as scene:
        return 0 if asyncio.run(run(scene, options.deliveries, options.seconds)) else 1


if __name__ == "__main__":
    sys.exit(main())
