"""Reading signals: values are exact and scoped to one tenant."""

import asyncio
import os
from collections.abc import Mapping
from dataclasses import replace

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import SignalVerdict
from relay.store.db.database import Database
from relay.store.dead_letters.redrive import RedriveStore
from relay.store.maintenance.health import HealthStore
from relay.store.queue.acks import AckStore
from relay.store.queue.deliveries import Queue
from relay.store.signals.signals import SignalStore
from relay.store.signals.workload import MAX_ACCEPTED, MAX_CONSUMERS, BlockedEndpoints, WorkloadEndpoint
from tests.store.dead_letters.redriving import redrive_receipt
from tests.store.harness import TENANT, UNLIMITED, Harness, attempt, event, new_id
from tests.store.states import VOID

OTHER = "acct_other"


@pytest.fixture
def store(harness: Harness) -> SignalStore:
    return SignalStore(harness.database)


@pytest.fixture
def redrives(harness: Harness) -> RedriveStore:
    return RedriveStore(harness.database, entropy=os.urandom, key_retention_seconds=3600.0)


async def inflow(store: SignalStore, tenant: str = TENANT) -> dict[str, Mapping[DeadReason, int]]:
    """Return the dead letters of the last 15 minutes by endpoint and reason."""
    return {each.consumer: each.reasons for each in (await store.read(tenant)).inflow if each.letters}


async def dead_letter(world: Harness, number: int, reason: DeadReason = DeadReason.EXHAUSTED) -> None:
    claimed = (await world.claim(batch=number)).deliveries
    assert len(claimed) == number
    await world.record(
        *(attempt(each, DeliveryTransition.DEAD_LETTER, dead=reason, reason="server_error") for each in claimed)
    )


async def test_inflow_is_same_before_and_after_aggregation(harness: Harness, store: SignalStore) -> None:
    one, two = await harness.add_endpoints(2)
    names = {row["id"]: row["name"] for row in await harness.sql("select id, name from endpoints")}
    await harness.enqueue(3, one)
    await dead_letter(harness, 3)
    await harness.enqueue(2, two)
    await dead_letter(harness, 2, DeadReason.REFUSED)
    expected = {names[one]: {DeadReason.EXHAUSTED: 3}, names[two]: {DeadReason.REFUSED: 2}}
    assert await inflow(store) == expected
    assert await store.aggregate_dead_letters() == 5
    assert await inflow(store) == expected


async def test_unrouted_event_is_counted_and_critical(harness: Harness, store: SignalStore) -> None:
    await harness.append(event(to=()), event(to=()))
    (found,) = (await store.read(TENANT)).inflow
    assert (found.consumer, found.reasons) == ("", {DeadReason.NO_ROUTE: 2})
    assert found.verdict is SignalVerdict.PAGE
    assert (await store.read(TENANT)).depth.dead == 2


async def test_redriven_dead_letter_counts_each_time_it_fails(
    harness: Harness, store: SignalStore, redrives: RedriveStore
) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    (receipt,) = await harness.enqueue(1, endpoint)
    await dead_letter(harness, 1)
    await redrive_receipt(redrives, receipt)
    assert await inflow(store) == {"consumer-0": {DeadReason.EXHAUSTED: 1}}
    await dead_letter(harness, 1)
    assert await inflow(store) == {"consumer-0": {DeadReason.EXHAUSTED: 2}}


async def test_inflow_includes_removed_endpoints_and_missing_acks(harness: Harness, store: SignalStore) -> None:
    gone, silent = await harness.add_endpoints(2)
    await harness.enqueue(2, gone)
    await harness.sql("update endpoints set removed_at = now() where id = $1", gone)
    await harness.queue.dead_letter_removed(batch=10)
    await harness.enqueue(1, silent)
    (claimed,) = (await harness.claim(batch=1)).deliveries
    await harness.record(attempt(claimed, DeliveryTransition.RECEIVE))
    await harness.sql("update deliveries set received_at = now() - interval '1 hour' where received_at is not null")
    await AckStore(harness.database).reconcile(batch=10, deadline_seconds=1.0, max_generations=1)
    names = {row["id"]: row["name"] for row in await harness.sql("select id, name from endpoints")}
    assert await inflow(store) == {
        names[gone]: {DeadReason.ENDPOINT_REMOVED: 2},
        names[silent]: {DeadReason.EXHAUSTED: 1},
    }


async def test_rolled_back_dead_letter_is_not_counted(harness: Harness, store: SignalStore) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    async with harness.database.connection() as connection:
        transaction = connection.transaction()
        await transaction.start()
        await connection.execute("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
        await transaction.rollback()
    assert await inflow(store) == {}


async def test_concurrent_aggregation_counts_each_dead_letter_once(
    harness: Harness, store: SignalStore, database_dsn: str
) -> None:
    endpoints = await harness.add_endpoints(4)
    for endpoint in endpoints:
        await harness.enqueue(50, endpoint)
    pools = [await Database.connect(database_dsn, name="other", size=4) for _ in range(2)]
    done = asyncio.Event()

    async def dead_letter_all(database: Database) -> None:
        queue = Queue(database, database)
        while claimed := (await Harness.for_database(database).claim(batch=7)).deliveries:
            await queue.record(
                [attempt(each, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED) for each in claimed]
            )

    async def aggregate(database: Database) -> None:
        while not done.is_set():
            await SignalStore(database).aggregate_dead_letters()

    aggregating = [asyncio.create_task(aggregate(each)) for each in pools]
    async with asyncio.timeout(30):
        await asyncio.gather(*(dead_letter_all(each) for each in pools))
    done.set()
    await asyncio.gather(*aggregating)
    found = await inflow(store)
    assert found == {f"consumer-{index}": {DeadReason.EXHAUSTED: 50} for index in range(4)}
    for each in pools:
        await each.close()


async def test_inflow_covers_fifteen_minutes(harness: Harness, store: SignalStore) -> None:
    await harness.append(event(to=()))
    await store.aggregate_dead_letters()
    await harness.sql("update dead_letter_minutes set minute = minute - interval '14 minutes'")
    assert await inflow(store) == {"": {DeadReason.NO_ROUTE: 1}}
    await harness.sql("update dead_letter_minutes set minute = minute - interval '1 minute'")
    assert await inflow(store) == {}


async def test_inflow_excludes_future_timestamps(harness: Harness, store: SignalStore) -> None:
    await harness.append(event(to=()))
    await harness.sql("update dead_letters_noted set at = at + interval '1 hour'")
    assert await inflow(store) == {}
    await store.aggregate_dead_letters()
    assert await inflow(store) == {}


async def test_signals_are_isolated_by_tenant(harness: Harness, store: SignalStore) -> None:
    await harness.add_tenant(OTHER, 3)
    endpoint = await harness.add_endpoint(tenant=OTHER)
    await harness.append(event(to=(endpoint,), tenant=OTHER), event(to=(), tenant=OTHER))
    await harness.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'")
    await store.add_acks({OTHER: 60})
    read = await store.read(TENANT)
    assert (read.inflow, read.oldest_receipt, read.accepted_per_second, read.queues.gates) == ([], None, 0.0, {})
    assert (read.depth.pending, read.depth.dead, read.acked_per_second) == (0, 0, 0.0)
    theirs = await store.read(OTHER)
    assert (theirs.depth.pending, len(theirs.inflow), theirs.queues.open_breakers) == (1, 1, 1)


async def test_oldest_open_receipt_matches_gauge(harness: Harness, store: SignalStore) -> None:
    endpoints = await harness.add_endpoints(2)
    old = min(await harness.enqueue(2, endpoints[0]))
    await harness.enqueue(1, endpoints[1])
    await harness.sql("update journal set committed_at = now() - interval '400 seconds' where receipt_id = $1", old)
    read = await store.read(TENANT)
    assert read.oldest_receipt.id == old
    assert 400 <= read.oldest_open.value < 460
    assert read.oldest_open.verdict is SignalVerdict.WARN
    async with HealthStore(harness.database).reporting() as reporting:
        assert reporting is not None
        assert 400 <= (await reporting.measure()).oldest_open_receipt_age < 460


_BEGAN = "update deliveries set generation_started_at = now() - interval '1 hour' where endpoint_id = $1"
_RECEIVED = "update deliveries set status = 'in_flight', received_at = now() where endpoint_id = $1"
_LONG_AGO = "update deliveries set received_at = now() - interval '6 minutes' where endpoint_id = $1"
_DEAD = "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() where endpoint_id = $1"
_ACCEPTS_OTHERS = "update endpoint_state set last_success_at = now() where endpoint_id = $1"
_OWN_WINDOW = "update endpoints set retry = jsonb_build_object('window_seconds', 7200) where id = $1"
_PRESET = "update endpoints set retry = jsonb_build_object('preset', 'patient') where id = $1"


@pytest.mark.parametrize(
    ("changes", "counts"),
    [
        pytest.param([], True, id="untried"),
        pytest.param([_BEGAN.replace("1 hour", "10 minutes")], True, id="inside the window"),
        pytest.param([_BEGAN], False, id="past the window"),
        pytest.param([_BEGAN, _ACCEPTS_OTHERS], True, id="past the window, in a backlog"),
        pytest.param([_BEGAN, _OWN_WINDOW], True, id="inside its own window"),
        pytest.param([_BEGAN.replace("1 hour", "3 hours"), _OWN_WINDOW], False, id="past its own window"),
        pytest.param([_BEGAN, _PRESET], True, id="inside the window of the preset"),
        pytest.param([_BEGAN.replace("1 hour", "30 days"), _PRESET], False, id="past the window of the preset"),
        pytest.param([_BEGAN, _RECEIVED], True, id="awaits its ack"),
        pytest.param([_RECEIVED, _LONG_AGO], False, id="past the deadline of its ack"),
        pytest.param(["update endpoints set status = 'paused' where id = $1"], False, id="paused"),
        pytest.param(
            ["update endpoints set status = 'disabled', status_cause = 'gone' where id = $1"], False, id="disabled"
        ),
        pytest.param(["update endpoints set removed_at = now() where id = $1"], False, id="removed"),
        pytest.param([_DEAD], False, id="dead"),
    ],
)
async def test_signal_and_gauge_agree_on_open_receipts(
    harness: Harness, store: SignalStore, changes: list[str], *, counts: bool
) -> None:
    """The same rule is implemented in `oldest_open` and `measure_queue`."""
    endpoints = await harness.add_endpoints(2)
    for endpoint, hours in zip(endpoints, (2, 1), strict=True):
        (receipt,) = await harness.enqueue(1, endpoint)
        aged = "update journal set committed_at = now() - $2 * interval '1 hour' where receipt_id = $1"
        await harness.sql(aged, receipt, hours)
    await harness.sql("update endpoint_state set answered_at = null")
    for change in changes:
        await harness.sql(change, endpoints[0])
    async with HealthStore(harness.database).reporting() as reporting:
        assert reporting is not None
        gauge = (await reporting.measure()).oldest_open_receipt_age
    signal = (await store.read(TENANT)).oldest_open.value
    assert signal is not None
    assert signal // 3600 == gauge // 3600 == (2 if counts else 1)


async def test_oldest_open_receipt_ignores_paused_endpoint(harness: Harness, store: SignalStore) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    await harness.sql("update endpoints set status = 'paused'")
    read = await store.read(TENANT)
    assert (read.oldest_receipt, read.oldest_open.value) == (None, 0.0)
    assert read.oldest_open.verdict is SignalVerdict.NORMAL


async def test_commit_percentile_covers_all_workers_for_five_minutes(
    harness: Harness, store: SignalStore, database_dsn: str
) -> None:
    other = await Database.connect(database_dsn, name="other", size=1)
    fast, slow = [0] * signals.BUCKETS, [0] * signals.BUCKETS
    fast[signals.bucket_index(0.007)] = 980
    slow[signals.bucket_index(0.055)] = 20
    await store.add_commits(fast)
    await SignalStore(other).add_commits(slow)
    read = await store.read(TENANT)
    assert read.commits == 1000
    assert read.commit.value == pytest.approx(0.055, rel=0.1)
    assert read.commit.verdict is SignalVerdict.PAGE
    await harness.sql("update commit_minutes set minute = minute - interval '6 minutes'")
    assert (await store.read(TENANT)).commit.verdict is SignalVerdict.UNKNOWN
    await other.close()


async def test_rates_cover_last_minute(harness: Harness, store: SignalStore) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(30, endpoint)
    await store.add_acks({TENANT: 120})
    await harness.sql("update acks_counted set at = at - interval '30 seconds'")
    read = await store.read(TENANT)
    assert read.accepted_per_second == pytest.approx(0.5)
    assert read.acked_per_second == pytest.approx(2.0)


async def test_rate_above_count_limit_is_estimated_from_elapsed_time(harness: Harness, store: SignalStore) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.sql(
        "insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)"
        " select overlay(gen_random_uuid()::text placing left(n, 8) || '-' || right(n, 4) || '-7' from 1)::uuid, $1,"
        "        now()::date, 'e', 'a', 1, 1"
        " from (select lpad(to_hex(floor(extract(epoch from now()) * 1000)::bigint - g / 2), 12, '0') as n"
        "       from generate_series(1, $2::integer) g) x",
        TENANT,
        2 * MAX_ACCEPTED,
    )
    read = await store.read(TENANT)
    # Averaged over the whole minute, the rate would be 33 per second. It drops if the read is delayed.
    assert 100 < read.accepted_per_second < 2500, endpoint


async def test_blocked_endpoints_are_grouped_by_reason(harness: Harness, store: SignalStore) -> None:
    paused, disabled, broken, late, healthy = [
        await harness.add_endpoint(replace(UNLIMITED, name=name))
        for name in ("paused", "disabled", "broken", "late", "fine")
    ]
    for endpoint in (paused, disabled, broken, late):
        await harness.enqueue(1, endpoint)
    await harness.sql("update endpoints set status = name::endpoint_status where id = any ($1)", [paused, disabled])
    await harness.sql(
        "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour' where endpoint_id = $1",
        broken,
    )
    await harness.sql("update deliveries set due_at = now() - interval '90 seconds' where endpoint_id = $1", late)
    read = await store.read(TENANT)
    assert read.queues.gates == {
        "breaker": BlockedEndpoints(1, [WorkloadEndpoint("broken", broken, TENANT, "default")]),
        "paused": BlockedEndpoints(1, [WorkloadEndpoint("paused", paused, TENANT, "default")]),
        "disabled": BlockedEndpoints(1, [WorkloadEndpoint("disabled", disabled, TENANT, "default")]),
    }
    assert (read.queues.open_breakers, read.queues.with_open_breaker) == (
        1,
        [WorkloadEndpoint("broken", broken, TENANT, "default")],
    )
    assert 90 <= read.queues.late_seconds < 150
    assert read.depth.pending == 4, healthy


async def test_blocked_endpoints_are_all_counted_and_first_are_listed(harness: Harness, store: SignalStore) -> None:
    for endpoint in await harness.add_endpoints(MAX_CONSUMERS + 5):
        await harness.enqueue(1, endpoint)
    await harness.sql("update endpoints set status = 'paused'")
    blocked = (await store.read(TENANT)).queues.gates["paused"]
    names = [each.consumer for each in blocked.first]
    assert (blocked.total, len(names)) == (MAX_CONSUMERS + 5, MAX_CONSUMERS)
    assert names == sorted(names)


async def test_recently_seen_dispatchers_are_counted(harness: Harness, store: SignalStore, health: HealthStore) -> None:
    await health.record_heartbeat(new_id(), "dispatcher")
    await health.record_heartbeat(new_id(), "dispatcher")
    await harness.sql(
        "update heartbeats set reported_at = now() - interval '1 hour'"
        " where process = (select max(process::text)::uuid from heartbeats)"
    )
    assert (await store.read(TENANT)).dispatchers == 1


@pytest.mark.parametrize("is_added_up", [False, True], ids=["noted", "aggregated"])
async def test_void_event_counts_as_dead_letter_only_when_revived(
    harness: Harness, store: SignalStore, is_added_up: bool
) -> None:
    """The event is unrouted and was not confirmed by the quorum."""
    await harness.append(event(to=()))
    if is_added_up:
        await store.aggregate_dead_letters()
    assert [each.letters for each in (await store.read(TENANT)).inflow] == [1]
    receipt = await harness.value("select id from receipts")
    assert await harness.value(VOID, [receipt]) == "void"
    assert (await store.read(TENANT)).inflow == []
    if is_added_up:
        await store.aggregate_dead_letters()
    assert (await store.read(TENANT)).inflow == []
    await harness.sql("select revive_events($1::uuid[])", [receipt])
    await store.aggregate_dead_letters()
    assert [each.letters for each in (await store.read(TENANT)).inflow] == [1]
