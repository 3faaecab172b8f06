"""200 events per second, while 100 customers are created per second."""

import asyncio
import itertools

from benchmarks.deployment import Deployment
from benchmarks.load import Load, evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed.customers import add_customers
from benchmarks.traffic import LIGHT_RATE, Traffic

CASES = {"quiet": {"rate": 0}, "creating": {"rate": 100}}


async def measure(relay: Deployment, *, rate: int) -> Figures:
    await relay.start()
    receivers, seconds = Receivers(relay), relay.seconds(6)
    await add_customers(relay, relay.count(100_000), receivers.url())
    # An operator's key would create top-level tenants.
    relay.key = (await relay.call("POST", "/v1/keys", {"name": "organization", "scopes": ["admin"]}))["secret"]
    await relay.call("POST", "/v1/tenants", {"name": "First", "uid": "first"})
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    requests = (relay.request("/v1/tenants", b'{"name":"New","uid":"new-%d"}' % n, {}) for n in itertools.count())
    creating = Load(relay.url, requests.__next__, status="201").open_loop(evenly(rate, seconds))
    figures, _ = await asyncio.gather(traffic.steady(LIGHT_RATE, seconds), creating)
    return figures
