"""Fill 30 days and today with millions of orders, their search index, dead letters and waiting deliveries.

Every day repeats the payloads and customers of one generated day, under new IDs. So that day's words are hashed once,
and its blocks of the search index are right for all days. Only the planted order occurs once.
"""

# ruff: noqa: S608 - the statements are assembled from constants

import asyncio
import itertools
import random
from collections.abc import Sequence
from datetime import UTC, date, datetime, time, timedelta
from typing import NamedTuple
from uuid import UUID

from asyncpg import Connection

from benchmarks.deployment import Deployment
from benchmarks.payloads import EVENT_TYPE, order_event
from benchmarks.progress import progress
from benchmarks.seed import history, orders
from benchmarks.seed.customers import ORGANIZATION
from benchmarks.traffic import PAYLOAD_BYTES
from relay.domain import ids
from relay.domain.search.words import readable
from relay.store.search.entries import BlockWords, EncodedBlock
from relay.store.search.index import BLOCK_EVENTS

DAYS = 30
ONE_DEAD_IN = 200
ONE_RETRYING_IN, RETRYING_DAYS = 100, 2
ONE_PAUSED_IN, PAUSED_DAYS = 50, 7
"""Every 50th customer has had its endpoint paused for a week."""

_DAY_MS = 86_400_000

_TEMPLATE = """
create unlogged table template (
    ms integer, entropy bytea, endpoint uuid, tenant text, partition smallint, number integer, is_paused boolean,
    payload bytea
)
"""
# The events of the day $1, up to the time $2.
_EVENTS = f"""
with events as (
    select encode(substring(int8send(($1::date - date '1970-01-01')::bigint * {_DAY_MS} + t.ms) from 3) || t.entropy,
                  'hex')::uuid as receipt,
           $1::date + t.ms * interval '1 millisecond' as at, t.endpoint, t.tenant, t.partition, t.number, t.payload,
           case when t.is_paused and $2::timestamptz::date - $1::date < {PAUSED_DAYS} then 'paused'
                when hashint4extended(t.ms, $2::date - $1::date) % {ONE_DEAD_IN} = 0 then 'dead'
                when $2::date - $1::date < {RETRYING_DAYS} and hashint4(t.ms) % {ONE_RETRYING_IN} = 0 then 'retrying'
                else 'delivered' end as fate
    from template t where t.ms < (select 1000 * extract(epoch from $2 - $1::date::timestamptz)::float8)
    offset 0
)
"""
_JOURNAL = f"""{_EVENTS}, advanced as (
    update journal_heads h set next_number = next_number + added.count
    from (select partition, count(*) from template
          where ms < (select 1000 * extract(epoch from $2 - $1::date::timestamptz)::float8) group by 1) added
    where added.partition = h.partition
)
insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at, committed_at,
                     content_type, payload, payload_sha256, hops, checked_us, assigned_us)
select $1::date, receipt, partition,
       (select array_agg(h.next_number order by h.partition) from journal_heads h)[partition + 1] + number,
       tenant, 'anonymous', event_id_of(receipt, null), '{EVENT_TYPE}', at, at, 'application/json', payload,
       sha256(payload), 0, 0, 0
from events
"""
_RECEIPTS = f"""{_EVENTS}
insert into receipts (id, tenant, journal_day, type, rules_version, expected, acked, outcome, closed_at)
select receipt, tenant, at::date, '{EVENT_TYPE}', 1, 1, (fate = 'delivered')::integer,
       case when fate = 'delivered' then 'delivered'::receipt_outcome end, case when fate = 'delivered' then at end
from events
"""
_DELIVERIES = f"""{_EVENTS}
insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, status, due_at, attempts, generation_attempts,
                        generation_started_at, claimed_at, acked_at, dead_at, dead_reason, last_error,
                        success_at, success_status_code, success_snippet, success_wait_ms, success_connect_ms,
                        success_send_ms, success_first_byte_ms, success_total_ms, success_url)
select overlay(e.receipt::text placing '00000001' from 29)::uuid, e.receipt, e.endpoint, e.tenant, e.at::date,
       f.status::delivery_status, case when e.fate = 'retrying' then now() + interval '1 day' else e.at end,
       f.attempts, f.attempts, case when f.attempts > 0 then e.at end, case when f.attempts > 0 then e.at end,
       success.at, case when e.fate = 'dead' then e.at end, f.dead_reason::dead_reason, f.last_error, success.*
from events e
cross join lateral (
    select case when e.fate in ('delivered', 'dead') then e.fate else 'pending' end as status,
           (e.fate <> 'paused')::integer as attempts, case when e.fate = 'dead' then 'exhausted' end as dead_reason,
           case when e.fate in ('dead', 'retrying') then 'http_5xx' end as last_error
) f
left join lateral (select e.at, 200, 'ok', 1, 2, 3, 4, 5, 'https://example.com/hooks') success on e.fate = 'delivered'
"""
_ATTEMPTS = f"""{_EVENTS}
insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, status_code, snippet,
                               wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url)
select overlay(receipt::text placing '00000001' from 29)::uuid, at, receipt, 1, 0, 'retryable', 500, 'failed',
       1, 2, 3, 4, 5, 'https://example.com/hooks'
from events where fate in ('dead', 'retrying')
"""
_BLOCK = """
insert into search_blocks (first_id, end_id, organizations, tenants, offsets, entries) values ($1, $2, $3, $4, $5, $6)
"""
_PLANT = """
update journal set payload = $3, payload_sha256 = sha256($3)
where day = $1 and receipt_id = (
    select id from receipts where tenant = $2 and journal_day = $1 and outcome = 'delivered' order by id limit 1
)
"""
# A trigger has emptied that event's block. The dispatcher builds it again when it starts.
_REBUILD = "update search_blocks set due_at = now() where due_at is not null"


class Order(NamedTuple):
    """A row of `template`. `ms` counts from midnight, and `number` counts the day's orders in its partition."""

    ms: int
    entropy: bytes
    endpoint: UUID
    tenant: str
    partition: int
    number: int
    is_paused: bool
    payload: bytes


class Block(NamedTuple):
    """A block of the search index, and its range in milliseconds from midnight."""

    first_ms: int
    end_ms: int
    encoded: EncodedBlock


async def fill(relay: Deployment, count: int) -> None:
    """Store `count` orders in the past 30 days, and today's at the same rate. The customers must exist."""
    sql = relay.sql
    template = await _generate_day(sql, max(1, count // DAYS))
    await sql.execute(_TEMPLATE)
    await sql.copy_records_to_table("template", records=template)
    days, now = [history.days_ago(age) for age in range(DAYS, -1, -1)], datetime.now(UTC)
    for day in days:
        await history.create_partition(sql, "journal", day)
        await history.create_partition(sql, "delivery_attempts", day)
    await asyncio.gather(
        _store(relay, days, now, "events", _JOURNAL),
        _store(relay, days, now, "receipts", _RECEIPTS),
        _store(relay, days, now, "deliveries", _DELIVERIES, _ATTEMPTS),
        _store_index(sql, days, now, template),
    )
    await sql.execute(
        "update endpoints set status = 'paused' where id in (select endpoint from template where is_paused)"
    )
    planted_day = history.days_ago(orders.PLANTED_DAYS_AGO)
    await sql.execute(_PLANT, planted_day, template[0].tenant, orders.ORDER.payload)
    await sql.execute(_REBUILD)
    await sql.execute("drop table template")
    await sql.execute("vacuum (analyze) endpoints, search_blocks")


async def _generate_day(sql: Connection, count: int) -> list[Order]:
    """Return orders at even intervals. Customer `n` gets a share that is proportional to 1/n."""
    recipients, rng = await sql.fetch(orders.RECIPIENTS), random.Random(1)
    ranks = range(1, len(recipients) + 1)
    chosen = [1, *rng.choices(ranks, [1 / rank for rank in ranks], k=count - 1)]
    numbers = [itertools.count() for _ in range(16)]
    template = []
    for position, rank in enumerate(chosen):
        endpoint, tenant, partition = recipients[rank - 1]
        ms = position * _DAY_MS // count
        entropy = ids.uuid7(0, rng.randbytes(ids.ENTROPY_BYTES)).bytes[6:12] + bytes(4)
        is_paused = rank % ONE_PAUSED_IN == 0
        payload = order_event(rng, PAYLOAD_BYTES)
        template.append(Order(ms, entropy, endpoint, tenant, partition, next(numbers[partition]), is_paused, payload))
    return template


async def _index_day(template: Sequence[Order]) -> list[Block]:
    blocks = []
    for start in range(0, len(template), BLOCK_EVENTS):
        words, end = BlockWords(), start + BLOCK_EVENTS
        for order in template[start:end]:
            await words.add(ORGANIZATION, order.tenant, readable("", "application/json", order.payload))
        end_ms = template[end].ms if end < len(template) else _DAY_MS
        blocks.append(Block(template[start].ms, end_ms, await words.encode()))
    return blocks


async def _store(relay: Deployment, days: Sequence[date], now: datetime, name: str, *statements: str) -> None:
    """Run the statements for each day, on a connection of their own. Each table grows in order, as it does in use."""
    sql = await relay.connect()
    for day in days:
        progress(f"storing the {name} of {day}")
        for statement in statements:
            await sql.execute(statement, day, now)


async def _store_index(sql: Connection, days: Sequence[date], now: datetime, template: Sequence[Order]) -> None:
    blocks = await _index_day(template)
    for day, block in itertools.product(days, blocks):
        end_id = _first_id(day, block.end_ms)
        if end_id <= ids.first_at(now):
            await sql.execute(_BLOCK, _first_id(day, block.first_ms), end_id, *block.encoded)


def _first_id(day: date, ms: int) -> UUID:
    return ids.first_at(datetime.combine(day, time(), UTC) + timedelta(milliseconds=ms))
