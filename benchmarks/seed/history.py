"""Fill past days with hundreds of thousands of realistic rows, generated inside the database."""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from datetime import UTC, date, datetime, timedelta
from uuid import UUID

from asyncpg import Connection, LockNotAvailableError

TIMEOUT_SECONDS = 600.0
_LOCK_ATTEMPTS = 300
_OFF_WHILE_LOADING = ("fsync", "full_page_writes", "autovacuum")

_PARTITION = """
set local lock_timeout = '200ms';
create table if not exists {parent}_{day:%Y%m%d} partition of {parent}
    for values from ('{day} 00:00:00+00') to ('{next} 00:00:00+00')
"""
_ATTEMPTS = """
insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, status_code, snippet,
                               wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url)
select gen_random_uuid(), $1::date + n * interval '80 milliseconds', gen_random_uuid(), 1, 0, 'success', 200, 'ok',
       1, 2, 3, 4, 5, 'https://example.com/hooks'
from generate_series(1, $2::integer) n
"""
_EVENTS = """
create temporary table old_events on commit drop as
select n, (lpad(to_hex((extract(epoch from $1::date) * 1000)::bigint + n), 12, '0') || '70008'
           || lpad(to_hex(n >> 16), 3, '0') || lpad(to_hex(n & 65535), 4, '0') || '00000000')::uuid as receipt,
       $1::date + n * interval '1 millisecond' as at, l.id as endpoint, coalesce(l.tenant, 'acct_default') as tenant
from generate_series(1, $2::integer) n
left join endpoints l on l.id = ($3::uuid[])[n % nullif(cardinality($3::uuid[]), 0) + 1]
order by n
"""
_JOURNAL = """
insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at, content_type,
                     payload, payload_sha256, hops, checked_us, assigned_us)
select $1::date, e.receipt, 6, h.next_number + e.n - 1, e.tenant, 'anonymous', 'evt_' || e.n, 'invoice.paid',
       e.at, 'application/json', $2::bytea, sha256($2::bytea), 0, 0, 0
from old_events e cross join journal_heads h where h.partition = 6
"""
_HEAD = "update journal_heads set next_number = next_number + $1::integer where partition = 6"
_RECEIPTS = """
insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected, acked, outcome, closed_at)
select e.receipt, e.tenant, $1::date, 'evt_' || e.n, 'invoice.paid', 1, 1, 1, 'delivered', e.at from old_events e
"""
_DELIVERIES = """
insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, status, acked_at, attempts,
                        success_at, success_status_code, success_snippet, success_wait_ms, success_connect_ms,
                        success_send_ms, success_first_byte_ms, success_total_ms, success_url)
select overlay(e.receipt::text placing '1' from 36)::uuid, e.receipt, e.endpoint, e.tenant, $1::date, e.at,
       'delivered', e.at, 1, success.*
from old_events e
left join lateral (select e.at, 200, 'ok', 1, 2, 3, 4, 5, 'https://example.com/hooks') success on $2::boolean
where e.endpoint is not null
"""
_PENDING = """
with opened as (
    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
    select e.receipt, e.tenant, $1::date, 'evt_' || e.n, 'invoice.paid', 1, 1 from old_events e
)
insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
select overlay(e.receipt::text placing '1' from 36)::uuid, e.receipt, e.endpoint, e.tenant, $1::date, e.at
from old_events e
"""


def days_ago(days: int) -> date:
    return datetime.now(UTC).date() - timedelta(days=days)


async def endpoint_ids(sql: Connection) -> list[UUID]:
    return await sql.fetchval("select array(select id from endpoints where removed_at is null order by id)")


async def create_partition(sql: Connection, parent: str, day: date) -> None:
    """Create a day's partition. Wait only briefly for each lock, because Relay's queries take them in another order."""
    for _ in range(_LOCK_ATTEMPTS):
        with suppress(LockNotAvailableError):
            await sql.execute(_PARTITION.format(parent=parent, day=day, next=day + timedelta(days=1)))
            return
    raise RuntimeError(f"cannot add a partition, because {parent} stays locked")


async def attempts(sql: Connection, day: date, count: int) -> None:
    """Insert `count` attempts on that day."""
    await create_partition(sql, "delivery_attempts", day)
    await sql.execute(_ATTEMPTS, day, count, timeout=TIMEOUT_SECONDS)


async def events(
    sql: Connection,
    day: date,
    count: int,
    *,
    payload: bytes = b"x" * 500,
    endpoints: Sequence[UUID] = (),
    with_attempts: bool = False,
    pending: bool = False,
) -> None:
    """Insert a day's delivered or pending events, for each of `endpoints` in turn. The default is all endpoints."""
    await create_partition(sql, "journal", day)
    async with sql.transaction():
        await sql.execute(_EVENTS, day, count, endpoints or await endpoint_ids(sql), timeout=TIMEOUT_SECONDS)
        await sql.execute(_JOURNAL, day, payload, timeout=TIMEOUT_SECONDS)
        await sql.execute(_HEAD, count)
        if pending:
            await sql.execute(_PENDING, day, timeout=TIMEOUT_SECONDS)
        else:
            await sql.execute(_RECEIPTS, day, timeout=TIMEOUT_SECONDS)
            await deliver_staged(sql, day, with_attempts=with_attempts)


async def deliver_staged(sql: Connection, day: date, *, with_attempts: bool) -> None:
    """Insert a successful delivery for each row of the temporary table `old_events`."""
    await sql.execute(_DELIVERIES, day, with_attempts, timeout=TIMEOUT_SECONDS)


@asynccontextmanager
async def bulk_loading(superuser: Connection) -> AsyncIterator[None]:
    """Turn off durability and autovacuum for the duration of the block."""
    for name in _OFF_WHILE_LOADING:
        await superuser.execute(f"alter system set {name} = off")
    await superuser.execute("select pg_reload_conf()")
    yield
    for name in _OFF_WHILE_LOADING:
        await superuser.execute(f"alter system reset {name}")
    await superuser.execute("select pg_reload_conf()")


async def finish(superuser: Connection) -> None:
    """Vacuum and flush the new rows, so that PostgreSQL does not do so during a measurement."""
    await superuser.execute("vacuum (analyze) delivery_attempts, journal, receipts, deliveries")
    await superuser.execute("checkpoint")
