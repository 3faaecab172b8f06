"""200 events per second for one endpoint."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import LIGHT_RATE, Traffic


async def measure(relay: Deployment) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    return await traffic.steady(LIGHT_RATE, relay.seconds(6))
