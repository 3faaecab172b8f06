"""10 events per second for one endpoint, where the background loops are a large part of the cost."""

from dataclasses import replace

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic

CASES = {"separate": {"single_process": False}, "single": {"single_process": True}}
RATE = 10


async def measure(relay: Deployment, *, single_process: bool) -> Figures:
    relay.version = replace(relay.version, single_process=single_process)
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    # The background loops open their connections and plan their statements during the first seconds.
    await traffic.settle(await traffic.load().open_loop(evenly(RATE, relay.seconds(10))))
    return await traffic.steady(RATE, relay.seconds(20))
