"""The disk space of a delivered and indexed event: a small one, one with an idempotency key, and 10 KB of JSON."""

import uuid

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.search_index import wait_for_new_events
from benchmarks.traffic import PAYLOAD_BYTES, Traffic

CASES = {"small": {}, "key": {"has_key": True}, "10-kb": {"payload_bytes": 10_000}}


async def measure(relay: Deployment, *, has_key: bool = False, payload_bytes: int = PAYLOAD_BYTES) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())

    def headers(_: int) -> dict[str, str]:
        return {"Idempotency-Key": str(uuid.uuid4())} if has_key else {}

    traffic = Traffic(relay, receivers, payload_bytes=payload_bytes, headers=headers)
    await traffic.warm_up()
    meter = await Meter.start(relay)
    events = await traffic.load().closed_loop(events=relay.count(30_000))
    await traffic.settle(events)
    await wait_for_new_events(relay)
    costs = await meter.per(len(events), "event")
    return {name: costs[name] for name in ("disk bytes per event", "WAL bytes per event")}
