"""Daily partitions are created in advance, and for rows that landed in the default partition."""

import asyncio
from contextlib import suppress

import asyncpg
import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.store.db.errors import StoreBusy
from relay.store.maintenance.health import HealthStore
from tests.store.harness import TENANT, Harness, attempt, event, new_id
from tests.support.partitions import DROP_FUTURE_PARTITIONS

pytestmark = pytest.mark.own_database


async def partitions(world: Harness, parent: str) -> int:
    children = "select count(*) from pg_inherits where inhparent = $1::text::regclass"
    return int(await world.value(children, parent))


async def drop_days(world: Harness) -> None:
    """Drop every daily partition, as if maintenance had not run for a long time."""
    await world.sql("""
        do $$ declare child regclass; begin
            for child in select inhrelid::regclass from pg_inherits
                         where inhparent in ('journal'::regclass, 'delivery_attempts'::regclass)
                           and inhrelid::regclass::text not like '%default' loop
                execute format('drop table %s', child);
            end loop;
        end $$""")


async def test_migration_creates_upcoming_partitions(harness: Harness, health: HealthStore) -> None:
    """There are partitions for yesterday, today and the next 14 days, plus the default partition."""
    assert await partitions(harness, "journal") == await partitions(harness, "delivery_attempts") == 17
    assert await health.ensure_partitions(14) == 0


async def test_ensure_partitions_is_idempotent(harness: Harness, health: HealthStore) -> None:
    await drop_days(harness)
    assert await health.ensure_partitions(3) == 10
    assert await health.ensure_partitions(3) == 0
    assert await health.ensure_partitions(5) == 4
    assert await partitions(harness, "journal") == 8


async def test_concurrent_callers_create_each_partition_once(
    harness: Harness, health: HealthStore, other_health: HealthStore
) -> None:
    await drop_days(harness)
    async with asyncio.timeout(30):
        created = await asyncio.gather(
            *(each.ensure_partitions(2) for each in (health, other_health, health, other_health))
        )
    assert sum(created) == 8


async def test_rows_move_from_default_partition_to_their_day(harness: Harness, health: HealthStore) -> None:
    await drop_days(harness)
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    await harness.append(event(receipt=new_id(unix_ms=1_000_000_000_000)))
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed, DeliveryTransition.RECEIVE))
    assert [await harness.count_rows(f"{parent}_default") for parent in ("journal", "delivery_attempts")] == [2, 1]
    await health.ensure_partitions(2)
    assert [await harness.count_rows(f"{parent}_default") for parent in ("journal", "delivery_attempts")] == [0, 0]
    view = await harness.receipts.get(TENANT, receipt)
    assert view is not None
    assert len(await harness.receipts.attempts(view.deliveries[0])) == 1


@pytest.mark.parametrize("days_behind", [2, 29, 400, -20, -400])
async def test_events_from_skewed_clock_move_to_their_day(
    harness: Harness, health: HealthStore, days_behind: int
) -> None:
    then_ms = (new_id().int >> 80) - days_behind * 86_400_000
    receipt = new_id(unix_ms=then_ms)
    await harness.append(event(receipt=receipt))
    assert await harness.count_rows("journal_default") == 1
    assert await health.ensure_partitions(14) == 1
    assert await harness.count_rows("journal_default") == 0
    assert await harness.value("select count(*) from journal where receipt_id = $1", receipt) == 1


async def test_partition_is_created_during_appends(harness: Harness, health: HealthStore) -> None:
    await drop_days(harness)
    endpoint = await harness.add_endpoint()
    done = asyncio.Event()

    async def append() -> int:
        appended = 0
        while not done.is_set():
            try:
                await harness.enqueue(3, endpoint)
            except StoreBusy:  # Nothing was written, and the gateway would retry.
                continue
            appended += 3
        return appended

    async with asyncio.timeout(60):
        appenders = [asyncio.create_task(append()) for _ in range(3)]
        while not done.is_set():
            with suppress(StoreBusy):  # An append reached the default partition during the call, so call again.
                await health.ensure_partitions(2)
                done.set()
        appended = sum(await asyncio.gather(*appenders))
    assert await harness.count_rows("journal") == appended
    assert await harness.count_rows("journal_default") == 0


@pytest.mark.parametrize("parent", ["journal", pytest.param("delivery_attempts", marks=pytest.mark.slow)])
async def test_partition_maintenance_behind_long_read_does_not_block_work(
    harness: Harness, health: HealthStore, other_health: HealthStore, database_dsn: str, parent: str
) -> None:
    """Partition maintenance gives up its lock wait, so appends, claims and records finish while the read is still open.

    The other table gets its partitions meanwhile, and this one gets them after the read.
    """
    await harness.sql(DROP_FUTURE_PARTITIONS)
    endpoint = await harness.add_endpoint()
    reader = await asyncpg.connect(database_dsn)
    reading = reader.transaction()
    await reading.start()
    await reader.execute(f"select count(*) from {parent}")  # noqa: S608 - the table name comes from the test

    async def create_partitions() -> list[BaseException | int]:
        return await asyncio.gather(
            *(each.ensure_partitions(2) for each in (health, other_health)), return_exceptions=True
        )

    completed = 0
    try:
        async with asyncio.timeout(40):
            creating = asyncio.create_task(create_partitions())
            while not creating.done():
                await harness.enqueue(1, endpoint)
                (claimed,) = (await harness.claim()).deliveries
                await harness.record(attempt(claimed))
                completed += 1
            assert {type(each) for each in await creating} == {StoreBusy}
    finally:
        await reading.rollback()
        await reader.close()
    assert completed > 0
    assert sum(await asyncio.gather(*(each.ensure_partitions(2) for each in (health, other_health)))) == 2
    assert await harness.count_rows("journal") == await harness.count_rows("all_attempts") == completed


async def test_ensure_partitions_gives_up_on_lock_timeout(harness: Harness, health: HealthStore) -> None:
    """Otherwise all other sessions would queue behind the lock request."""
    await drop_days(harness)
    async with harness.database.transaction() as connection:
        await connection.execute("select count(*) from journal_default")
        async with asyncio.timeout(20):
            with pytest.raises(StoreBusy):
                await health.ensure_partitions(2)
    assert await health.ensure_partitions(2) == 4, "The other table should already have its partitions."
