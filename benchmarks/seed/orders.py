"""Fill a month with distinct orders of many customers, and plant a few events to look for.

Customer `n` gets a share of the events that is proportional to 1/n. The planted events belong to customer 1.
"""

import hashlib
import itertools
import json
import random
from collections.abc import Iterator, Sequence
from datetime import UTC, date, datetime, time, timedelta
from typing import NamedTuple

from asyncpg import Connection, Record

from benchmarks.payloads import EVENT_TYPE, order_event
from benchmarks.seed import history
from benchmarks.traffic import PAYLOAD_BYTES
from relay.domain import ids

DAYS, PLANTED_DAYS_AGO = 30, 21
ORDER_ID, EMAIL, RARE_TYPE = "ord_5f1042c09be7d3a8416e20fb", "mira.okafor@example.org", "charge.disputed"


class Event(NamedTuple):
    """The fields in which events differ. Without an `event_id`, an event gets the one that Relay would assign."""

    payload: bytes
    event_id: str | None = None
    type: str = EVENT_TYPE
    source: str = "anonymous"
    subject: bytes | None = None


ORDER = Event(
    json.dumps({"data": {"id": ORDER_ID, "customer": {"email": EMAIL}}}).encode(),
    "evt_planted_order",
    subject=hashlib.sha256(b"user-1042").digest(),
)
RARE = Event(b'{"reason": "duplicate"}', "evt_planted_rare", RARE_TYPE, "stripe")
FAILURE = Event(b'{"amount": -1}', "evt_planted_failure")
PLANTED = (ORDER, RARE, FAILURE)

_STAGING = """
create temporary table old_events (
    receipt uuid, at timestamptz, endpoint uuid, tenant text, partition smallint,
    payload bytea, event_id text, type text, source text, subject bytea
) on commit drop
"""
_EVENTS = """
with numbered as (
    select e.*, h.next_number - 1 + row_number() over (partition by e.partition order by e.receipt) as number
    from old_events e join journal_heads h using (partition)
), appended as (
    insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at, committed_at,
                         content_type, payload, payload_sha256, hops, checked_us, assigned_us)
    select $1::date, receipt, partition, number, tenant, source, event_id, type, at, at,
           'application/json', payload, sha256(payload), 0, 0, 0
    from numbered order by receipt
), advanced as (
    update journal_heads h set next_number = next_number + added.count
    from (select partition, count(*) from old_events group by 1) added where added.partition = h.partition
), subjects as (
    insert into event_subjects (receipt_id, tenant, subject_hash)
    select receipt, tenant, subject_hash(tenant, subject) from old_events where subject is not null
), counted as (
    insert into attempt_stats (tenant, endpoint_id, at, seconds, attempts, failed, latencies)
    select tenant, endpoint, $1::date, 86400, count(*), count(*) filter (where event_id = $2),
           array_fill(null::bigint, array[8]) || count(*) || array_fill(null::bigint, array[39])
    from old_events group by 1, 2
)
insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected, acked, outcome, closed_at)
select receipt, tenant, $1::date, event_id, type, 1, 1, 1, 'delivered', at from old_events
"""
_FAIL = """
with reopened as (
    update receipts set acked = 0, outcome = null, closed_at = null where event_id = $1 returning id
)
update deliveries d set status = 'dead', acked_at = null, claimed_at = d.due_at, dead_at = d.due_at,
                        dead_reason = 'exhausted', last_error = 'http_5xx', success_at = null
from reopened r where d.receipt_id = r.id
"""
RECIPIENTS = """
select e.id, e.tenant, t.partition from endpoints e join tenants t on t.id = e.tenant
where t.kind = 'customer' order by t.id
"""


async def fill(sql: Connection, count: int) -> None:
    """Store `count` orders and the planted events for the existing customers. All but `FAILURE` are delivered."""
    recipients, rng = await sql.fetch(RECIPIENTS), random.Random(1)
    for age in range(DAYS, 0, -1):
        day, share = history.days_ago(age), count * age // DAYS - count * (age - 1) // DAYS
        rows = _rows(rng, day, recipients, share, PLANTED if age == PLANTED_DAYS_AGO else ())
        await history.create_partition(sql, "journal", day)
        async with sql.transaction():
            await sql.execute(_STAGING)
            await sql.copy_records_to_table("old_events", records=rows)
            await sql.execute(_EVENTS, day, FAILURE.event_id)
            await history.deliver_staged(sql, day, with_attempts=True)
    await sql.execute(_FAIL, FAILURE.event_id)
    await sql.execute("vacuum (analyze) attempt_stats, event_subjects")


def _rows(
    rng: random.Random, day: date, recipients: Sequence[Record], count: int, planted: Sequence[Event]
) -> Iterator[tuple[object, ...]]:
    """Yield rows of `old_events` at even intervals through the day, starting with the planted ones."""
    chosen = rng.choices(recipients, [1 / rank for rank in range(1, len(recipients) + 1)], k=count)
    events = itertools.chain(
        ((recipients[0], each) for each in planted), ((each, Event(order_event(rng, PAYLOAD_BYTES))) for each in chosen)
    )
    midnight = datetime.combine(day, time(), UTC)
    for number, (recipient, event) in enumerate(events):
        at = midnight + timedelta(days=number / (count + len(planted)))
        receipt = ids.uuid7((at - ids.EPOCH) // timedelta(milliseconds=1), rng.randbytes(ids.ENTROPY_BYTES))
        yield receipt, at, *recipient, *event._replace(event_id=event.event_id or ids.write(ids.EVENT, receipt))
