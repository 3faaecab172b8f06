"""Ingest while a long read keeps the dispatcher from dropping expired partitions.

An append that queued behind the request for a table lock would wait for half a second.
"""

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
    for table in ("journal", "delivery_attempts"):
        await history.create_partition(relay.sql, table, history.days_ago(100))
    if blocked:
        await relay.hold_transaction("select (select count(*) from journal), (select count(*) from delivery_attempts)")
    relay.start_dispatcher()  # It runs maintenance as soon as it has started.
    traffic = Traffic(relay, receivers)
    events = await traffic.load().open_loop(evenly(LIGHT_RATE, relay.seconds(10)))
    await traffic.settle(events)
    return ingest_latencies(events, (50, 99, 100))
