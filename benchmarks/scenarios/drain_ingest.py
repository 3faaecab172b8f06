"""200 events per second while a backlog of 100,000 deliveries drains."""

import asyncio
import itertools
import json
import random

from benchmarks.deployment import TIMEOUT_SECONDS, Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.payloads import order_event
from benchmarks.receivers import Receivers
from benchmarks.traffic import LIGHT_RATE, PAYLOAD_BYTES, Traffic, ingest_latencies

BATCH = 500
POLL_SECONDS = 0.1


async def measure(relay: Deployment) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    endpoint = await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    earlier = receivers.counts().arrived

    await relay.call("POST", f"/v1/endpoints/{endpoint}/pause")
    batch = [{"type": "order.created", "payload": json.loads(order_event(random.Random(0), PAYLOAD_BYTES))}] * BATCH
    batches = relay.count(100_000 // BATCH)
    for _ in range(batches):
        await relay.call("POST", "/v1/events/batch", batch)
    last = await relay.sql.fetchval("select id from deliveries order by id desc limit 1")
    await relay.call("POST", f"/v1/endpoints/{endpoint}/resume")

    # Asking the receivers for their count would block this event loop, and so add to the measured times.
    draining = asyncio.create_task(_wait_until_delivered(relay, last))
    offsets = itertools.takewhile(lambda _: not draining.done(), evenly(LIGHT_RATE, TIMEOUT_SECONDS))
    try:
        events = await traffic.load().open_loop(offsets)
    finally:
        draining.cancel()
    await receivers.wait_for(earlier + batches * BATCH + len(events))
    times = sorted(receivers.arrivals().values())[earlier:]
    return {"deliveries per second": len(times) / (times[-1] - times[0])} | ingest_latencies(events)


async def _wait_until_delivered(relay: Deployment, delivery: object) -> None:
    while True:
        await asyncio.sleep(POLL_SECONDS)
        if await relay.sql.fetchval("select status = 'delivered' from deliveries where id = $1", delivery):
            return
