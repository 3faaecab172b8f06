"""Manipulate daily partitions, to simulate missed maintenance or an older installation."""

from collections import defaultdict
from datetime import date, datetime, timedelta
from uuid import UUID

from relay.domain import ids
from relay.store.db.database import Database
from relay.store.maintenance.retention import PruneResult

DROP_FUTURE_PARTITIONS = """
do $$ declare child regclass; begin
    for child in select inhrelid::regclass from pg_inherits
                 where inhparent in ('journal'::regclass, 'delivery_attempts'::regclass)
                   and inhrelid::regclass::text !~ 'default$'
                   and right(inhrelid::regclass::text, 8) > to_char(now() at time zone 'UTC', 'YYYYMMDD') loop
        execute format('drop table %s', child);
    end loop;
end $$
"""

_CREATE_PARTITION = """
do $$ begin
    if to_regclass('{parent}_{day:%Y%m%d}') is null then
        create table {parent}_{day:%Y%m%d} partition of {parent}
            for values from ('{day} 00:00:00+00') to ('{next} 00:00:00+00');
    end if;
end $$
"""

_AGE = """
update journal set receipt_id = overlay(receipt_id::text placing $3 from 1)::uuid, day = $2::date,
    received_at = received_at - $4::interval, committed_at = committed_at - $4::interval
where receipt_id = any ($1::uuid[])
"""
_AGE_RECEIPTS = """
update receipts set id = overlay(id::text placing $3 from 1)::uuid, journal_day = $2::date,
    event_id = event_id_of(id, event_id),
    closed_at = closed_at - $4::interval, unrouted_at = unrouted_at - $4::interval, void_at = void_at - $4::interval
where id = any ($1::uuid[])
"""
_AGE_DELIVERIES = """
update deliveries set id = overlay(id::text placing $3 from 1)::uuid,
    receipt_id = overlay(receipt_id::text placing $3 from 1)::uuid, journal_day = $2::date,
    due_at = due_at - $4::interval, acked_at = acked_at - $4::interval, dead_at = dead_at - $4::interval,
    discarded_at = discarded_at - $4::interval
where receipt_id = any ($1::uuid[])
"""
_AGE_KEYS = """
update idempotency_keys set receipt_id = overlay(receipt_id::text placing $3 from 1)::uuid, journal_day = $2::date,
    expires_at = expires_at - $4::interval
where receipt_id = any ($1::uuid[])
"""
_AGE_GENERATIONS = """
update past_generations set delivery_id = overlay(delivery_id::text placing $3 from 1)::uuid
where $4::interval is not null and $2::date is not null and delivery_id = any (array(
    select d.id from deliveries d where d.receipt_id = any ($1::uuid[])))
"""


async def backdate(database: Database, receipts: list[UUID], days: int) -> list[UUID]:
    """Move events and their related rows `days` days into the past, and return their new receipt ids.

    All events must be from the same day.
    """
    (day,) = {ids.day_of(each) for each in receipts}
    await create_partition(database, "journal", day - timedelta(days=days))
    aged = [UUID(int=each.int - (days * 86_400_000 << 80)) for each in receipts]
    await _move(database, dict(zip(receipts, aged, strict=True)), timedelta(days=days))
    return aged


async def move_to_just_before(database: Database, receipt: UUID, midnight: datetime) -> None:
    """Move an event's ids to the last millisecond before `midnight`. Keep its timestamps, and create no partition."""
    milliseconds = int(midnight.timestamp() * 1000) - 1
    await _move(database, {receipt: UUID(int=milliseconds << 80 | receipt.int % 2**80)}, timedelta(0))


async def _move(database: Database, new_ids: dict[UUID, UUID], age: timedelta) -> None:
    """Give each event's rows the time prefix and day of its new id, and subtract `age` from their timestamps."""
    by_prefix = defaultdict(list)  # Events of the same millisecond move together.
    for receipt, new_id in new_ids.items():
        by_prefix[ids.day_of(new_id), str(new_id)[:13]].append(receipt)
    async with database.transaction() as connection:
        for (day, prefix), receipts in by_prefix.items():
            for statement in (_AGE, _AGE_GENERATIONS, _AGE_DELIVERIES, _AGE_RECEIPTS, _AGE_KEYS):
                await connection.execute(statement, receipts, day, prefix, age)


async def prune_day(retention, day, days, **limits):
    """Finish a pruning pass over one day, and return its result."""
    while (pruned := await retention.prune_step(day, days, **limits)).result is PruneResult.UNFINISHED:
        pass
    return pruned


async def create_partition(database: Database, parent: str, day: date) -> None:
    """Create a day's partition if it does not exist."""
    async with database.connection() as connection:
        await connection.execute(_CREATE_PARTITION.format(parent=parent, day=day, next=day + timedelta(days=1)))
