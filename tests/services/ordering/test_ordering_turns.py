"""Tenants take turns at the sequencer's marks and at changes of ordering."""

import asyncio
from uuid import UUID

import asyncpg
import pytest

from relay.store.queue.ordering import OrderChangeSteps, OrderingStore
from relay.store.queue.wakeups import CHANNEL
from tests.gateway.api.harness import ENDPOINTS
from tests.services.ordering.ordered_events import BATCH, post

DUE = "select tenant, count(*) from deliveries where due_at <= now() and order_key is not null group by tenant"


@pytest.fixture
def store(harness):
    return OrderingStore(harness.database)


async def post_keys(harness, count):
    events = [{"type": "t", "payload": 1, "ordering_key": str(number)} for number in range(count)]
    assert (await harness.send("POST", BATCH, events)).status == 202


async def released(harness, organization):
    counts = dict(await harness.sql(DUE))
    return [counts.get(organization.customers[uid], 0) for uid in ("ada", "bob")]


async def request_change(harness, tenant):
    """Turn on ordering, and leave the whole backlog to the dispatchers."""
    await harness.sql("update endpoints set ordering = 'key' where tenant = $1", tenant)
    await harness.sql(
        "insert into order_changes (tenant, endpoint_id) select tenant, id from endpoints where tenant = $1", tenant
    )


@pytest.mark.parametrize("noisy", ["ada", "bob"])
async def test_tenants_share_a_release_however_many_marks_and_endpoints_they_have(harness, organization, store, noisy):
    organization.act_in(noisy)
    for number in range(6):
        await harness.create(name=f"copy{number}", ordering="key")
    await post_keys(harness, 5)
    organization.act_in("bob" if noisy == "ada" else "ada")
    await harness.create(ordering="key")
    await post_keys(harness, 5)

    assert (await store.release(batch=4)).has_more
    assert await released(harness, organization) == [2, 2]


async def test_more_tenants_than_a_release_has_marks_take_turns(harness, organization, store):
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        await harness.create(ordering="key")
        await post_keys(harness, 3)
    for turns in (1, 2, 3):
        for _ in range(2):
            assert (await store.release(batch=1)).has_more
        assert await released(harness, organization) == [turns, turns]
    assert not (await store.release(batch=1)).has_more


async def test_reordered_backlog_is_released_in_turns_from_one_mark(harness, organization, store):
    organization.act_in("ada")
    endpoint = await harness.create()
    for _ in range(2):
        await post_keys(harness, 30)
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"ordering": "key"})
    assert await harness.count("order_marks") == 1
    organization.act_in("bob")
    await harness.create(ordering="key")
    await post(harness, "a")

    await store.release(batch=4)
    assert await released(harness, organization) == [4, 1]
    while (await store.release(batch=4)).has_more:
        pass
    assert (await released(harness, organization), await harness.count("order_marks")) == ([30, 1], 0)


async def test_end_of_a_change_does_not_lock_out_releases(harness, organization, store):
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        await harness.create(ordering="key")
        await post(harness, uid)
    await request_change(harness, organization.customers["ada"])
    async with harness.database.transaction() as connection:
        await connection.execute("select apply_order_change(endpoint_id, 10) from order_changes")
        # This drops the only mark of Ada's key, because the change is still visible.
        await store.release()
        assert await released(harness, organization) == [0, 1]
    await store.release()
    assert await released(harness, organization) == [1, 1]


@pytest.mark.parametrize("noisy", ["ada", "bob"])
async def test_small_change_finishes_before_another_tenants_earlier_ones(harness, organization, noisy):
    for uid, events in ((noisy, 10), ("bob" if noisy == "ada" else "ada", 1)):
        organization.act_in(uid)
        await harness.create()
        await post_keys(harness, events)
        for _ in range(3 if uid == noisy else 1):
            await request_change(harness, organization.customers[uid])
    steps = OrderChangeSteps(harness.database, batch=2)
    for _ in range(2):
        assert await steps.take_step()
    assert await harness.sql("select distinct tenant from order_changes") == [(organization.customers[noisy],)]


async def test_change_that_an_earlier_release_requested_is_applied(harness):
    await harness.create(ordering="key")
    await harness.sql("insert into order_changes (endpoint_id) select id from endpoints")
    assert [bool(await OrderChangeSteps(harness.database).take_step()) for _ in range(2)] == [True, False]


async def test_release_returns_its_endpoints(harness, store):
    endpoint = await harness.create(ordering="key")
    await post_keys(harness, 2)
    assert (await store.release()).endpoints == [UUID(endpoint["id"].removeprefix("ep_"))]
    assert (await store.release()).endpoints == []


async def test_release_names_its_endpoints_so_that_they_need_no_scan(harness, store):
    endpoint = await harness.create(ordering="key")
    await post(harness, "a")
    listener, payloads = await asyncpg.connect(harness.dsn), asyncio.Queue()
    try:
        await listener.add_listener(CHANNEL, lambda *arguments: payloads.put_nowait(arguments[-1]))
        await listener.execute("select pg_notify($1, 'start'), (advance_order_keys(10, '')).marks", CHANNEL)
        async with asyncio.timeout(20):
            while await payloads.get() != "start":
                pass
            assert await payloads.get() == UUID(endpoint["id"].removeprefix("ep_")).hex
    finally:
        await listener.close()
