"""The first 40,000 deliveries from a queue of a million: for 10 endpoints, for 10,000, or half of it paused."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import add_customers
from benchmarks.traffic import drain

MEASURED = 40_000
CASES = {
    "small": {"pending": MEASURED},
    "deep": {},
    "wide": {"customers": 10_000},
    "paused": {"pending": 500_000, "paused": 500_000},
}


async def measure(relay: Deployment, *, pending: int = 1_000_000, customers: int = 10, paused: int = 0) -> Figures:
    await relay.start(dispatchers=0)
    receivers = Receivers(relay)
    await add_customers(relay, relay.count(customers), receivers.url())
    own, *others = await history.endpoint_ids(relay.sql)
    await relay.sql.execute("update endpoints set status = 'paused' where id = $1", own)
    await history.events(relay.sql, history.days_ago(2), relay.count(paused), endpoints=[own], pending=True)
    await history.events(relay.sql, history.days_ago(1), relay.count(pending), endpoints=others, pending=True)
    await history.finish(relay.monitor)
    return await drain(relay, receivers, relay.count(MEASURED))
