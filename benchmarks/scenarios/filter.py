"""Full load with 1 KB events, without and with a payload filter of three conditions."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic

CONDITIONS = {"amount": {"$gte": 0}, "payment": {"method": "card"}, "status": {"$in": ["paid", "refunded"]}}
CASES = {"plain": {}, "filtered": {"filter": {"data": {"data": CONDITIONS}}}}


async def measure(relay: Deployment, **options: object) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url(), **options)
    return await Traffic(relay, receivers, payload_bytes=1_000).full(relay.seconds(6))
