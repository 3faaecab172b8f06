"""Full load for one customer, or for 100,000 in turn.

Each customer gets a first event beforehand. An endpoint that has been quiet for over ten minutes costs one more write.
"""

import random

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import add_customers, as_customer
from benchmarks.traffic import Traffic

CASES = {"one": {"customers": 1}, "many": {"customers": 100_000}}


async def measure(relay: Deployment, *, customers: int) -> Figures:
    await relay.start()
    receivers, count = Receivers(relay), relay.count(customers)
    await add_customers(relay, count, receivers.url())
    order = random.Random(0).sample(range(1, count + 1), count)
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(order[number % count]))
    await traffic.settle(await traffic.load().closed_loop(events=relay.count(100_000)))
    await history.finish(relay.monitor)
    return await traffic.full(relay.seconds(30))  # This includes several flushes of the statistics.
