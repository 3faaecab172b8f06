"""The cost of wake-ups and empty claims at 200 events per second, by dispatcher workers."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import LIGHT_RATE, Traffic

CASES = {str(workers): {"workers": workers} for workers in (1, 8)}


async def measure(relay: Deployment, *, workers: int) -> Figures:
    await relay.start(dispatchers=workers)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    return await traffic.steady(LIGHT_RATE, relay.seconds(10))
