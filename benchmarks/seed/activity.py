"""Give an organization the past deliveries, dead letters and statistics that the console shows.

A third of the deliveries go to its own endpoints, a third to one busy customer, and a third to all customers in turn,
so that pages are measured on both dense and sparse rows.
"""

import json
from collections.abc import Iterator
from itertools import cycle, islice
from uuid import UUID

from asyncpg import Connection

from benchmarks.deployment import Deployment
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import ORGANIZATION, add_customers, customer_id

BUSY_CUSTOMER = customer_id(1)
EVENT_TYPE = "invoice.paid"
DAYS = 20
ONE_DEAD_IN, ONE_FAILING_IN = 100, 20

_PAYLOAD = json.dumps({"type": EVENT_TYPE, "data": {"note": "x" * 450}}).encode()

_DEAD = """
with died as (
    update deliveries d set status = 'dead', acked_at = null, dead_at = d.due_at, dead_reason = 'exhausted',
                            last_error = 'http_5xx', success_at = null
    where d.status = 'delivered' and d.journal_day < current_date and abs(hashtext(d.id::text)) % $1::integer = 0
    returning d.id, d.receipt_id, d.due_at
), failed as (
    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, status_code,
                                   snippet, wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url)
    select id, due_at, id, 1, 0, 'retryable', 500, 'failed', 1, 2, 3, 4, 5, 'https://example.com/hooks' from died
)
update receipts r set acked = 0, outcome = null, closed_at = null from died where r.id = died.receipt_id
"""
_FAILING = """
update endpoint_state s set failing_since = now() - random() * interval '1 day', failed_attempts = 1
from endpoints e where e.id = s.endpoint_id and e.tenant <> $1 and abs(hashtext(e.tenant)) % $2::integer = 0
"""
# The totals and the endpoints of the first 100 tenants get every row that they can have. The rest get two.
_ROLLUPS = """
with intervals as (
    select i.seconds, n,
           date_bin(make_interval(secs => i.seconds), now() - make_interval(secs => n * i.seconds), 'epoch') as at
    from (values (60, 1, 59), (3600, 1, 23), (86400, 1, 29)) as i (seconds, first, last),
         generate_series(i.first, i.last) n
), owners as (
    select e.tenant, e.id, e.tenant = $1 or e.tenant <= $2 as is_busy from endpoints e
    union all
    select $1, '00000000-0000-0000-0000-000000000000', true
), counted as (
    select o.tenant, o.id, i.at, i.seconds, ceil(i.seconds * (0.5 + random()) / 20)::bigint as unit,
           8 + (random() * 3)::integer as fastest
    from (select * from owners where is_busy) o, intervals i
    where i.seconds > 60 or o.id = '00000000-0000-0000-0000-000000000000'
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
# Two dispatcher workers each flush their counts every ten seconds. One attempt in 50 failed.
_RECENT_ATTEMPTS = """
with counted as (
    select now() - n / (5 * $2::integer) * interval '5 seconds' as at, ($1::uuid[])[n + 1] as endpoint,
           8 + (random() * 12)::integer as bucket, n % 50 = 0 as failed, count(*) as attempts
    from generate_series(0, cardinality($1::uuid[]) - 1) n group by 1, 2, 3, 4
)
insert into recent_attempts (at, shard, endpoints, buckets, failed, acked, attempts)
select c.at, get_byte(uuid_send(c.endpoint), 15), array_agg(c.endpoint), array_agg(c.bucket), array_agg(c.failed),
       array_agg(not c.failed), array_agg(c.attempts)
from counted c group by 1, 2 order by 1, 2
"""
# Pages have the most counts to unpack just before a merge is due.
_MERGED = "update attempt_shards set merged_before = now() - interval '5 minutes'"


async def fill(relay: Deployment, receivers: Receivers) -> None:
    """Create 100,000 customers, a million deliveries, a month of rollups, and an hour at 200 attempts per second."""
    await add_customers(relay, relay.count(100_000), receivers.url(), name="billing")
    await relay.call("PUT", f"/v1/event-types/{EVENT_TYPE}", {"description": "An invoice was paid."})
    sql, recipients, rate = relay.sql, await _recipients(relay), relay.count(200)
    for day in map(history.days_ago, range(DAYS, 0, -1)):
        await history.create_partition(sql, "delivery_attempts", day)
        endpoints = list(islice(recipients, relay.count(1_000_000 // DAYS)))
        await history.events(sql, day, len(endpoints), payload=_PAYLOAD, endpoints=endpoints, with_attempts=True)
    await sql.execute(_DEAD, ONE_DEAD_IN)
    await sql.execute(_FAILING, ORGANIZATION, ONE_FAILING_IN)
    await add_rollups(sql)
    await sql.execute(_MERGED)
    await sql.execute(_RECENT_ATTEMPTS, list(islice(recipients, rate * 3600)), rate)
    await sql.execute("vacuum (analyze) recent_attempts, attempt_shards, endpoint_state")
    await history.finish(relay.monitor)


async def add_rollups(sql: Connection) -> None:
    """Store a month of the statistics behind the charts."""
    await sql.execute(_ROLLUPS, ORGANIZATION, customer_id(100))
    await sql.execute("vacuum (analyze) attempt_stats")


async def _recipients(relay: Deployment) -> Iterator[UUID]:
    """Return an endless sequence of endpoints: one of the organization's, the busy customer's, and any customer's."""
    rows = await relay.sql.fetch("select id, tenant from endpoints where removed_at is null order by id")
    shares = [
        cycle([each["id"] for each in rows if each["tenant"] == ORGANIZATION]),
        cycle([each["id"] for each in rows if each["tenant"] == BUSY_CUSTOMER]),
        cycle([each["id"] for each in rows if each["tenant"] != ORGANIZATION]),
    ]
    return map(next, cycle(shares))
