"""Full load on an empty database, and on one with 5 million deliveries while retention and autovacuum run.

The history covers 35 days and 1,000 customers. Its oldest days are past the default retention period.
"""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.progress import progress
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import add_customers, as_customer
from benchmarks.traffic import Traffic

CASES = {"empty": {}, "aged": {"stored": 5_000_000}}
DAYS = 35

_MAINTENANCE = """
select sum(n_tup_del) filter (where relname = 'deliveries')::bigint, sum(autovacuum_count)::bigint
from pg_stat_user_tables where relname in ('deliveries', 'receipts')
"""


async def measure(relay: Deployment, *, stored: int = 0) -> Figures:
    receivers, customers = Receivers(relay), relay.count(1_000)
    await relay.start(dispatchers=0)
    await add_customers(relay, customers, receivers.url())
    if stored:
        for day in map(history.days_ago, range(DAYS, 0, -1)):
            progress(f"storing the events of {day}")
            await history.events(relay.sql, day, relay.count(stored // DAYS), with_attempts=True)
        await history.finish(relay.monitor)
    _, vacuums_before = await relay.monitor.fetchrow(_MAINTENANCE)

    relay.start_dispatcher()
    await relay.wait_until_ready()
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(1 + number % customers))
    figures = await traffic.full(relay.seconds(30))
    pruned, vacuums = await relay.monitor.fetchrow(_MAINTENANCE)
    return figures | {"deliveries pruned": pruned, "autovacuum runs": vacuums - vacuums_before}
