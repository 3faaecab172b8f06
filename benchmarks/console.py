"""What the console costs: `make bench-console`, or `python -m benchmarks.console`.

Owns the two budgets and how they are measured. A page is asked for over HTTP as a browser does, on a Relay that has
delivered a million times and in which something goes on; ten live pages are open in a real browser, and what they cost
is the processor time of the gateway's processes, beside the same seconds without them. Then the pages that show
events are asked for again, when each event is owed to hundreds of endpoints.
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
from tests.support import past
from tests.support.browser import find_browser, running, watched
from tests.support.installation import TRUSTING_NOBODY
from tests.support.scene import Scene, scene_of_its_own

PAGE_MS = 100.0
LIVE_SHARE = 0.02
"""Of one core."""

DAYS = 20
TIMES = 20
WIDE_ENDPOINTS, WIDE_EVENTS = 300, 500
RECEIPT = "/console/receipts/{id}"
LIVE_PAGES = 10
SETTLE_SECONDS = 3.0
ANSWER_SECONDS = 60.0
KEPT = dict.fromkeys(("RELAY_RETAIN_ATTEMPTS_DAYS", "RELAY_RETAIN_DELIVERED_DAYS", "RELAY_RETAIN_DEAD_DAYS"), "3650")

LISTS = (
    "/console/events?type=invoice.paid",
    "/console/events?type=nobody.ever.sent.this",
    "/console/events?state=open",
    "/console/events?consumer=mailer",
    "/console/dead-letters?consumer=mailer",
    "/console/dead-letters/redrive?consumer=mailer",
    "/console/dead-letters/redrive?type=invoice.paid",
    "/console/dead-letters/redrive?type=nobody.ever.sent.this",
)
"""Pages whose cost depends on what is sought: much, little, and nothing among a million."""

_DEAD = """
with died as (
    update deliveries d set status = 'dead', acked_at = null, dead_at = d.due_at, dead_reason = 'exhausted',
                            last_error = 'http_5xx'
    where d.status = 'delivered' and d.journal_day < current_date and abs(hashtext(d.id::text)) % $1::integer = 0
    returning d.receipt_id
)
update receipts r set acked = 0, outcome = null, closed_at = null from died where r.id = died.receipt_id
"""


def say(line: str) -> None:
    """A line for whoever watches."""
    print(line, flush=True)  # this is what the command is for


@dataclass(frozen=True, slots=True)
class Timed:
    """A page and how long it took, each time, in milliseconds."""

    url: str
    ms: Sequence[float]

    @property
    def p95(self) -> float:
        """Of twenty, the slowest but one."""
        return sorted(self.ms)[max(0, round(len(self.ms) * 0.95) - 1)]

    def row(self) -> str:
        """One line of the table."""
        ordered = sorted(self.ms)
        verdict = "" if self.p95 < PAGE_MS else "  over budget"
        return f"{self.url[:64]:64} {ordered[len(ordered) // 2]:8.1f} {self.p95:8.1f} {ordered[-1]:8.1f}{verdict}"


async def fill(scene: Scene, deliveries: int, *, one_dead_in: int) -> None:
    """So many deliveries in the days before today, some of which are dead letters."""
    assert scene.installation.dsn is not None
    database = await Database.connect(scene.installation.dsn, name="relay budget", size=1, within=300.0)
    try:
        today = datetime.now(UTC).date()
        for days in range(1, DAYS + 1):
            await past.events(database, today - timedelta(days=days), deliveries // DAYS)
            await past.attempts(database, today - timedelta(days=days), deliveries // DAYS)
        async with database.connection() as connection:
            await connection.execute(_DEAD, one_dead_in, timeout=past.LIMIT_SECONDS)
            await past.analyze(connection)
    finally:
        await database.close()


def fan_out(scene: Scene) -> list[str]:
    """Events for many endpoints, which are paused: what stays owed costs most. Answers the pages that show them."""
    for number in range(WIDE_ENDPOINTS):
        endpoint = scene.endpoint(f"wide-{number}", scene.nowhere, event_types=["news.published"])
        scene.call("POST", f"/v1/endpoints/{endpoint}/pause")
    receipts = [scene.send("news.published") for _ in range(WIDE_EVENTS)]
    lists = [f"/console/{page}{query}" for page in ("events", "tail") for query in ("", "?consumer=wide-7")]
    return ["/console/", "/console/endpoints", *lists, RECEIPT.format(id=receipts[-1])]


def known_urls(scene: Scene) -> Iterator[str]:
    """A page of each route, each receipt there is, and the lists that seek something."""
    known = patterns()
    for pattern in known:
        if pattern != "/console/sign-in":
            yield from urls(pattern, scene) if pattern == RECEIPT else islice(urls(pattern, scene), 1)
    yield from (url for url in LISTS if url.partition("?")[0] in known)


async def session_of(scene: Scene, browser: Browser) -> str:
    """The cookie of somebody who has signed in."""
    async with watched(browser, scene.gateway.url) as watch:
        page = await watch.context.new_page()
        await sign_in(page, scene.admin)
        await page.wait_for_url("**/console/?*")
        (cookie,) = await watch.context.cookies()
        return str(cookie.get("value"))


async def time_pages(scene: Scene, cookie: str, pages: Iterable[str]) -> list[Timed]:
    """Ask for each page, over one connection that stays."""
    say(f"{'ms per page, 20 times each':64} {'p50':>8} {'p95':>8} {'max':>8}")
    found = []
    async with httpx.AsyncClient(
        base_url=scene.gateway.url, verify=TRUSTING_NOBODY, trust_env=False, timeout=ANSWER_SECONDS
    ) as client:
        client.cookies.set(COOKIE, cookie)
        for url in pages:
            async with client.stream("GET", url) as answer:
                is_stream = answer.headers["content-type"].startswith("text/event-stream")
                assert answer.status_code == 200, f"{url}: {answer.status_code}"
            if not is_stream:
                found.append(Timed(url, [await _time(client, url) for _ in range(TIMES)]))
                say(found[-1].row())
    return found


async def _time(client: httpx.AsyncClient, url: str) -> float:
    began = time.perf_counter()
    answer = await client.get(url)
    took = time.perf_counter() - began
    assert answer.status_code == 200, f"{url}: {answer.status_code}"
    return took * 1000


@asynccontextmanager
async def live(scene: Scene, browser: Browser, pages: Sequence[str]) -> AsyncIterator[None]:
    """Have these pages open, each in a browser profile of its own. Raises `AssertionError` if one is not live."""
    async with AsyncExitStack() as stack:
        for url in pages:
            watch = await stack.enter_async_context(watched(browser, scene.gateway.url))
            page = await watch.context.new_page()
            seen = _requests_of(page)
            await sign_in(page, scene.admin)
            await page.wait_for_url("**/console/?*")
            seen.clear()
            await page.goto(url)
            await page.wait_for_timeout(SETTLE_SECONDS * 1000 / len(pages))
            assert any(each.resource_type in {"eventsource", "xhr", "fetch"} for each in seen), f"{url} is not live"
        await asyncio.sleep(SETTLE_SECONDS)
        yield


def _requests_of(page: Page) -> list[Request]:
    """What the page asks for, from now on."""
    seen: list[Request] = []

    def see(request: Request) -> None:
        seen.append(request)

    page.on("request", see)
    return seen


async def spend(scene: Scene, seconds: float, *, every: float | None) -> float:
    """The share of a core that the gateway takes, with an event so often."""
    root = scene.gateway.pid
    before, began = tree_seconds(root), time.monotonic()
    while (now := time.monotonic()) < began + seconds:
        if every is not None:
            await asyncio.to_thread(scene.send, "order.paid")
        await asyncio.sleep(min(every or seconds, began + seconds - now))
    return (tree_seconds(root) - before) / (time.monotonic() - began)


async def measure_live(scene: Scene, browser: Browser, seconds: float) -> bool:
    """Whether ten live pages are cheap enough, while nothing goes on and while an event comes in each second."""
    looked_at = ["/console/", "/console/tail", f"/console/receipts/{scene.receipts['retried']}"]
    pages = [looked_at[number % len(looked_at)] for number in range(LIVE_PAGES)]
    is_cheap = True
    say(f"\n{'share of a core, gateway':40} {'without':>8} {'with':>8} {'cost':>8}")
    for title, every in (("nothing goes on", None), ("an event each second", 1.0)):
        without = await spend(scene, seconds, every=every)
        async with live(scene, browser, pages):
            beside = await spend(scene, seconds, every=every)
        cost = beside - without
        verdict = "" if cost < LIVE_SHARE else "  over budget"
        say(f"{title:40} {without:8.2%} {beside:8.2%} {cost:8.2%}{verdict}")
        is_cheap = is_cheap and cost < LIVE_SHARE
    return is_cheap


async def run(scene: Scene, deliveries: int, seconds: float) -> bool:
    """Measure; answers whether both budgets are kept."""
    began = time.monotonic()
    await fill(scene, deliveries, one_dead_in=100)
    say(f"{deliveries:,} deliveries in {DAYS} days, one in 100 a dead letter: {time.monotonic() - began:.0f} s\n")
    with tempfile.TemporaryDirectory(prefix="relay-browser-") as home:
        async with running(find_browser(Path(home)), Path(home)) as browser:
            cookie = await session_of(scene, browser)
            timed = await time_pages(scene, cookie, known_urls(scene))
            is_cheap = await measure_live(scene, browser, seconds)
    say(f"\n{WIDE_EVENTS} events more, each owed to {WIDE_ENDPOINTS} endpoints")
    timed += await time_pages(scene, cookie, await asyncio.to_thread(fan_out, scene))
    return is_cheap and all(each.p95 < PAGE_MS for each in timed)


def main() -> int:
    """Measure; exit code 1 if a budget is missed."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.console")
    parser.add_argument("--deliveries", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=float, default=30.0)
    asked = parser.parse_args()
    with scene_of_its_own(KEPT) as scene:
        return 0 if asyncio.run(run(scene, asked.deliveries, asked.seconds)) else 1


if __name__ == "__main__":
    sys.exit(main())
