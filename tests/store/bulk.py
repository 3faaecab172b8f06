"""Generate large numbers of endpoints and deliveries quickly, for tests of query plans and costs.

The rows are created inside the database and match those that an append would write.
"""

from datetime import timedelta
from typing import Any
from uuid import UUID

from relay.store.db.calls import Connection

_TIMEOUT_SECONDS = 600.0

_ENDPOINTS = """
with secret as (
    insert into secrets (id, ciphertext) values (gen_random_uuid(), '') returning id
), made as (
    insert into endpoints (id, tenant, name, url, event_types, rate_per_second, burst, max_in_flight, secret_id)
    select gen_random_uuid(), 'acct_default', 'bulk-' || gen_random_uuid(), 'http://127.0.0.1/', '{*}', 1e5, 1e5, $2,
           s.id
    from generate_series(1, $1::integer) as n cross join secret s
    returning id
), state as (
    insert into endpoint_state (endpoint_id, answered_at) select m.id, now() from made m
)
select m.id from made m order by m.id
"""

# One event per row, evenly spaced and due in that order. `target` is the endpoint's index, starting at 1.
_EVENTS = """
create temporary table bulk_events on commit drop as
select n, (lpad(to_hex(floor(extract(epoch from e.due_at) * 1000)::bigint), 12, '0') || '7000'
           || '8' || lpad(to_hex(n >> 16), 3, '0') || lpad(to_hex(n & 65535), 4, '0') || '00000000')::uuid as receipt,
       case when n <= $1::integer * $3::double precision then $2::integer else 1 + n % $2::integer end as target,
       e.due_at
from generate_series(1, $1::integer) as n
cross join lateral (select now() - $4::interval + n * $5::interval as due_at) e
"""
_JOURNAL = """
insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at, content_type,
                     payload, payload_sha256, hops, checked_us, assigned_us)
select (b.due_at at time zone 'UTC')::date, b.receipt, 6, h.next_number + b.n - 1, 'acct_default', 'anonymous',
       'evt_' || b.n, 'invoice.paid', b.due_at, 'application/json', $1::bytea, sha256($1::bytea), 0, 0, 0
from bulk_events b cross join journal_heads h where h.partition = 6
"""
_HEAD = "update journal_heads set next_number = next_number + $1::integer where partition = 6"
_RECEIPTS = """
insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
select b.receipt, 'acct_default', (b.due_at at time zone 'UTC')::date, 'evt_' || b.n, 'invoice.paid', 1, 1
from bulk_events b
"""
_DELIVERIES = """
insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, scheduled_for)
select overlay(b.receipt::text placing '1' from 36)::uuid, b.receipt, l.id, 'acct_default',
       (b.due_at at time zone 'UTC')::date,
       case when $3 then parked_at() else coalesce(b.due_at + $2::interval, b.due_at) end, b.due_at + $2::interval
from bulk_events b
join unnest($1::uuid[]) with ordinality as l (id, place) on l.place = b.target
"""


async def add_endpoints(connection: Connection, number: int, *, max_in_flight: int = 5_000) -> list[UUID]:
    """Create endpoints and return their ids in claim order."""
    rows: list[Any] = await connection.fetch(_ENDPOINTS, number, max_in_flight)
    return [row["id"] for row in rows]


async def enqueue(
    connection: Connection,
    rows: int,
    endpoints: list[UUID],
    *,
    last_endpoint_share: float = 0.0,
    payload: bytes = b"x" * 300,
    since: timedelta = timedelta(hours=1),
    spacing: timedelta = timedelta(milliseconds=1),
    wait: timedelta | None = None,
    is_parked: bool = False,
) -> None:
    """Append `rows` events with one delivery each, assigned to the endpoints in turn.

    The oldest `last_endpoint_share` of them go to the last endpoint. The first was due `since` ago, and the rest follow
    `spacing` apart. `wait` is a planned wait after those times.
    """
    async with connection.transaction():
        await connection.execute(
            _EVENTS, rows, len(endpoints), last_endpoint_share, since, spacing, timeout=_TIMEOUT_SECONDS
        )
        await connection.execute(_JOURNAL, payload, timeout=_TIMEOUT_SECONDS)
        await connection.execute(_HEAD, rows)
        await connection.execute(_RECEIPTS, timeout=_TIMEOUT_SECONDS)
        await connection.execute(_DELIVERIES, endpoints, wait, is_parked, timeout=_TIMEOUT_SECONDS)


async def analyze(connection: Connection) -> None:
    """Update the planner's statistics."""
    for table in ("deliveries", "journal", "receipts", "endpoints", "endpoint_state", "delivery_attempts"):
        await connection.execute(f"vacuum (analyze) {table}", timeout=_TIMEOUT_SECONDS)
