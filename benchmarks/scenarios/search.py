"""Find a three-week-old event in a month of 1,000 customers' events, and measure the cost of the search index.

The version in AGAINST stores the events. Each round migrates a copy, waits for the index, looks for the planted
events, and then runs at full load. A wrong or missing result fails the run.
"""

import time
from collections.abc import AsyncIterator, Mapping
from urllib.parse import urlencode

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.search_index import wait_for_index, wait_for_new_events
from benchmarks.seed import history, orders
from benchmarks.seed.customers import add_customers, as_customer, move_endpoints
from benchmarks.traffic import Traffic

CASES = {"100k": {"stored": 100_000}, "million": {"stored": 1_000_000}}
CUSTOMERS, NEW_EVENTS, MAX_REQUESTS = 1_000, 20_000, 10_000

LOOKUPS = {
    "order ID": ({"search": orders.ORDER_ID}, orders.ORDER),
    "email address": ({"search": orders.EMAIL}, orders.ORDER),
    "rare type": ({"type": orders.RARE_TYPE}, orders.RARE),
    "only failure": ({"state": "failed"}, orders.FAILURE),
}


async def seed(relay: Deployment, *, stored: int) -> None:
    await relay.start(dispatchers=0)
    await add_customers(relay, relay.count(CUSTOMERS), Receivers(relay).url())
    await orders.fill(relay.sql, relay.count(stored))
    await history.finish(relay.monitor)


async def measure(relay: Deployment, *, stored: int) -> Figures:
    receivers = Receivers(relay)
    await move_endpoints(relay, receivers.url())
    figures = await _upgrade(relay, relay.count(stored))
    await anext(_pages(relay, {"search": "warm-up"}))
    for name, (filters, event) in LOOKUPS.items():
        figures |= {f"{name}: {figure}": value for figure, value in (await _find(relay, filters, event)).items()}
    return figures | await _full_load(relay, receivers)


async def _upgrade(relay: Deployment, events: int) -> Figures:
    started = time.monotonic()
    await relay.migrate(relay.version)
    figures = {"relay migrate, s": time.monotonic() - started}
    await relay.start(dispatchers=0)
    meter = await Meter.start(relay)
    relay.start_dispatcher()
    await relay.wait_until_ready()
    await wait_for_index(relay)
    figures["start to indexed, s"] = time.monotonic() - meter.started_at
    costs = await meter.per(events, "event")
    await relay.monitor.execute("checkpoint")
    return figures | {
        "start to indexed: CPU per stored event, µs": costs["CPU per event, µs"],
        "disk bytes per stored event": meter.counts["disk bytes"] / events + costs["disk bytes per event"],
    }


async def _find(relay: Deployment, filters: Mapping[str, str], expected: orders.Event) -> Figures:
    """Measure the requests up to the first result. Then read the other pages, and check that it is the only one."""
    pages, requests, found = _pages(relay, filters), 0, []
    meter = await Meter.start(relay)
    async for found in pages:
        requests += 1
        if found:
            break
    seconds, first = time.monotonic() - meter.started_at, await meter.per(1, "lookup")
    meter = await Meter.start(relay)
    found += [event_id async for page in pages for event_id in page]
    rest = await meter.per(1, "lookup")
    if found != [expected.event_id]:
        raise RuntimeError(f"{urlencode(filters)} found {found[:5]} instead of {expected.event_id}")
    return {
        "requests": requests,
        "time, ms": 1000 * seconds,
        "CPU, ms": first["CPU per lookup, µs"] / 1000,
        "buffers": first["buffers per lookup"],
        "CPU to the last page, ms": (first["CPU per lookup, µs"] + rest["CPU per lookup, µs"]) / 1000,
    }


async def _pages(relay: Deployment, filters: Mapping[str, str]) -> AsyncIterator[list[str]]:
    """Yield the event IDs on each page of all customers' events. Without `since`, 0.4.0 would search only a week."""
    query = {"tenant": "*", "since": history.days_ago(orders.DAYS + 1), **filters}
    for _ in range(MAX_REQUESTS):
        page = await relay.call("GET", f"/v1/receipts?{urlencode(query)}")
        yield [each["event_id"] for each in page["data"]]
        if page["next_cursor"] is None:
            return
        query["cursor"] = page["next_cursor"]
    raise RuntimeError(f"{urlencode(filters)} has more than {MAX_REQUESTS:,} pages")


async def _full_load(relay: Deployment, receivers: Receivers) -> Figures:
    """Measure new events until they are delivered and indexed. Every version idles for the index's delay."""
    customers = relay.count(CUSTOMERS)
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(1 + number % customers))
    await traffic.settle(await traffic.load().closed_loop(events=customers))
    meter = await Meter.start(relay)
    events = await traffic.load().closed_loop(events=relay.count(NEW_EVENTS))
    await traffic.settle(events)
    await wait_for_new_events(relay)
    return {f"full load: {figure}": value for figure, value in (await meter.per(len(events), "event")).items()}
