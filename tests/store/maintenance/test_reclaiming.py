"""Pruned rows return their space to a full volume, without a copy of the remaining ones."""

import asyncio
import os
from contextlib import AsyncExitStack, aclosing
from dataclasses import replace
from functools import partial

import asyncpg
import pytest

from relay.app.wiring.runtime import system_runtime
from relay.dispatcher.maintenance.pruner import Pruner
from relay.domain import ids
from relay.store.db.database import Database
from relay.store.db.errors import StoreBusy, StoreUnavailable
from relay.store.disk.reclaim import REWRITE_RETRY_SECONDS, SpaceReclaimer
from relay.store.maintenance.retention import DEFAULT_RETENTION, Retention
from tests.store.harness import Harness, attempt
from tests.store.maintenance.retention import verifies
from tests.support.installation import eventually
from tests.support.partitions import backdate, prune_day
from tests.support.volumes import simulated_volume

pytestmark = [pytest.mark.slow, pytest.mark.own_database]

EVENTS = "select * from journal order by receipt_id"


async def no_pause(_):
    await asyncio.sleep(0)


RUNTIME = replace(system_runtime(), sleep=no_pause)


@pytest.fixture
def volume(harness, tmp_path):
    with simulated_volume(harness.database, tmp_path) as simulated:
        yield simulated


async def old_day(harness, events, size, expired_every):
    """Create an expired day in which every nth event is delivered and the others are pending. Return its date."""
    receipts = await backdate(harness.database, await harness.enqueue(events, await harness.add_endpoint()), 40)
    day = ids.day_of(receipts[0])
    await harness.sql("update journal set payload = $1, payload_sha256 = sha256($1)", os.urandom(size))
    await harness.sql(f"cluster journal_{day:%Y%m%d} using journal_{day:%Y%m%d}_pkey")
    await deliver(harness, sorted(receipts)[::expired_every])
    return day


async def deliver(harness, receipts):
    await harness.sql(
        "update deliveries set due_at = now() + interval '1 day' * (receipt_id <> all ($1))::int"
        " where status = 'pending'",
        receipts,
    )
    await harness.sql("update endpoint_state set looked_from = null")
    while claimed := (await harness.claim()).deliveries:
        await harness.record(*map(attempt, claimed))
    await harness.sql("update receipts set closed_at = now() - interval '35 days' where outcome is not null")


async def size_of(harness, day):
    return await harness.value(f"select pg_table_size('journal_{day:%Y%m%d}')")


@pytest.mark.parametrize(("events", "size", "expired_every"), [(60, 100_000, 2), (100, 100_000, 10), (2000, 500, 2)])
async def test_day_that_is_too_large_to_copy_returns_its_space(harness, volume, events, size, expired_every):
    day = await old_day(harness, events, size, expired_every)
    before = await size_of(harness, day)
    volume.leave(1)
    await prune_day(Retention(harness.database), day, 30)
    kept, reclaimer = await harness.sql(EVENTS), SpaceReclaimer(harness.database, system_runtime())
    sizes = [await size_of(harness, day) async for _ in reclaimer.pack_days()]

    assert len(kept) == events - events // expired_every
    assert max(sizes) < before + 200_000
    assert before - sizes[-1] > 0.7 * before / expired_every
    assert await harness.sql(EVENTS) == kept
    assert await verifies(harness)
    assert len([each async for each in reclaimer.pack_days()]) == 1


async def test_pruner_packs_a_day_again_as_its_backlog_drains(harness, volume):
    day = await old_day(harness, 40, 100_000, 4)
    volume.leave(0.1)
    for kept in (30, 15):
        reclaimer = SpaceReclaimer(harness.database, system_runtime())
        await Pruner(Retention(harness.database), reclaimer, DEFAULT_RETENTION, RUNTIME, lambda _: None).step()
        assert await harness.count_rows("journal") == kept
        assert await size_of(harness, day) < (kept + 4) * 105_000
        await deliver(harness, [row["receipt_id"] for row in await harness.sql(EVENTS)][::2])


async def test_packing_waits_until_the_volume_is_nearly_full(harness, volume):
    await prune_day(Retention(harness.database), await old_day(harness, 40, 100_000, 10), 30)
    assert [each async for each in SpaceReclaimer(harness.database, RUNTIME).pack_days()] == []


async def test_packing_does_not_extend_the_files_during_a_long_transaction(harness, volume):
    day = await old_day(harness, 40, 100_000, 10)
    volume.leave(1)
    async with harness.database.snapshot() as reader:
        await reader.execute("select")
        await prune_day(Retention(harness.database), day, 30)
        with pytest.raises(StoreBusy):
            await anext(SpaceReclaimer(harness.database, RUNTIME).pack_days())


async def test_erasure_during_a_move_is_not_undone(harness):
    day = await old_day(harness, 2, 100_000, 2)
    receipt = (await harness.sql(EVENTS))[-1]["receipt_id"]
    async with harness.database.transaction() as connection:
        await connection.execute("select pack_events($1, 0, $2, 10, 1000000)", day, ids.first_of(day))
        erasing = asyncio.create_task(harness.sql("select erase_events(array[$1::uuid])", receipt))
        await harness.until_blocked(erasing)
    await erasing
    assert await harness.value("select payload from journal where receipt_id = $1", receipt) == b""


async def bloat_deliveries(harness):
    await harness.enqueue(3, await harness.add_endpoint())
    await harness.sql(
        "do $$ begin insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)"
        " select overlay(id::text placing to_hex(268435456 + n) from 29)::uuid, receipt_id, endpoint_id, tenant,"
        " journal_day, due_at from deliveries, generate_series(1, 4000) n;"
        " raise no_data_found; exception when no_data_found then null; end $$"
    )


async def test_emptied_table_returns_its_space_only_to_a_full_disk(harness, volume):
    await bloat_deliveries(harness)
    reclaimer = SpaceReclaimer(harness.database, RUNTIME, rewrite_seconds=20)
    assert await reclaimer.rewrite_table() is None
    volume.leave(90)
    assert [await reclaimer.rewrite_table() for _ in range(2)] == ["deliveries", None]
    assert len((await harness.claim()).deliveries) == 3


async def test_slow_rewrite_is_canceled_and_postponed(harness, volume):
    await bloat_deliveries(harness)
    volume.leave(90)
    now = 0.0
    reclaimer = SpaceReclaimer(harness.database, replace(RUNTIME, monotonic=lambda: now), rewrite_seconds=0.001)
    for _ in range(2):
        with pytest.raises(StoreBusy):
            await reclaimer.rewrite_table()
        assert await reclaimer.rewrite_table() is None
        now += REWRITE_RETRY_SECONDS
    assert len((await harness.claim()).deliveries) == 3


async def test_packing_survives_a_kill_and_reaches_the_standbys(cluster, cluster_database, tmp_path):
    async with AsyncExitStack() as stack:
        database = await Database.connect(cluster.dsn(cluster_database), name="relay-tests", size=3)
        stack.push_async_callback(database.close)
        harness = Harness.for_database(database)
        day = await old_day(harness, 40, 100_000, 4)
        before = await size_of(harness, day)
        stack.enter_context(simulated_volume(database, tmp_path)).leave(1)
        await prune_day(Retention(database), day, 30)
        kept = await harness.sql(EVENTS)
        async with aclosing(SpaceReclaimer(database, system_runtime()).pack_days()) as steps:
            for _ in range(10):
                await anext(steps)
        with pytest.raises(StoreUnavailable):  # noqa: PT012 - the transaction must be open when its session dies
            async with database.transaction() as connection:
                await connection.execute("select pack_events($1, 0, $2, 10, 1000000)", day, ids.first_of(day))
                await connection.execute("select pg_terminate_backend(pg_backend_pid())")
        async for _ in SpaceReclaimer(database, system_runtime()).pack_days():
            pass
        assert await size_of(harness, day) < 0.85 * before
        assert await verifies(harness)

    async def is_replicated(name):
        connection = await asyncpg.connect(cluster.dsn(cluster_database, only=name), target_session_attrs="any")
        try:
            size = await connection.fetchval(f"select pg_table_size('journal_{day:%Y%m%d}')")
            return size < 0.85 * before and await connection.fetch(EVENTS) == kept
        finally:
            await connection.close()

    for name in cluster.standbys:
        await eventually(partial(is_replicated, name), 60, f"{name} has the packed day")
