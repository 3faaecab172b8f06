"""A quiet customer's latency, for unordered and ordered events, while other customers use a shared resource heavily.

- `reorder`: a customer turns on ordering for a paused endpoint with 100,000 deliveries, each with its own key.
- `batches`: a customer with 20 endpoints posts batches of 1,000 events and 16 MB, one after another.
- `slow`: 200 customers' endpoints, two each, were fast and now respond after 13 s. Each gets an event every second.
- `keys`: a key is created every second, while 50,000 customers have a vendor source each.

The quiet customer posts from the moment that the noise starts until it ends.
"""

import asyncio
import itertools
import random
import time
from collections.abc import Awaitable, Callable
from functools import partial
from http import HTTPStatus

from benchmarks.deployment import DISPATCHER_WORKERS, Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures, percentiles
from benchmarks.payloads import EVENT_TYPE, order_event
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import add_customers, add_sources, as_customer, copy_endpoint, customer_id
from benchmarks.traffic import Traffic, arrival_times, ingest_latencies
from relay.domain import ids

Noise = Callable[[], Awaitable[Figures | None]]

RATE, SECONDS = 20, 15
QUIET = 1
NOISY = 6
"""The first noisy customer. It has the journal partition that `history.events` fills."""

_GIVE_KEYS = """
update journal set forwarded = jsonb_build_array(jsonb_build_array('relay-ordering-key', event_id)) where tenant = $1
"""
_IS_REORDERING = """
select exists (select from order_changes) or exists (select from order_marks where endpoint_id = $1)
"""


async def _no_noise(relay: Deployment, _: Receivers) -> Noise:
    return partial(asyncio.sleep, relay.seconds(SECONDS))


async def _reorder(relay: Deployment, _: Receivers) -> Noise:
    tenant = customer_id(NOISY)
    endpoint = await relay.sql.fetchval("update endpoints set status = 'paused' where tenant = $1 returning id", tenant)
    await history.events(relay.sql, history.days_ago(1), relay.count(100_000), endpoints=[endpoint], pending=True)
    await relay.sql.execute(_GIVE_KEYS, tenant)
    await history.finish(relay.monitor)

    async def noise() -> None:
        path = f"/v1/endpoints/{ids.write(ids.ENDPOINT, endpoint)}"
        await relay.call("PATCH", path, {"ordering": "key"}, tenant=tenant)
        while await relay.sql.fetchval(_IS_REORDERING, endpoint):  # noqa: ASYNC110 - the database sends no event
            await asyncio.sleep(0.5)

    return noise


async def _batches(relay: Deployment, _: Receivers, *, ordering: str = "none") -> Noise:
    tenant, rng = customer_id(NOISY), random.Random(0)
    url = Receivers(relay).url(tracked=False)  # In a shared receiver, the quiet requests would queue behind these.
    await relay.sql.execute("update endpoints set url = $2, ordering = $3 where tenant = $1", tenant, url, ordering)
    await copy_endpoint(relay, [tenant], 20)
    body = b"[%b]" % b",".join(
        b'{"type":"%b","ordering_key":"%d","payload":%b}' % (EVENT_TYPE.encode(), number, order_event(rng, 16_000))
        for number in range(relay.count(1_000))
    )
    headers = {"Authorization": f"Bearer {relay.key}", "Content-Type": "application/json"} | as_customer(NOISY)

    async def noise() -> Figures:
        deadline, accepted, unavailable = time.monotonic() + relay.seconds(SECONDS), 0, 0
        while time.monotonic() < deadline:
            response = await relay.http.post(f"{relay.url}/v1/events/batch?atomic=false", content=body, headers=headers)
            if response.status_code == HTTPStatus.SERVICE_UNAVAILABLE:
                unavailable += 1
            else:
                response.raise_for_status()
                accepted += 1
        return {"batches accepted": accepted, "batches that got 503": unavailable}

    return noise


async def _slow(relay: Deployment, receivers: Receivers) -> Noise:
    count = relay.count(200)
    tenants = [customer_id(NOISY + number) for number in range(count)]
    await relay.sql.execute(
        "update endpoints set url = $2, timeout_seconds = 15 where tenant = any ($1)",
        tenants,
        receivers.url(delay=13, tracked=False),
    )
    await relay.sql.execute("update endpoint_state set answered_at = now()")
    await copy_endpoint(relay, tenants, 2)
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(NOISY + number % count))

    async def noise() -> None:
        # This lasts for two rounds of requests: the endpoints are known to be slow only in the second.
        await traffic.load().open_loop(evenly(count, relay.seconds(2 * SECONDS)))

    return noise


async def _keys(relay: Deployment, _: Receivers) -> Noise:
    await add_sources(relay)

    async def noise() -> None:
        for number, _ in enumerate(evenly(1, relay.seconds(SECONDS))):
            key = {"name": f"key-{number}", "scopes": ["read"]}
            await asyncio.gather(relay.call("POST", "/v1/keys", key, tenant=customer_id(NOISY)), asyncio.sleep(1))

    return noise


CASES = {
    "alone": {},
    "reorder": {"prepare": _reorder},
    "batches": {"prepare": _batches},
    "ordered-batches": {"prepare": partial(_batches, ordering="key")},
    "slow": {"prepare": _slow},
    "slow-1-worker": {"prepare": _slow, "workers": 1},
    "keys": {"prepare": _keys, "customers": 50_000},
}


async def measure(
    relay: Deployment,
    *,
    prepare: Callable[[Deployment, Receivers], Awaitable[Noise]] = _no_noise,
    customers: int = 200,
    workers: int = DISPATCHER_WORKERS,
) -> Figures:
    await relay.start(dispatchers=workers)
    receivers = Receivers(relay)
    await add_customers(relay, NOISY + relay.count(customers), receivers.url(), max_in_flight=32)
    quiet_tenant = customer_id(QUIET)
    await relay.sql.execute("update endpoints set event_types = '{unordered}' where tenant = $1", quiet_tenant)
    await relay.add_endpoint(receivers.url(), tenant=quiet_tenant, event_types=["ordered"], ordering="key")
    noise = await prepare(relay, receivers)
    kinds = itertools.cycle(("unordered", "ordered"))
    quiet = Traffic(
        relay,
        receivers,
        headers=lambda number: (
            as_customer(QUIET) | {"Relay-Event-Type": next(kinds), "Relay-Ordering-Key": f"key-{number % 10}"}
        ),
    )
    await quiet.settle(await quiet.load().open_loop((0, 0)))

    started, task = time.monotonic(), asyncio.ensure_future(noise())
    try:
        events = await quiet.load().open_loop(
            number / RATE for number in itertools.takewhile(lambda n: n < 2 or not task.done(), itertools.count())
        )
        figures = await task or {}
    finally:
        task.cancel()
    seconds = time.monotonic() - started
    await quiet.settle(events)

    for parity, kind in enumerate(("unordered", "ordered")):
        part = [each for each in events if each.index % 2 == parity]
        times = zip(part, arrival_times(part, receivers.arrivals()), strict=True)
        figures |= percentiles(f"{kind}, post to arrival", (at - each.posted_at for each, at in times))
    return figures | ingest_latencies(events, (99,)) | {"noise, s": seconds}
