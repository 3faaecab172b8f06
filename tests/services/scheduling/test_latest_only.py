"""The sequencer replaces the waiting deliveries of an endpoint with `latest_only`."""

import asyncio
import json
import os
from itertools import pairwise

import pytest

from relay.domain.telemetry.events import ReceiptsClosed
from relay.store.replays.steps import ReplaySteps
from tests.gateway.api.harness import ENDPOINTS, new_id
from tests.services.scheduling.series import PROVISIONAL, VOID, names
from tests.support.asgi import call
from tests.support.claiming import claim_due
from tests.support.failing import fail, succeed
from tests.support.latest_only import LatestOnly
from tests.support.pull import Consumer


@pytest.fixture
async def latest(harness):
    return await LatestOnly.create(harness)


async def blocks_read(harness, call):
    async with harness.database.connection() as connection:
        # A session's first call also reads the catalogs, and the pool may return any session.
        await connection.execute(f"begin; select {call}; rollback")
        plan = json.loads(await connection.fetchval(f"explain (analyze, buffers, format json) select {call}"))
    return plan[0]["Plan"]["Shared Hit Blocks"] + plan[0]["Plan"]["Shared Read Blocks"]


async def test_updates_within_one_delay_give_one_request_per_key(harness, latest):
    for key in "abc":
        await latest.post(*names(key, 50), key=key)
    assert (await latest.drain(), await latest.replaced()) == ([], {})
    assert (await harness.count("order_timers"), await harness.count("order_marks")) == (3, 0)
    assert 0 < (await latest.store.release()).next_timer_seconds <= 60

    await latest.wait(60)
    assert await latest.drain() == ["a49", "b49", "c49"]
    assert await latest.replaced() == {name: f"{key}49" for key in "abc" for name in names(key, 49)}
    assert latest.closed.total() == 147
    assert await harness.count("receipts where outcome is null") == await harness.count("order_timers") == 0


async def test_caller_that_waits_for_a_replaced_event_sees_it_closed(harness, latest):
    await latest.post("a1", "a2")
    path = f"/v1/receipts/{latest.accepted['a1']['receipt_id']}"
    waiting = asyncio.create_task(call(harness.app, "GET", f"{path}/wait", stays_connected=True))
    await latest.wait(60)
    await latest.sequence()
    assert (await waiting).json()["outcome"] is not None


async def test_pull_consumer_gets_the_newest_without_a_dispatcher(harness):
    consumer = await Consumer.create(harness, ordering="key", latest_only=True)
    for name in ("a1", "a2"):
        await harness.post_event(idempotency_key=name, relay_ordering_key="k")
    assert [each["event_id"] for each in await consumer.receive(max=10, wait_seconds=0)] == ["a2"]
    assert [each.count for each in harness.recorder.of_type(ReceiptsClosed)] == [1]


async def test_key_that_is_never_quiet_is_sent_once_per_delay(latest):
    sent = []
    for name in names("a", 9):
        await latest.post(name)
        await latest.wait(20)
        sent += await latest.drain()
    assert sent == ["a2", "a5", "a8"]


async def test_survivors_of_different_types_keep_their_order(latest):
    await latest.post("a1", "b1", "c1", "b2", "a2")
    await latest.wait(60)
    assert await latest.drain() == ["c1", "b2", "a2"]


async def test_busy_type_gets_a_turn_although_others_are_always_ahead(harness, latest):
    latest.delay = 0
    await latest.post("a0", "b0", "c0")
    sent = []
    for number, other in enumerate("defghijklmno", start=1):
        await latest.post(f"{other}0", f"a{number}")
        ((name, claimed),) = (await latest.claim()).items()
        sent.append(name[0])
        await succeed(harness, claimed)
    assert "a" in sent


async def test_busy_type_gets_a_turn_although_a_slow_endpoint_leaves_it_unclaimed(harness, latest):
    latest.delay = 0
    await latest.post("a0")
    sent = []
    for number in range(1, 9):
        await latest.sequence()
        await latest.post(f"b{number}", f"a{number}")
        ((name, claimed),) = (await latest.claim()).items()
        sent.append(name[0])
        await succeed(harness, claimed)
    assert set(sent) == {"a", "b"}


@pytest.mark.parametrize("delay", [0, 60])
async def test_busy_key_keeps_its_place_in_the_endpoints_backlog(harness, latest, delay):
    latest.delay = delay
    sent = []
    for number in range(4):
        await latest.post(f"c{number}", key=f"quiet{number}")
        await latest.wait(60)
        await latest.sequence()
        await latest.post(f"a{number}")
        await latest.wait(60)
        await latest.sequence()
        if number:
            (claimed,) = (await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=60)).deliveries
            sent.append(claimed.event_id)
            await succeed(harness, claimed)
    assert sent == ["c0", "a2", "c1"]


async def test_busy_type_gets_a_turn_although_it_always_follows_a_replaced_event(harness, latest):
    latest.delay = 0
    await latest.post("b0", "a0")
    sent = []
    for number, (previous, other) in enumerate(pairwise("bcdefghij"), start=1):
        await latest.post(f"{previous}1", f"{other}0", f"a{number}")
        ((name, claimed),) = (await latest.claim()).items()
        sent.append(name[0])
        await succeed(harness, claimed)
    assert "a" in sent


async def test_failing_endpoint_always_gets_the_newest_event(harness, latest):
    for number in range(6):
        await latest.post(f"a{number}0")
        await latest.sequence()
        await latest.post(f"a{number}1")
        await latest.wait(60)
        ((name, claimed),) = (await latest.claim()).items()
        assert name == f"a{number}1"
        await fail(harness, claimed)


async def test_type_that_has_lost_its_turns_is_replaced_after_it_fails(harness, latest):
    latest.delay = 0
    await latest.post("a0")
    for number in range(1, 9):
        await latest.post(f"b{number}", f"a{number}")
        ((name, claimed),) = (await latest.claim()).items()
        if name[0] == "a":
            break
        await succeed(harness, claimed)
    await fail(harness, claimed)
    assert await latest.drain() == [f"b{number}", f"a{number}"]


async def test_waiting_for_a_lock_is_not_a_lost_turn(harness, latest):
    latest.delay = 0
    await latest.post("a1", "b1", "a2")
    claimed = await latest.claim()
    await latest.post("a3")
    await succeed(harness, claimed["b1"])
    async with harness.database.transaction() as connection:
        await connection.execute("select from deliveries where id = $1 for update", await latest.delivery("a3"))
        for _ in range(3):
            assert await latest.claim() == {}
    assert await latest.drain() == ["a3"]


async def test_series_that_takes_several_steps_keeps_its_place_in_the_backlog(harness, latest):
    latest.delay = 0
    for name, key in (("a0", "k"), ("c0", "quiet")):
        await latest.post(name, key=key)
        await latest.sequence()
    await latest.post(*names("a1", 9))
    await latest.sequence(batch=1)
    (claimed,) = (await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=60)).deliveries
    assert claimed.event_id == "a18"


@pytest.mark.parametrize("delay", [0, 60])
async def test_due_event_is_found_among_many_scheduled_ones(latest, delay):
    latest.delay = delay
    await latest.post(*names("a1", 120), deliver_in=6000)
    await latest.post("a2")
    await latest.post(*names("a3", 120), deliver_in=6000)
    await latest.sequence()
    await latest.wait(delay)
    assert await latest.drain() == ["a2"]
    await latest.wait(6000)
    assert await latest.drain() == ["a3119"]


@pytest.mark.parametrize("change", [{"latest_only": False}, {"on_dead_letter": "skip"}])
async def test_change_of_options_keeps_a_retrys_backoff(harness, latest, change):
    latest.delay = 0
    await latest.post("a1", "b1")
    await fail(harness, (await latest.claim())["a1"])
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where attempts > 0")
    assert (await harness.send("PATCH", f"{ENDPOINTS}/{latest.endpoint['id']}", change)).status == 200
    assert await latest.drain() == []
    await latest.turn(on=True)
    assert await latest.drain() == []
    await latest.wait(3600)
    assert await latest.drain() == ["a1", "b1"]


async def test_replacement_that_rolls_back_is_repeated_by_another_sequencer(harness, latest):
    await latest.post("a1", "a2")
    await latest.sequence()
    await latest.wait(60)
    async with harness.database.connection() as connection:
        await connection.execute("begin; select from advance_order_keys(100, '')")
        assert (await latest.store.release()).released == 0
        await connection.execute("rollback")
    assert await latest.replaced() == {}
    assert await latest.drain() == ["a2"]


async def test_event_that_is_being_canceled_replaces_nothing(harness, latest):
    latest.delay = 0
    await latest.post("a1", "a2")
    async with harness.database.transaction() as connection:
        await connection.execute("select cancel_deliveries(array[$1::uuid], null)", await latest.delivery("a2"))
        assert await latest.drain() == []
    assert await latest.drain() == ["a1"]


@pytest.mark.parametrize("action", ["cancel", "erase"])
async def test_ending_a_survivor_revives_nothing_and_frees_the_key(latest, action):
    latest.delay = 0
    for batch in (("a1", "a2"), ("a3", "b1")):
        await latest.post(*batch)
        await latest.sequence()
    await getattr(latest, action)("a3")
    assert await latest.drain() == ["b1"]
    assert await latest.replaced() == {"a1": "a2", "a2": "a3"}


async def test_only_the_same_key_replaces_and_events_without_one_stay(harness):
    latest = await LatestOnly.create(harness, ordering="endpoint", delay=0)
    for name, key in (("a1", "x"), ("a2", None), ("a3", "y"), ("a4", None), ("a5", "x")):
        await latest.post(name, key=key)
    assert await latest.drain() == ["a2", "a3", "a4", "a5"]


async def test_colliding_hashes_replace_nothing(harness, latest):
    await latest.post("a1", "b1", key="x")
    await latest.post("a2", key="y")
    await latest.post("a3", key="x")
    await harness.sql("update deliveries set order_key = 1, series = 1")
    await harness.sql("update order_marks set order_key = 1")
    await latest.wait(60)
    assert await latest.drain() == ["b1", "a2", "a3"]


@pytest.mark.parametrize("provisional", [["a1"], ["a2"], ["a3"], ["a1", "a3"], ["a1", "a2", "a3"]])
async def test_journal_order_decides_between_provisional_and_real_numbers(harness, latest, provisional):
    await latest.post("a1", "a2", "a3")
    await harness.sql(PROVISIONAL, provisional)
    await latest.wait(60)
    assert await latest.drain() == ["a3"]


async def test_event_replaces_nothing_before_its_own_time(latest):
    await latest.post("a1", "a2")
    await latest.post("a3", deliver_in=600)
    await latest.wait(60)
    assert await latest.drain() == ["a2"]
    await latest.wait(540)
    assert await latest.drain() == ["a3"]


async def test_later_event_replaces_a_scheduled_one_after_its_own_delay(latest):
    await latest.post("a1", deliver_in=6000)
    await latest.post("a2")
    assert await latest.drain() == []
    await latest.wait(60)
    assert await latest.drain() == ["a2"]


async def test_scheduled_event_replaces_a_released_one_when_its_time_comes(latest):
    await latest.post("a1")
    await latest.post("a2", deliver_in=600)
    for seconds in (60, 540):
        await latest.wait(seconds)
        await latest.sequence()
    assert await latest.drain() == ["a2"]


async def test_endpoint_that_takes_nothing_gets_only_the_newest_afterward(latest):
    for number in range(6):
        for kind in "ab":
            await latest.post(f"{kind}{number}")
            await latest.wait(60)
            await latest.sequence()
    await latest.post("b6", "b7")
    assert await latest.drain() == ["a5", "b7"]


async def test_delivery_in_flight_is_replaced_only_after_it_fails(harness, latest):
    await latest.post("a1")
    await latest.wait(60)
    claimed = await latest.claim()
    await latest.post("a2")
    assert (await latest.claim(), await latest.replaced()) == ({}, {})

    await fail(harness, claimed["a1"])
    assert (await latest.drain(), await latest.replaced()) == ([], {"a1": "a2"})
    await latest.wait(60)
    assert await latest.drain() == ["a2"]


async def test_resend_neither_replaces_nor_is_replaced(latest):
    await latest.post("a1", "a2")
    await latest.wait(60)
    assert await latest.drain() == ["a2"]
    await latest.post("a3", "a4")
    await latest.sequence()
    for name in ("a2", "a4"):
        await latest.resend(name)
    await latest.wait(60)
    assert await latest.drain() == ["a2", "a3", "a4"]


async def test_replayed_events_are_all_sent(harness):
    for name in ("a1", "a2"):
        await harness.post_event(idempotency_key=name, relay_ordering_key="k")
    latest = await LatestOnly.create(harness)
    replay = {"since": "2020-01-01", "mode": "missing"}
    await harness.send("POST", f"{ENDPOINTS}/{latest.endpoint['id']}/replays", replay)
    await ReplaySteps(harness.database, entropy=os.urandom).take_step()
    assert await latest.drain() == ["a1", "a2"]


async def test_erased_and_void_events_replace_nothing(harness, latest):
    await latest.post("a1", "a2", "a3")
    await latest.erase("a2")
    assert await harness.sql(VOID, "a3") == [("void",)]
    await latest.wait(60)
    assert await latest.drain() == ["a1"]


async def test_event_that_has_replaced_another_is_not_voided(harness, latest):
    await latest.post("a1", "a2")
    await latest.wait(60)
    await latest.sequence()
    assert await harness.sql(VOID, "a2") == [("unknown",)]
    assert await latest.drain() == ["a2"]


async def test_event_that_commits_during_a_replacement_is_sent(harness, latest):
    latest.delay = 0
    await latest.post("a1", "a2")
    async with harness.database.transaction() as connection:
        await connection.execute("select from advance_order_keys(100, '')")
        await latest.post("a3")
    assert await latest.drain() == ["a3"]


@pytest.mark.parametrize(
    "lock",
    [
        "select from receipts where event_id = 'a1' for share",
        "select from receipts where event_id = 'a2' for share",
        "select from deliveries d join receipts r on r.id = d.receipt_id where r.event_id = 'a1' for update of d",
        "select from deliveries d join receipts r on r.id = d.receipt_id where r.event_id = 'a3' for update of d",
    ],
)
async def test_locked_row_delays_only_its_key(harness, latest, lock):
    latest.delay = 0
    await latest.post("a1", "a2", "a3")
    await latest.post("b1", "b2", key="other")
    async with harness.database.transaction() as connection:
        await connection.execute(lock)
        assert await latest.drain() == ["b2"]
    assert await latest.drain() == ["a3"]


async def test_option_applies_to_the_backlog(latest):
    await latest.turn(on=False)
    await latest.post(*names("a", 20))
    await latest.sequence()
    await latest.turn(on=True)
    await latest.wait(60)
    assert await latest.drain() == ["a19"]

    await latest.post(*names("b", 10))
    await latest.sequence()
    await latest.turn(on=False)
    assert await latest.drain() == []
    await latest.wait(60)
    assert await latest.drain() == names("b", 10)


async def test_long_series_is_replaced_in_bounded_steps_beside_other_tenants(harness, organization):
    organization.act_in("ada")
    busy = await LatestOnly.create(harness, delay=0)
    await busy.post(*names("a", 200))
    organization.act_in("bob")
    quiet = await LatestOnly.create(harness, delay=0, name="quiet")
    await quiet.post("b1", "b2")

    assert (await busy.store.release(batch=4)).released == 1
    assert len(await busy.replaced()) <= 8
    assert sorted(await busy.drain(batch=4)) == ["a199", "b2"]


@pytest.mark.own_database
async def test_idle_cost_ignores_waiting_keys(harness, latest):
    add_timers = """
        insert into order_timers (endpoint_id, order_key, tenant, wake_at)
        select gen_random_uuid(), n, 'default', now() + interval '1 hour' from generate_series(1, $1::integer) n
    """
    blocks = []
    for count in (1, 1, 20_000):
        await harness.sql(add_timers, count)
        await blocks_read(harness, "advance_order_keys(200, '')")
        blocks.append(await blocks_read(harness, "advance_order_keys(200, '')"))
    assert blocks[2] <= blocks[1] + 3


@pytest.mark.own_database
async def test_cost_of_a_step_ignores_the_length_of_the_series(harness, latest):
    latest.delay = 0
    blocks = []
    for start, batches in ((0, 1), (1, 1), (2, 15)):
        for batch in range(start, start + batches):
            await latest.post(*names(f"a{batch}-", 200))
        blocks.append(await blocks_read(harness, "advance_order_keys(2, '')"))
    assert blocks[2] < 2 * blocks[1]


@pytest.mark.own_database
async def test_plans_for_a_small_table_do_not_read_the_endpoints_backlog(harness, latest):
    rows_read = "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname ~ '^deliveries'"
    reads = []
    async with harness.database.connection() as connection:
        for key, backlog in (("a", 1), ("b", 500)):
            await latest.post(*names(key.upper(), backlog), key=None)
            await latest.post(f"{key}1", f"{key}2", key=key)
            async with connection.transaction():
                before = await connection.fetchval(rows_read)
                await connection.execute("select from advance_order_keys(100, '')")
                reads.append(await connection.fetchval(rows_read) - before)
    assert 0 < reads[1] < reads[0] + 50
