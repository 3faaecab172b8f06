"""Receipt counters stay correct when re-drives and discards race with other changes, in either order."""

import asyncio
import os
from collections.abc import Awaitable, Callable, Coroutine
from datetime import datetime
from itertools import product
from random import Random
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryTransition
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db.database import Database
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.redrive import NotRedrivable, RedriveStore, RedriveTransaction
from relay.store.request_keys.outcomes import StoredResponse
from tests.store.harness import TENANT, Harness, attempt, event, single_connection
from tests.support.variants import slow_after

DONE = StoredResponse(202, b"{}")
Work = Callable[[RedriveTransaction], Awaitable[object]]


async def perform(world: Harness, work: Work) -> None:
    """Run one re-drive or discard on the harness's database."""

    async def respond(redrive: RedriveTransaction) -> StoredResponse:
        await work(redrive)
        return DONE

    await RedriveStore(world.database, entropy=os.urandom, key_retention_seconds=60.0).perform(TENANT, None, respond)


class Scenario:
    """A receipt with a delivery in each state, and an unrouted receipt."""

    def __init__(self, receipt: UUID, unrouted: UUID, leased: ClaimedDelivery, delivered: UUID, endpoint: UUID) -> None:
        self.receipt = receipt
        self.unrouted = unrouted
        self.leased = leased
        self.delivered = delivered
        self.endpoint = endpoint


async def set_up(world: Harness) -> Scenario:
    """Create five deliveries: one with an expired lease, and one each dead, discarded, pending and delivered."""
    endpoints = [
        await world.add_endpoint(EndpointConfig(name=f"c{index}", url="http://h/", event_types=("never",)))
        for index in range(5)
    ]
    added = event()
    (receipt,) = await world.enqueue(1, *endpoints)
    await world.append(added)
    await world.add_endpoint(EndpointConfig(name="all", url="http://h/"))
    first, second, third, fourth, leased = (await world.claim(batch=5, lease=-1.0)).deliveries
    to_dead = DeliveryTransition.DEAD_LETTER
    await world.record(
        attempt(first, to_dead, dead=DeadReason.EXHAUSTED),
        attempt(second),
        attempt(third, DeliveryTransition.RETRY),
        attempt(fourth, to_dead, dead=DeadReason.REFUSED),
    )
    await perform(world, lambda redrive: redrive.bulk.discard(DeadLetterFilter(reason=DeadReason.REFUSED)))
    return Scenario(receipt, added.envelope.receipt_id, leased, second.id, first.endpoint_id)


async def redrive_receipt(world: Harness, scenario: Scenario) -> None:
    await perform(world, lambda redrive: redrive.receipt(scenario.receipt))


async def redrive_delivered(world: Harness, scenario: Scenario) -> None:
    await perform(world, lambda redrive: redrive.delivery(scenario.delivered))


async def redrive_leased(world: Harness, scenario: Scenario) -> None:
    try:
        await perform(world, lambda redrive: redrive.delivery(scenario.leased.id))
    except NotRedrivable:
        assert (await world.delivery(scenario.leased.id))["lease_token"] == scenario.leased.lease_token


async def redrive_unrouted(world: Harness, scenario: Scenario) -> None:
    await perform(world, lambda redrive: redrive.receipt(scenario.unrouted))


async def redrive_all(world: Harness, scenario: Scenario) -> None:
    await perform(world, lambda redrive: redrive.bulk.redrive(DeadLetterFilter()))


async def discard_all(world: Harness, scenario: Scenario) -> None:
    await perform(world, lambda redrive: redrive.bulk.discard(DeadLetterFilter()))


async def record_ack(world: Harness, scenario: Scenario) -> None:
    await world.record(attempt(scenario.leased))


async def record_dead_letter(world: Harness, scenario: Scenario) -> None:
    await world.record(attempt(scenario.leased, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))


async def reap(world: Harness, scenario: Scenario) -> None:
    await world.queue.reap(batch=10)


async def claim(world: Harness, scenario: Scenario) -> None:
    await world.claim(lease=-1.0)


async def remove(world: Harness, scenario: Scenario) -> None:
    await world.endpoints.remove(TENANT, scenario.endpoint)
    await world.queue.dead_letter_removed(batch=10)


CHANGES = (redrive_receipt, redrive_delivered, redrive_leased, redrive_unrouted, redrive_all, discard_all)
OTHERS = (*CHANGES, record_ack, record_dead_letter, reap, claim, remove)

# Every operation runs both first and second, against an operation that needs the same rows.
QUICK_PAIRS = (
    (redrive_receipt, record_ack),
    (redrive_delivered, record_dead_letter),
    (redrive_leased, reap),
    (redrive_unrouted, discard_all),
    (redrive_all, remove),
    (discard_all, redrive_unrouted),
    (redrive_receipt, claim),
    (record_ack, redrive_delivered),
    (record_dead_letter, redrive_all),
    (reap, redrive_leased),
    (claim, redrive_receipt),
    (remove, redrive_all),
)


async def assert_counts_consistent(world: Harness) -> None:
    """Assert that each receipt's counters match its deliveries, and that it is open only while one is outstanding."""
    wrong = await world.sql(
        "select r.*, d.* from receipts r cross join lateral ("
        " select count(*) as expected, count(*) filter (where status = 'delivered') as acked,"
        "  count(*) filter (where discarded_at is not null) as discarded,"
        "  bool_or(status <> 'delivered' and discarded_at is null) as is_pending"
        " from deliveries where receipt_id = r.id) d"
        " where r.expected <> d.expected or r.acked <> d.acked"
        "  or r.discarded <> case when d.expected = 0 and r.unrouted_at is null then 1 else d.discarded end"
        "  or (r.outcome is null) <> coalesce(d.is_pending, r.unrouted_at is not null)"
    )
    assert wrong == []


async def deliver_all(world: Harness) -> None:
    """Run the reaper, then deliver everything that can be delivered."""
    await world.queue.reap(batch=100)
    await world.queue.dead_letter_removed(batch=100)
    await world.make_due_again()
    while claimed := (await world.claim()).deliveries:
        await world.record(*(attempt(each) for each in claimed))


@pytest.mark.parametrize(
    ("first", "second"),
    slow_after(len(QUICK_PAIRS), dict.fromkeys((*QUICK_PAIRS, *product(CHANGES, OTHERS), *product(OTHERS, CHANGES)))),
    ids=lambda each: each.__name__,
)
async def test_any_pair_of_changes_keeps_counts_consistent(
    harness: Harness,
    first: Callable[[Harness, Scenario], Awaitable[None]],
    second: Callable[[Harness, Scenario], Awaitable[None]],
) -> None:
    """The second operation starts after the first has made its changes but before it commits."""
    scenario = await set_up(harness)
    await assert_counts_consistent(harness)

    async def later() -> None:
        await second(harness, scenario)

    async with harness.database.transaction() as connection:
        await first(Harness.for_database(single_connection(connection)), scenario)
        task = asyncio.create_task(later())
        await harness.until_blocked(task)
    async with asyncio.timeout(20):
        await task
    await assert_counts_consistent(harness)
    await deliver_all(harness)
    await assert_counts_consistent(harness)
    assert await harness.value("select count(*) from deliveries where status in ('pending', 'in_flight')") == 0


async def test_concurrent_redrives_send_once(harness: Harness) -> None:
    scenario = await set_up(harness)
    before = await harness.value("select max(generation) from deliveries")
    async with harness.database.transaction() as connection:
        await redrive_all(Harness.for_database(single_connection(connection)), scenario)
        task = asyncio.create_task(redrive_all(harness, scenario))
        await harness.until_blocked(task)
    async with asyncio.timeout(20):
        await task
    assert await harness.value("select max(generation) from deliveries") == before + 1
    assert await harness.value("select count(*) from deliveries where receipt_id = $1", scenario.unrouted) == 1


async def discard_before(world: Harness, until: datetime) -> None:
    await perform(world, lambda redrive: redrive.bulk.discard(DeadLetterFilter(until=until)))


async def redrive_before(world: Harness, until: datetime) -> None:
    await perform(world, lambda redrive: redrive.bulk.redrive(DeadLetterFilter(until=until)))


@pytest.mark.parametrize("bulk", [discard_before, redrive_before])
async def test_bulk_change_skips_delivery_that_failed_again_during_wait(
    harness: Harness, bulk: Callable[[Harness, datetime], Coroutine[None, None, None]]
) -> None:
    """Another session re-drives the delivery and it fails again, after the bulk change's `until`."""
    scenario = await set_up(harness)
    until = await harness.value("select clock_timestamp()")
    (dead,) = await harness.sql("select id from deliveries where status = 'dead' and discarded_at is null")
    async with harness.database.transaction() as connection:
        inside = Harness.for_database(single_connection(connection))
        await redrive_receipt(inside, scenario)
        claimed = (await inside.claim()).deliveries
        to_dead = DeliveryTransition.DEAD_LETTER
        await inside.record(*(attempt(each, to_dead, dead=DeadReason.EXHAUSTED) for each in claimed))
        task = asyncio.create_task(bulk(harness, until))
        await harness.until_blocked(task)
    async with asyncio.timeout(20):
        await task
    row = await harness.delivery(dead["id"])
    assert (row["status"], row["generation"], row["discarded_at"]) == ("dead", 1, None)
    await assert_counts_consistent(harness)


async def test_late_outcome_of_previous_generation_changes_nothing(harness: Harness) -> None:
    """The lease was reaped and the delivery was re-driven."""
    scenario = await set_up(harness)
    await reap(harness, scenario)
    await redrive_receipt(harness, scenario)
    recorded = await harness.record(attempt(scenario.leased))
    assert recorded.lost == {(scenario.leased.id, scenario.leased.lease_token)}
    row = await harness.delivery(scenario.leased.id)
    assert (row["status"], row["generation"]) == ("pending", 1)


async def test_endpoint_removed_during_redrive_is_dead_lettered_again(harness: Harness) -> None:
    scenario = await set_up(harness)
    async with harness.database.transaction() as connection:
        await redrive_receipt(Harness.for_database(single_connection(connection)), scenario)
        await harness.endpoints.remove(TENANT, scenario.endpoint)
        await harness.queue.dead_letter_removed(batch=10)
    await harness.queue.dead_letter_removed(batch=10)
    rows = await harness.sql(
        "select status::text, dead_reason::text from deliveries where endpoint_id = $1", scenario.endpoint
    )
    assert [tuple(row) for row in rows] == [("dead", "endpoint_removed")]


@pytest.mark.own_database
@pytest.mark.parametrize("rounds", [10, pytest.param(40, marks=pytest.mark.slow)])
async def test_mixed_concurrent_changes_do_not_deadlock_or_miscount(
    harness: Harness, database_dsn: str, rounds: int
) -> None:
    """Run every kind of change concurrently in real sessions. An error in any of them fails the test."""
    endpoints = await harness.add_endpoints(3)
    receipts = await harness.enqueue(30, *endpoints)
    await harness.append(*(event() for _ in range(10)))
    rng = Random(7)
    pool = await Database.connect(database_dsn, name="turmoil", size=8)
    other = Harness.for_database(pool)

    async def dispatch() -> None:
        for _ in range(rounds):
            claimed = (await other.claim(batch=20, lease=rng.choice((60.0, -1.0)))).deliveries
            transitions = (
                DeliveryTransition.ACK,
                DeliveryTransition.RETRY,
                DeliveryTransition.DEAD_LETTER,
                DeliveryTransition.RECEIVE,
            )
            outcomes = [(each, rng.choice(transitions)) for each in claimed]
            await other.record(
                *(
                    attempt(
                        each,
                        transition,
                        dead=DeadReason.EXHAUSTED if transition is DeliveryTransition.DEAD_LETTER else None,
                    )
                    for each, transition in outcomes
                )
            )
            await other.queue.reap(batch=5)

    async def repeat(change: Callable[[RedriveTransaction], Awaitable[object]]) -> None:
        for _ in range(rounds):
            try:
                await perform(other, change)
            except NotRedrivable:
                continue

    delivery_ids = [row[0] for row in await harness.sql("select id from deliveries")]
    criteria = DeadLetterFilter()
    try:
        async with asyncio.timeout(90), asyncio.TaskGroup() as group:
            group.create_task(dispatch())
            group.create_task(dispatch())
            group.create_task(repeat(lambda redrive: redrive.receipt(rng.choice(receipts))))
            group.create_task(repeat(lambda redrive: redrive.delivery(rng.choice(delivery_ids))))
            group.create_task(repeat(lambda redrive: redrive.bulk.redrive(criteria, limit=7)))
            group.create_task(repeat(lambda redrive: redrive.bulk.discard(criteria, limit=5)))
    finally:
        await pool.close()
    await assert_counts_consistent(harness)
