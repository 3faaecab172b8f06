"""`relay migrate` with 200,000 stored deliveries, while the version in AGAINST takes 20 events a second.

The current version has nothing to migrate, so it serves as the baseline. Any response but 202 fails the run.
"""

import asyncio
import itertools
import time

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic, arrival_times, ingest_latencies
from benchmarks.versions import WORKING_TREE

ENDPOINTS, RATE = 4, 20


async def measure(relay: Deployment) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    for _ in range(ENDPOINTS):
        await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.settle(await traffic.load().closed_loop(events=relay.count(200_000 // ENDPOINTS)))

    upgrade = asyncio.create_task(_upgrade(relay))
    offsets = itertools.takewhile(lambda _: not upgrade.done(), itertools.count(0, 1 / RATE))
    events, seconds = await asyncio.gather(traffic.load().open_loop(offsets), upgrade)
    await traffic.settle(events)
    delays = [at - each.posted_at for each, at in zip(events, arrival_times(events, receivers.arrivals()), strict=True)]
    return {"relay migrate, s": seconds, "slowest arrival, s": max(delays)} | ingest_latencies(events, (50, 100))


async def _upgrade(relay: Deployment) -> float:
    """Migrate with some traffic before and after, and return the command's duration."""
    await asyncio.sleep(relay.seconds(2))
    started = time.monotonic()
    await relay.migrate(WORKING_TREE)
    seconds = time.monotonic() - started
    await asyncio.sleep(relay.seconds(2))
    return seconds
