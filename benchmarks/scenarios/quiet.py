"""Plain `relay up` with 1,000 customers and one event a second, where background checks are most of the cost.

The organization has a recipient of notices. Five customers' receivers are down, and one event in twenty is for them.
"""

import random

from benchmarks.deployment import Deployment
from benchmarks.load import Accepted, evenly
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.seed.customers import add_customers, as_customer, customer_id
from benchmarks.traffic import Traffic, latencies

CUSTOMERS, FAILING = 1_000, 5
SECONDS = 45
WARM_UP_SECONDS = 20
"""Long enough for each frequent loop to open its connection and plan its statements."""


def schedule(events: int) -> list[int]:
    """Return the customer of each event. The failing customers have the lowest numbers, and get the first events."""
    rng, failing, healthy = random.Random(0), range(1, FAILING + 1), range(FAILING + 1, CUSTOMERS + 1)
    return [*failing, *(rng.choice(failing if number % 20 == 19 else healthy) for number in range(events))]


def _healthy(events: list[Accepted], customers: list[int]) -> list[Accepted]:
    return [event for event in events if customers[event.index] > FAILING]


async def measure(relay: Deployment) -> Figures:
    receivers, notices = Receivers(relay), Receivers(relay)
    await relay.up_for_meter()
    await add_customers(relay, CUSTOMERS, receivers.url())
    failing = [customer_id(number) for number in range(1, FAILING + 1)]
    await relay.sql.execute("update endpoints set url = $1 where tenant = any ($2)", receivers.refusing_url, failing)
    await relay.call("POST", "/v1/endpoints", {"url": notices.url(), "event_types": ["relay.notice"]})

    warm_up, offsets = (list(evenly(1, relay.seconds(each))) for each in (WARM_UP_SECONDS, SECONDS))
    customers = schedule(len(warm_up) + len(offsets))
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(customers[number]))
    await traffic.load().open_loop([0] * FAILING)
    await traffic.settle(_healthy(await traffic.load().open_loop(warm_up), customers[FAILING:]))

    meter = await Meter.start(relay)
    events = await traffic.load().open_loop(offsets)
    healthy = _healthy(events, customers[FAILING + len(warm_up) :])
    await traffic.settle(healthy)
    return await meter.per(len(events), "event") | latencies(healthy, receivers.arrivals())
