"""An ordered backlog over 1,000 keys, and an unordered one beside a million parked deliveries."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.traffic import Traffic

KEYS = 1_000
CASES = {"unordered": {}, "ordered": {"ordering": "key"}, "parked": {"parked": 1_000_000}}

# No key is marked, so these deliveries are never released and need no events.
_PARK = """
insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, order_key, order_no)
select r.id, r.id, e.id, e.tenant, current_date, parked_at(), n % $2, n
from endpoints e, generate_series(1, $1::integer) n, lateral (select lpad(to_hex(n), 32, '0')::uuid as id) r
where e.name = 'parked'
"""


async def measure(relay: Deployment, *, parked: int = 0, **options: object) -> Figures:
    await relay.start(dispatchers=0)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url(), **options)
    if parked:
        await relay.add_endpoint(receivers.url(), name="parked", ordering="key", event_types=["unused"])
        await relay.sql.execute(_PARK, relay.count(parked), KEYS)
        await history.finish(relay.monitor)
    traffic = Traffic(relay, receivers, headers=lambda number: {"Relay-Ordering-Key": f"key-{number % KEYS}"})
    return await traffic.backlog(relay.count(20_000), workers=1)
