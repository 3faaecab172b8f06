"""Idling, and 200 events per second, beside 200,000 deliveries that are scheduled for tomorrow.

Every case has the same endpoints, so only the scheduled deliveries differ. They are for one endpoint, spread over
10,000, or parked behind 1,000 ordering keys. The endpoints are in one tenant, because the cost of monitoring 10,000
customers would hide the difference.
"""

import asyncio
import time
from datetime import UTC, datetime, timedelta

from benchmarks.deployment import TIMEOUT_SECONDS, Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import ORGANIZATION, copy_endpoint, move_endpoints
from benchmarks.traffic import LIGHT_RATE, WARM_UP_SECONDS, Traffic

SCHEDULED, ENDPOINTS, KEYS, BATCH = 200_000, 10_000, 1_000, 1_000
CASES = {"none": {}, "one": {"endpoints": 1}, "spread": {"endpoints": ENDPOINTS}, "ordered": {"keys": KEYS}}

START_SECONDS = 6.0
"""The background loops open their connections and plan their statements during this time."""

_SUBSCRIBE = """
with numbered as (select id, row_number() over (order by id) - 1 as number from endpoints)
update endpoints e set event_types = array['reminder.n' || n.number] from numbered n where n.id = e.id
"""
# Indexing an event for search is a cost of accepting it. This empty block keeps that work out of the measurement.
_SKIP_INDEXING = """
insert into search_blocks (first_id, end_id, due_at) values (first_id_at('epoch'), first_id_at(now()), null)
"""
_SCHEDULED = "select count(*) from deliveries where status = 'pending' and scheduled_for > now()"


async def seed(relay: Deployment, *, endpoints: int = 0, keys: int = 0) -> None:
    url = Receivers(relay).url()
    await relay.start(dispatchers=0)
    await relay.add_endpoint(url, event_types=["unused"])
    await copy_endpoint(relay, [ORGANIZATION], relay.count(ENDPOINTS))
    await relay.sql.execute(_SUBSCRIBE)
    await relay.sql.execute("update versions set rules = rules + 1")
    await relay.add_endpoint(url, name="ordered", event_types=["reminder.ordered"], ordering="key")
    await relay.add_endpoint(url, name="live", event_types=["order.*"])

    common = {"payload": {}, "deliver_at": (datetime.now(UTC) + timedelta(days=1)).isoformat()}
    numbers = range(relay.count(SCHEDULED) if endpoints or keys else 0)
    for start in numbers[::BATCH]:
        routes = [
            {"type": "reminder.ordered", "ordering_key": f"key-{number % keys}"}
            if keys
            else {"type": f"reminder.n{number * relay.count(endpoints) // len(numbers)}"}
            for number in numbers[start : start + BATCH]
        ]
        await relay.call("POST", "/v1/events/batch", [common | each for each in routes])
    await relay.sql.execute(_SKIP_INDEXING)
    if keys:
        await _release_first_of_each_key(relay)
    await history.finish(relay.monitor)


async def _release_first_of_each_key(relay: Deployment) -> None:
    relay.start_dispatcher()
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while await relay.monitor.fetchval("select exists (select from order_marks)"):
        if time.monotonic() > deadline:
            raise RuntimeError("the sequencer did not release the first delivery of each key")
        await asyncio.sleep(WARM_UP_SECONDS)


async def measure(relay: Deployment, *, endpoints: int = 0, keys: int = 0) -> Figures:
    await relay.migrate(relay.version)
    expected = relay.count(SCHEDULED) if endpoints or keys else 0
    if (found := await relay.monitor.fetchval(_SCHEDULED)) != expected:
        raise RuntimeError(f"{found:,} deliveries are scheduled instead of {expected:,}")
    receivers = Receivers(relay)
    await move_endpoints(relay, receivers.url())
    await relay.start()
    await asyncio.sleep(relay.seconds(START_SECONDS))
    meter = await Meter.start(relay)
    await asyncio.sleep(relay.seconds(10))
    idle = await meter.per_second()
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    return idle | await traffic.steady(LIGHT_RATE, relay.seconds(4))
