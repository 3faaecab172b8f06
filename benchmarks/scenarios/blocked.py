"""Ingest while a long read keeps the dispatcher from dropping expired partitions.

An append that queued behind the request for a table lock would wait for half a second.
"""

import asyncio
import itertools

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.traffic import LIGHT_RATE, Traffic, ingest_latencies

CASES = {"plain": {}, "blocked": {"blocked": True}}


async def measure(relay: Deployment, *, blocked: bool = False) -> Figures:
    await relay.start(dispatchers=0)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    day = history.days_ago(100)
    for table in ("journal", "delivery_attempts"):
        await history.create_partition(relay.sql, table, day)
    if blocked:
        await relay.hold_transaction("select (select count(*) from journal), (select count(*) from delivery_attempts)")
    relay.start_dispatcher()  # It runs maintenance as soon as it has started.
    traffic = Traffic(relay, receivers)
    ready = asyncio.create_task(relay.wait_until_ready())
    starting = itertools.takewhile(lambda _: not ready.done(), itertools.count(0, 1 / LIGHT_RATE))
    events = await traffic.load().open_loop(starting)
    await ready
    events += await traffic.load().open_loop(evenly(LIGHT_RATE, relay.seconds(10)))
    await traffic.settle(events)
    left = await relay.monitor.fetchval("select count(*) from pg_tables where tablename like $1", f"%_{day:%Y%m%d}")
    return ingest_latencies(events, (50, 99, 100)) | {"expired partitions left": left}
