"""Full load for one endpoint: 64 connections in a closed loop."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic


async def measure(relay: Deployment) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    return await Traffic(relay, receivers).full(relay.seconds(6))
