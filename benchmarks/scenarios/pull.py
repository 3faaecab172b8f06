"""A backlog that one dispatcher worker pushes, or that four consumers pull in batches of 500."""

import asyncio
import time
from base64 import b64decode

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.traffic import PAYLOAD_BYTES, Traffic

CONSUMERS, BATCH = 4, 500
CASES = {"push": {}, "pull": {"pull": True}}


async def measure(relay: Deployment, *, pull: bool = False) -> Figures:
    await relay.start(dispatchers=0)
    receivers, events = Receivers(relay), relay.count(20_000)
    traffic = Traffic(relay, receivers)
    if not pull:
        await relay.add_endpoint(receivers.url())
        return await traffic.backlog(events, workers=1)
    endpoint = (await relay.call("POST", "/v1/endpoints", {"transport": "pull"}))["id"]
    await traffic.load().closed_loop(events=events)
    meter = await Meter.start(relay)
    acked = sum(await asyncio.gather(*(_consume(relay, f"/v1/endpoints/{endpoint}") for _ in range(CONSUMERS))))
    if acked != events:
        raise RuntimeError(f"{acked:,} of {events:,} deliveries were acknowledged")
    return {"deliveries per second": acked / (time.monotonic() - meter.started_at)} | await meter.per(acked, "delivery")


async def _consume(relay: Deployment, path: str) -> int:
    """Decode and acknowledge deliveries until none is left, and return their number."""
    count = 0
    while items := (await relay.call("POST", f"{path}/receive", {"max": BATCH}))["data"]:
        leases = [each["lease"] for each in items if len(b64decode(each["payload_base64"])) == PAYLOAD_BYTES]
        count += (await relay.call("POST", f"{path}/ack", {"leases": leases}))["applied"]
    return count
