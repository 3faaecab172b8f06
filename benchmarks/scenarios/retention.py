"""Ingest while retention drops a million attempts in 30 partitions, and prunes 50,000 events."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.traffic import LIGHT_RATE, Traffic

DAYS = 30
CASES = {"kept": {"retain_days": 3_650}, "expired": {"retain_days": 30}}

_STORED = "select (select count(*) from delivery_attempts), (select count(*) from receipts where journal_day = $1)"


async def measure(relay: Deployment, *, retain_days: int) -> Figures:
    relay.env.settings |= {f"RELAY_RETAIN_{kind}_DAYS": str(retain_days) for kind in ("ATTEMPTS", "DELIVERED", "DEAD")}
    await relay.start(dispatchers=0)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    for day in map(history.days_ago, range(32, 32 + DAYS)):
        await history.attempts(relay.sql, day, relay.count(1_000_000 // DAYS))
    await history.events(relay.sql, day, relay.count(50_000))
    await history.finish(relay.monitor)
    relay.start_dispatcher()  # It applies retention as soon as it has started.
    await relay.wait_until_ready()
    figures = await Traffic(relay, receivers).steady(LIGHT_RATE, relay.seconds(30))
    attempts, receipts = await relay.monitor.fetchrow(_STORED, day)
    return figures | {"attempts left": attempts, "old receipts left": receipts}
