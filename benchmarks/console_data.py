"""Turn a showcase into a large installation for the console's benchmark, with set-based SQL.

The showcase's tenant becomes an organization. A third of the deliveries go to its own endpoints, a third to one busy
customer, and a third to all customers in turn, so that pages are measured on both dense and sparse rows.
"""

from __future__ import annotations

import asyncio
import json
import time
from dataclasses import replace
from datetime import UTC, date, datetime, timedelta
from itertools import cycle
from uuid import UUID

from benchmarks.customers import customer_id, seed_customers
from relay.domain import ids
from relay.services.parsing import parse_id
from relay.store.db.database import Database
from tests.support import history
from tests.support.partitions import create_partition
from tests.support.showcase import Showcase

ORGANIZATION = "acct_default"
BUSY_CUSTOMER = customer_id(1)
EVENT_TYPE = "invoice.paid"
DAYS = 20
ONE_DEAD_IN, ONE_FAILING_IN = 100, 20

_PAYLOAD = json.dumps({"type": EVENT_TYPE, "data": {"note": "x" * 450}}).encode()

_ATTEMPTS = """
insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, status_code, snippet,
                               wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url)
select d.id, d.due_at, d.id, 1, 0, 'success', 200, 'ok', 1, 2, 3, 4, 5, 'https://example.com/hooks'
from deliveries d where d.id between $1 and $2
"""
_DEAD = """
with died as (
    update deliveries d set status = 'dead', acked_at = null, dead_at = d.due_at, dead_reason = 'exhausted',
                            last_error = 'http_5xx'
    where d.status = 'delivered' and d.journal_day < current_date and abs(hashtext(d.id::text)) % $1::integer = 0
    returning d.receipt_id
)
update receipts r set acked = 0, outcome = null, closed_at = null from died where r.id = died.receipt_id
"""
_FAILING = """
update endpoint_state s set failing_since = now() - random() * interval '1 day', failed_attempts = 1
from endpoints e where e.id = s.endpoint_id and e.tenant <> $1 and abs(hashtext(e.tenant)) % $2::integer = 0
"""
# The totals and the endpoints of the first 100 tenants get every row that an endpoint can have. The rest get two.
_ROLLUPS = """
with intervals as (
    select i.seconds, n,
           date_bin(make_interval(secs => i.seconds), now() - make_interval(secs => n * i.seconds), 'epoch') as at
    from (values (60, 1, 119), (3600, 2, 24), (86400, 2, 30)) as i (seconds, first, last),
         generate_series(i.first, i.last) n
), owners as (
    select e.tenant, e.id, e.tenant = $1 or e.tenant <= $2 as is_busy from endpoints e
    union all
    select $1, '00000000-0000-0000-0000-000000000000', true
), counted as (
    select o.tenant, o.id, i.at, i.seconds, ceil(i.seconds * (0.5 + random()) / 20)::bigint as unit,
           8 + (random() * 3)::integer as fastest
    from (select * from owners where is_busy) o, intervals i
    union all
    select o.tenant, o.id, i.at, i.seconds, 1, 9
    from (select * from owners where not is_busy) o, (select * from intervals where n = 5 and seconds > 60) i
)
insert into attempt_stats (tenant, endpoint_id, at, seconds, attempts, failed, latencies)
select c.tenant, c.id, c.at, c.seconds, 12 * c.unit, (c.unit * random() ^ 3)::bigint,
       array_fill(null::bigint, array[c.fastest]) || array_fill(c.unit, array[12])
           || array_fill(null::bigint, array[36 - c.fastest])
from counted c
on conflict do nothing
"""


async def fill(scene: Showcase, *, deliveries: int, customers: int) -> None:
    """Create the customers, past deliveries with their attempts and dead letters, and a month of rollups."""
    started = time.monotonic()

    def report(step: str) -> None:
        print(f"{time.monotonic() - started:4.0f} s  {step}", flush=True)

    replace(scene, admin=scene.operator).call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"kind": "organization"})
    scene.call("PUT", f"/v1/event-types/{EVENT_TYPE}", {"description": "An invoice was paid."})
    template = parse_id(ids.ENDPOINT, scene.endpoint("billing", scene.unused_url, event_types=["invoice.*"]))
    assert scene.installation.dsn is not None
    database = await Database.connect(
        scene.installation.dsn, name="relay benchmark", size=2, timeout=history.TIMEOUT_SECONDS
    )
    try:
        await seed_customers(database, ORGANIZATION, customers, template=template)
        report(f"{customers:,} customers")
        await _add_history(database, deliveries)
        report(f"{deliveries:,} deliveries over {DAYS} days")
        async with database.connection() as connection:
            await connection.execute(_DEAD, ONE_DEAD_IN)
            await connection.execute(_FAILING, ORGANIZATION, ONE_FAILING_IN)
            await connection.execute(_ROLLUPS, ORGANIZATION, customer_id(100))
            report(f"1 in {ONE_DEAD_IN} deliveries dead, 1 in {ONE_FAILING_IN} customers failing, rollups")
            await history.analyze(connection)
            await connection.execute("vacuum (analyze) attempt_stats, endpoint_state")
        report("analyzed")
    finally:
        await database.close()


async def _add_history(database: Database, deliveries: int) -> None:
    async with database.connection() as connection:
        rows = await connection.fetch("select id, tenant from endpoints where removed_at is null order by id")
    shares = [
        cycle([each["id"] for each in rows if each["tenant"] == ORGANIZATION]),
        cycle([each["id"] for each in rows if each["tenant"] == BUSY_CUSTOMER]),
        cycle([each["id"] for each in rows if each["tenant"] != ORGANIZATION]),
    ]
    today = datetime.now(UTC).date()
    days = [today - timedelta(days=ago) for ago in range(DAYS, 0, -1)]
    for day in days:
        await create_partition(database, "delivery_attempts", day)
        await create_partition(database, "journal", day)
    # A day's attempts are added on the second connection, while the first adds the next day's events.
    async with asyncio.TaskGroup() as group:
        for day in days:
            endpoints = [next(shares[number % 3]) for number in range(deliveries // DAYS)]
            await history.events(database, day, len(endpoints), payload=_PAYLOAD, endpoints=endpoints)
            group.create_task(_add_attempts(database, day))


async def _add_attempts(database: Database, day: date) -> None:
    first, last = (
        UUID(int=((each - ids.EPOCH.date()).days * 86_400_000) << 80) for each in (day, day + timedelta(days=1))
    )
    async with database.connection() as connection:
        await connection.execute(_ATTEMPTS, first, last)
