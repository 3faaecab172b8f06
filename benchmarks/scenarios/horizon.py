"""A backlog of 600,000, while an old snapshot keeps vacuum from removing dead rows."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.traffic import drain

CASES = {"plain": {}, "snapshot": {"snapshot": True}}


async def measure(relay: Deployment, *, snapshot: bool = False) -> Figures:
    await relay.start(dispatchers=0)
    receivers, pending = Receivers(relay), relay.count(600_000)
    for number in range(10):
        await relay.add_endpoint(receivers.url(), name=f"endpoint-{number}")
    await history.events(relay.sql, history.days_ago(1), pending, pending=True)
    await history.finish(relay.monitor)
    if snapshot:
        await relay.hold_transaction("select count(*) from tenants")
    return await drain(relay, receivers, pending)
