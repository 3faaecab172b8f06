"""Two broadcasts and then full load, for 1,000 customers with HTTPS receivers that take 100 ms.

Relay has the default workers, one of each kind. Each receiver has its own hostname and port, or they all share one.
Events are 2 KB. Concurrency is adaptive, as for a Svix endpoint.

Each phase starts without connections. A broadcast posts one event for each customer, and the second can resume the
first's TLS sessions. At full load, customers follow Zipf's law. The number of events is fixed, because a longer run
spreads each customer's first handshake over more.

`svix-sdk` publishes as Svix's SDKs do, through the Svix-compatible API with an idempotency key. `backlogs` repeatedly
lets 2,000 events wait for paused endpoints. Both skip the broadcasts.
"""

import asyncio
import random
import time
import uuid

from benchmarks.deployment import Deployment
from benchmarks.https_hosts import HttpsHosts
from benchmarks.load import Load
from benchmarks.meter import Figures, Meter, memory_figures, memory_mib
from benchmarks.payloads import EVENT_TYPE, order_event
from benchmarks.receivers import Receivers
from benchmarks.scenarios import customers
from benchmarks.seed.customers import as_customer
from benchmarks.traffic import SETTLE_SECONDS, Traffic, arrival_times

CASES = {
    "many-hosts": {},
    "http1": {"http_version": "1.1"},
    "shared-host": {"shared": True},
    "svix-sdk": {"http_version": "1.1", "workload": "messages"},
    "backlogs": {"http_version": "1.1", "workload": "backlogs"},
    "backlogs-http2": {"workload": "backlogs"},
}
PAYLOAD_BYTES = 2_048
BACKLOGS = 6

_FAILED_ATTEMPTS = "select count(*) from delivery_attempts where error_class is not null or status_code >= 300"


async def measure(
    relay: Deployment, *, http_version: str = "auto", shared: bool = False, workload: str = "events"
) -> Figures:
    count = relay.count(1_000)
    receivers = Receivers(relay)
    http_major = 2 if http_version == "auto" else 1
    hosts = HttpsHosts(relay, receivers.url(delay=0.1), count=1 if shared else count, http_major=http_major)
    urls = hosts.urls * count if shared else hosts.urls
    await customers.start(relay, urls, dispatchers=1, adaptive_concurrency=True, http_version=http_version)
    run = {"events": _events, "messages": _messages, "backlogs": _backlogs}[workload]
    return await run(relay, receivers, hosts, count)


def _zipf(count: int, events: int) -> list[int]:
    return [customer for _, customer in customers.schedule(count, 1, mixed=True, rate=events)]


def _connection_figures(relay: Deployment, hosts: HttpsHosts, *, handshakes_before: int, events: int) -> Figures:
    return {
        "TLS handshakes per event": (hosts.handshakes() - handshakes_before) / events,
        "open connections": hosts.open_connections(),
        "dispatcher's memory, MiB": memory_mib(relay, "dispatcher"),
    }


async def _messages(relay: Deployment, receivers: Receivers, hosts: HttpsHosts, count: int) -> Figures:
    warm_up, measured = relay.count(1_000), relay.count(15_000)
    rng, order = random.Random(0), iter(_zipf(count, warm_up + measured))

    def request() -> bytes:
        body = b'{"eventType":"%b","payload":%b}' % (EVENT_TYPE.encode(), order_event(rng, PAYLOAD_BYTES))
        path = f"/api/v1/app/customer-{next(order)}/msg?with_content=false"
        return relay.request(path, body, {"Idempotency-Key": f"auto_{uuid.uuid4()}"})

    await Load(relay.url, request).closed_loop(events=warm_up)
    await receivers.wait_for(warm_up)
    handshakes, meter = hosts.handshakes(), await Meter.start(relay)
    await Load(relay.url, request).closed_loop(events=measured)
    await receivers.wait_for(warm_up + measured)
    await asyncio.sleep(SETTLE_SECONDS)
    return {
        **await meter.per(measured, "event"),
        **_connection_figures(relay, hosts, handshakes_before=handshakes, events=measured),
        "events delivered per second": measured / (max(receivers.arrivals().values()) - meter.started_at),
    }


async def _backlogs(relay: Deployment, receivers: Receivers, hosts: HttpsHosts, count: int) -> Figures:
    size = relay.count(2_000)
    order = [*range(1, count + 1), *_zipf(count, size * (1 + BACKLOGS))]
    traffic = Traffic(relay, receivers, payload_bytes=PAYLOAD_BYTES, headers=lambda number: as_customer(order[number]))

    async def drain_backlog() -> None:
        await relay.sql.execute("update endpoints set status = 'paused'")
        events = await traffic.load().closed_loop(events=size)
        await relay.sql.execute("update endpoints set status = 'active'; notify relay_wakeups")
        await traffic.settle(events)

    await traffic.settle(await traffic.load().closed_loop(events=count))
    await drain_backlog()
    handshakes, meter = hosts.handshakes(), await Meter.start(relay)
    for _ in range(BACKLOGS):
        await drain_backlog()
    costs = await meter.per(size * BACKLOGS, "event")
    return costs | _connection_figures(relay, hosts, handshakes_before=handshakes, events=size * BACKLOGS)


async def _events(relay: Deployment, receivers: Receivers, hosts: HttpsHosts, count: int) -> Figures:
    warm_up, measured = relay.count(1_000), relay.count(15_000)
    everyone = list(range(1, count + 1))
    order = everyone * 2 + _zipf(count, warm_up + measured)
    traffic = Traffic(relay, receivers, payload_bytes=PAYLOAD_BYTES, headers=lambda number: as_customer(order[number]))

    broadcasts: Figures = {}
    for name in ("first broadcast", "second broadcast"):
        started_at = time.monotonic()
        events = await traffic.load().closed_loop(events=count)
        await traffic.settle(events)
        broadcasts[f"{name}, s"] = max(arrival_times(events, receivers.arrivals())) - started_at
        broadcasts[f"{name}, sessions resumed, %"] = 100 * hosts.resumed_handshakes() / hosts.handshakes()
        broadcasts[f"{name}, memory, MiB"] = memory_mib(relay)
        hosts.restart()
    broadcasts["failed attempts in broadcasts"] = await relay.sql.fetchval(_FAILED_ATTEMPTS)

    await traffic.settle(await traffic.load().closed_loop(events=warm_up))
    handshakes, meter = hosts.handshakes(), await Meter.start(relay)
    events = await traffic.load().closed_loop(events=measured)
    await traffic.settle(events)
    costs = await meter.per(measured, "event")
    elapsed = max(arrival_times(events, receivers.arrivals())) - meter.started_at
    return {
        **costs,
        **_connection_figures(relay, hosts, handshakes_before=handshakes, events=measured),
        "events delivered per second": measured / elapsed,
        **await memory_figures(relay),
        **broadcasts,
    }
