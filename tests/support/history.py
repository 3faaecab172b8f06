"""Fill past days with hundreds of thousands of realistic rows, generated inside the database."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date
from uuid import UUID

from relay.store.db.database import Connection, Database
from tests.support.partitions import create_partition

TIMEOUT_SECONDS = 600.0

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
_ALL_ENDPOINTS = "select array(select id from endpoints where removed_at is null order by id)"


async def attempts(database: Database, day: date, count: int) -> None:
    """Insert `count` attempts on that day."""
    await create_partition(database, "delivery_attempts", day)
    async with database.transaction() as connection:
        await connection.execute(_ATTEMPTS, day, count, timeout=TIMEOUT_SECONDS)


async def events(
    database: Database,
    day: date,
    count: int,
    *,
    payload: bytes = b"x" * 500,
    endpoints: Sequence[UUID] = (),
    with_attempts: bool = False,
) -> None:
    """Insert `count` delivered events on that day, for each of `endpoints` in turn. The default is all endpoints."""
    await create_partition(database, "journal", day)
    async with database.transaction() as connection:
        endpoints = endpoints or await connection.fetchval(_ALL_ENDPOINTS)
        await connection.execute(_EVENTS, day, count, endpoints, timeout=TIMEOUT_SECONDS)
        await connection.execute(_JOURNAL, day, payload, timeout=TIMEOUT_SECONDS)
        await connection.execute(_HEAD, count)
        await connection.execute(_RECEIPTS, day, timeout=TIMEOUT_SECONDS)
        await connection.execute(_DELIVERIES, day, with_attempts, timeout=TIMEOUT_SECONDS)


async def analyze(connection: Connection) -> None:
    """Update the planner's statistics and the visibility map."""
    for table in ("delivery_attempts", "journal", "receipts", "deliveries"):
        await connection.execute(f"vacuum (analyze) {table}", timeout=TIMEOUT_SECONDS)
