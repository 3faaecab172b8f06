"""Latency by events per second."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic

CASES = {str(rate): {"rate": rate} for rate in (100, 500, 1_000, 2_000)}


async def measure(relay: Deployment, *, rate: int) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    return await traffic.steady(rate, relay.seconds(6))
