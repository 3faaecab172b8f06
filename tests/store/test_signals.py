"""Reading signals: values are exact and scoped to one tenant."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Mapping
from dataclasses import replace

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import SignalVerdict
from relay.store.db.database import Database
from relay.store.dead_letters.redrive import Redrives
from relay.store.history.signals import MOST_ACCEPTED, MOST_CONSUMERS, ClosedLanes, Lane, Signals
from relay.store.maintenance.health import Health
from relay.store.queue.acks import Acks
from relay.store.queue.deliveries import Queue
from tests.store.reuse import own_database, reuse_database
from tests.store.test_redrive import redrive_receipt
from tests.store.world import TENANT, WIDE, World, attempt, event, new_id

pytestmark = reuse_database

OTHER = "acct_other"


@pytest.fixture
def store(world: World) -> Signals:
    return Signals(world.database)


@pytest.fixture
def redrives(world: World) -> Redrives:
    return Redrives(world.database, entropy=os.urandom, key_retention_seconds=3600.0)


async def inflow(store: Signals, tenant: str = TENANT) -> dict[str, Mapping[DeadReason, int]]:
    """Return the dead letters of the last 15 minutes by endpoint and reason."""
    return {each.consumer: each.reasons for each in (await store.read(tenant)).inflow if each.letters}


async def bury(world: World, number: int, reason: DeadReason = DeadReason.EXHAUSTED) -> None:
    claimed = (await world.claim(batch=number)).deliveries
    assert len(claimed) == number
    await world.record(*(attempt(each, DeliveryMove.BURY, dead=reason, reason="server_error") for each in claimed))


async def test_what_dies_is_counted_by_its_consumer_and_reason_before_and_after_it_is_added_up(
    world: World, store: Signals
) -> None:
    one, two = await world.add_endpoints(2)
    names = {row["id"]: row["name"] for row in await world.sql("select id, name from endpoints")}
    await world.owe(3, one)
    await bury(world, 3)
    await world.owe(2, two)
    await bury(world, 2, DeadReason.REFUSED)
    expected = {names[one]: {DeadReason.EXHAUSTED: 3}, names[two]: {DeadReason.REFUSED: 2}}
    assert await inflow(store) == expected
    assert await store.add_up_dead_letters() == 5
    assert await inflow(store) == expected


async def test_an_event_that_no_endpoint_wants_is_counted_and_pages(world: World, store: Signals) -> None:
    await world.append(event(to=()), event(to=()))
    (found,) = (await store.read(TENANT)).inflow
    assert (found.consumer, found.reasons) == ("", {DeadReason.NO_ROUTE: 2})
    assert found.verdict is SignalVerdict.PAGE
    assert (await store.read(TENANT)).depth.dead == 2


async def test_a_dead_letter_counts_whatever_becomes_of_it_and_again_when_it_dies_again(
    world: World, store: Signals, redrives: Redrives
) -> None:
    (lane,) = await world.add_endpoints(1)
    (receipt,) = await world.owe(1, lane)
    await bury(world, 1)
    await redrive_receipt(redrives, receipt)
    assert await inflow(store) == {"consumer-0": {DeadReason.EXHAUSTED: 1}}
    await bury(world, 1)
    assert await inflow(store) == {"consumer-0": {DeadReason.EXHAUSTED: 2}}


async def test_what_is_buried_with_its_endpoint_and_what_gets_no_ack_is_counted_too(
    world: World, store: Signals
) -> None:
    gone, silent = await world.add_endpoints(2)
    await world.owe(2, gone)
    await world.sql("update endpoints set removed_at = now() where id = $1", gone)
    await world.queue.bury_removed(batch=10)
    await world.owe(1, silent)
    (claimed,) = (await world.claim(batch=1)).deliveries
    await world.record(attempt(claimed, DeliveryMove.RECEIVE))
    await world.sql("update deliveries set received_at = now() - interval '1 hour' where received_at is not null")
    await Acks(world.database).reconcile(batch=10, deadline_seconds=1.0, most_generations=1)
    names = {row["id"]: row["name"] for row in await world.sql("select id, name from endpoints")}
    assert await inflow(store) == {
        names[gone]: {DeadReason.ENDPOINT_REMOVED: 2},
        names[silent]: {DeadReason.EXHAUSTED: 1},
    }


async def test_what_was_rolled_back_was_never_dead(world: World, store: Signals) -> None:
    (lane,) = await world.add_endpoints(1)
    await world.owe(1, lane)
    async with world.database.connection() as connection:
        transaction = connection.transaction()
        await transaction.start()
        await connection.execute("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
        await transaction.rollback()
    assert await inflow(store) == {}


@own_database
async def test_several_processes_that_bury_and_add_up_at_once_count_each_once(
    world: World, store: Signals, database_dsn: str
) -> None:
    lanes = await world.add_endpoints(4)
    for lane in lanes:
        await world.owe(50, lane)
    pools = [await Database.connect(database_dsn, name="other", size=4) for _ in range(2)]
    done = asyncio.Event()

    async def bury_all(database: Database) -> None:
        queue = Queue(database, database)
        while claimed := (await World.over(database).claim(batch=7)).deliveries:
            await queue.record([attempt(each, DeliveryMove.BURY, dead=DeadReason.EXHAUSTED) for each in claimed])

    async def add_up(database: Database) -> None:
        while not done.is_set():
            await Signals(database).add_up_dead_letters()

    adding = [asyncio.create_task(add_up(each)) for each in pools]
    async with asyncio.timeout(30):
        await asyncio.gather(*(bury_all(each) for each in pools))
    done.set()
    await asyncio.gather(*adding)
    found = await inflow(store)
    assert found == {f"consumer-{place}": {DeadReason.EXHAUSTED: 50} for place in range(4)}
    for each in pools:
        await each.close()


async def test_dead_letters_count_for_a_quarter_of_an_hour(world: World, store: Signals) -> None:
    await world.append(event(to=()))
    await store.add_up_dead_letters()
    await world.sql("update dead_letter_minutes set minute = minute - interval '14 minutes'")
    assert await inflow(store) == {"": {DeadReason.NO_ROUTE: 1}}
    await world.sql("update dead_letter_minutes set minute = minute - interval '1 minute'")
    assert await inflow(store) == {}


async def test_dead_letters_of_hours_to_come_by_a_clock_that_was_set_back_do_not_count_now(
    world: World, store: Signals
) -> None:
    await world.append(event(to=()))
    await world.sql("update dead_letters_noted set at = at + interval '1 hour'")
    assert await inflow(store) == {}
    await store.add_up_dead_letters()
    assert await inflow(store) == {}


async def test_nobody_reads_what_is_another_tenants(world: World, store: Signals) -> None:
    await world.add_tenant(OTHER, 3)
    lane = await world.add_endpoint(tenant=OTHER)
    await world.append(event(to=(lane,), tenant=OTHER), event(to=(), tenant=OTHER))
    await world.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'")
    await store.add_acks({OTHER: 60})
    read = await store.read(TENANT)
    assert (read.inflow, read.oldest_receipt, read.accepted_per_second, read.lanes.gates) == ([], None, 0.0, {})
    assert (read.depth.pending, read.depth.dead, read.acked_per_second) == (0, 0, 0.0)
    theirs = await store.read(OTHER)
    assert (theirs.depth.pending, len(theirs.inflow), theirs.lanes.open_breakers) == (1, 1, 1)


@own_database
async def test_the_oldest_open_receipt_is_the_one_that_the_gauge_tells_of(world: World, store: Signals) -> None:
    lanes = await world.add_endpoints(2)
    old = min(await world.owe(2, lanes[0]))
    await world.owe(1, lanes[1])
    await world.sql("update journal set committed_at = now() - interval '400 seconds' where receipt_id = $1", old)
    read = await store.read(TENANT)
    assert read.oldest_receipt == old
    assert 400 <= read.oldest_open.value < 460
    assert read.oldest_open.verdict is SignalVerdict.WARN
    async with Health(world.database).reporting() as reporting:
        assert reporting is not None
        assert 400 <= (await reporting.measure()).oldest_open_receipt_age < 460


_BEGAN = "update deliveries set generation_started_at = now() - interval '1 hour' where endpoint_id = $1"
_RECEIVED = "update deliveries set status = 'in_flight', received_at = now() where endpoint_id = $1"
_LONG_AGO = "update deliveries set received_at = now() - interval '6 minutes' where endpoint_id = $1"
_DEAD = "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() where endpoint_id = $1"
_OWN_WINDOW = "update endpoints set retry = jsonb_build_object('window_seconds', 7200) where id = $1"
_PRESET = "update endpoints set retry = jsonb_build_object('preset', 'patient') where id = $1"


@own_database
@pytest.mark.parametrize(
    ("changes", "counts"),
    [
        pytest.param([], True, id="untried"),
        pytest.param([_BEGAN.replace("1 hour", "10 minutes")], True, id="inside the window"),
        pytest.param([_BEGAN], False, id="past the window"),
        pytest.param([_BEGAN, _OWN_WINDOW], True, id="inside its own window"),
        pytest.param([_BEGAN.replace("1 hour", "3 hours"), _OWN_WINDOW], False, id="past its own window"),
        pytest.param([_BEGAN, _PRESET], True, id="inside the window of the preset"),
        pytest.param([_BEGAN.replace("1 hour", "30 days"), _PRESET], False, id="past the window of the preset"),
        pytest.param([_BEGAN, _RECEIVED], True, id="awaits its ack"),
        pytest.param([_RECEIVED, _LONG_AGO], False, id="past the deadline of its ack"),
        pytest.param(["update endpoints set status = 'paused' where id = $1"], False, id="paused"),
        pytest.param(["update endpoints set status = 'disabled' where id = $1"], False, id="disabled"),
        pytest.param(["update endpoints set removed_at = now() where id = $1"], False, id="removed"),
        pytest.param([_DEAD], False, id="dead"),
    ],
)
async def test_the_signal_and_the_gauge_agree_on_what_is_open(
    world: World, store: Signals, changes: list[str], *, counts: bool
) -> None:
    """The same rule is implemented in `oldest_open` and `measure_queue`."""
    lanes = await world.add_endpoints(2)
    for lane, hours in zip(lanes, (2, 1), strict=True):
        (receipt,) = await world.owe(1, lane)
        aged = "update journal set committed_at = now() - $2 * interval '1 hour' where receipt_id = $1"
        await world.sql(aged, receipt, hours)
    for change in changes:
        await world.sql(change, lanes[0])
    async with Health(world.database).reporting() as reporting:
        assert reporting is not None
        gauge = (await reporting.measure()).oldest_open_receipt_age
    signal = (await store.read(TENANT)).oldest_open.value
    assert signal is not None
    assert signal // 3600 == gauge // 3600 == (2 if counts else 1)


async def test_what_waits_for_a_person_is_not_the_oldest_open_receipt(world: World, store: Signals) -> None:
    (lane,) = await world.add_endpoints(1)
    await world.owe(1, lane)
    await world.sql("update endpoints set status = 'paused'")
    read = await store.read(TENANT)
    assert (read.oldest_receipt, read.oldest_open.value) == (None, 0.0)
    assert read.oldest_open.verdict is SignalVerdict.NORMAL


@own_database
async def test_commits_of_all_workers_of_the_last_five_minutes_make_one_percentile(
    world: World, store: Signals, database_dsn: str
) -> None:
    other = await Database.connect(database_dsn, name="other", size=1)
    fast, slow = [0] * signals.BUCKETS, [0] * signals.BUCKETS
    fast[signals.bucket_of(0.007)] = 980
    slow[signals.bucket_of(0.055)] = 20
    await store.add_commits(fast)
    await Signals(other).add_commits(slow)
    read = await store.read(TENANT)
    assert read.commits == 1000
    assert read.commit.value == pytest.approx(0.055, rel=0.1)
    assert read.commit.verdict is SignalVerdict.PAGE
    await world.sql("update commit_minutes set minute = minute - interval '6 minutes'")
    assert (await store.read(TENANT)).commit.verdict is SignalVerdict.UNKNOWN
    await other.close()


async def test_the_pace_is_that_of_the_last_minute(world: World, store: Signals) -> None:
    (lane,) = await world.add_endpoints(1)
    await world.owe(30, lane)
    await store.add_acks({TENANT: 120})
    await world.sql("update acks_counted set at = at - interval '30 seconds'")
    read = await store.read(TENANT)
    assert read.accepted_per_second == pytest.approx(0.5)
    assert read.acked_per_second == pytest.approx(2.0)


async def test_a_pace_of_more_than_is_counted_is_told_by_the_time_that_those_took(world: World, store: Signals) -> None:
    (lane,) = await world.add_endpoints(1)
    await world.sql(
        "insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)"
        " select overlay(gen_random_uuid()::text placing left(n, 8) || '-' || right(n, 4) || '-7' from 1)::uuid, $1,"
        "        now()::date, 'e', 'a', 1, 1"
        " from (select lpad(to_hex(floor(extract(epoch from now()) * 1000)::bigint - g / 2), 12, '0') as n"
        "       from generate_series(1, $2::integer) g) x",
        TENANT,
        2 * MOST_ACCEPTED,
    )
    read = await store.read(TENANT)
    # Averaged over the whole minute, the rate would be 33 per second. It drops if the read is delayed.
    assert 100 < read.accepted_per_second < 2500, lane


async def test_lanes_that_are_closed_late_or_have_an_open_breaker_are_told_with_their_gate(
    world: World, store: Signals
) -> None:
    paused, disabled, broken, late, fine = [
        await world.add_endpoint(replace(WIDE, name=name)) for name in ("paused", "disabled", "broken", "late", "fine")
    ]
    for lane in (paused, disabled, broken, late):
        await world.owe(1, lane)
    await world.sql("update endpoints set status = name::endpoint_status where id = any ($1)", [paused, disabled])
    await world.sql(
        "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour' where endpoint_id = $1",
        broken,
    )
    await world.sql("update deliveries set due_at = now() - interval '90 seconds' where endpoint_id = $1", late)
    read = await store.read(TENANT)
    assert read.lanes.gates == {
        "breaker": ClosedLanes(1, [Lane("broken", broken)]),
        "paused": ClosedLanes(1, [Lane("paused", paused)]),
        "disabled": ClosedLanes(1, [Lane("disabled", disabled)]),
    }
    assert (read.lanes.open_breakers, read.lanes.with_open_breaker) == (1, [Lane("broken", broken)])
    assert 90 <= read.lanes.late_seconds < 150
    assert read.depth.pending == 4, fine


async def test_of_many_closed_lanes_the_first_are_named_and_all_are_counted(world: World, store: Signals) -> None:
    for lane in await world.add_endpoints(MOST_CONSUMERS + 5):
        await world.owe(1, lane)
    await world.sql("update endpoints set status = 'paused'")
    closed = (await store.read(TENANT)).lanes.gates["paused"]
    names = [each.consumer for each in closed.first]
    assert (closed.lanes, len(names)) == (MOST_CONSUMERS + 5, MOST_CONSUMERS)
    assert names == sorted(names)


async def test_dispatchers_that_have_lately_reported_are_counted(world: World, store: Signals, health: Health) -> None:
    await health.beat(new_id(), "dispatcher")
    await health.beat(new_id(), "dispatcher")
    await world.sql(
        "update heartbeats set reported_at = now() - interval '1 hour'"
        " where process = (select max(process::text)::uuid from heartbeats)"
    )
    assert (await store.read(TENANT)).dispatchers == 1


VOID = """
select result from void_events($1::uuid[], pg_current_wal_insert_lsn(),
    ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint, 1, '{}', '')
"""


@pytest.mark.parametrize("is_added_up", [False, True], ids=["noted", "aggregated"])
async def test_an_event_that_is_void_is_no_dead_letter_and_one_that_is_revived_is(
    world: World, store: Signals, is_added_up: bool
) -> None:
    """The event is unrouted and was not confirmed by the quorum."""
    await world.append(event(to=()))
    if is_added_up:
        await store.add_up_dead_letters()
    assert [each.letters for each in (await store.read(TENANT)).inflow] == [1]
    receipt = await world.value("select id from receipts")
    assert await world.value(VOID, [receipt]) == "void"
    assert (await store.read(TENANT)).inflow == []
    if is_added_up:
        await store.add_up_dead_letters()
    assert (await store.read(TENANT)).inflow == []
    await world.sql("select revive_events($1::uuid[])", [receipt])
    await store.add_up_dead_letters()
    assert [each.letters for each in (await store.read(TENANT)).inflow] == [1]
