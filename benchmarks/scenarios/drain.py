"""A backlog of 24,000 events that were posted while no dispatcher ran."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic


async def measure(relay: Deployment) -> Figures:
    await relay.start(dispatchers=0)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    return await Traffic(relay, receivers).backlog(relay.count(24_000))
