"""Following the journal by position returns every event exactly once, even with concurrent appends."""

from __future__ import annotations

import asyncio
import json
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import UUID

import asyncpg
import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.store.db import statements
from relay.store.journal.append import Journal
from relay.store.journal.tail import Followed, Tail
from tests.store.reuse import own_database, reuse_database
from tests.store.world import TENANT, World, attempt, event, of_type, only
from tests.support.quorum import barrier_of_one

pytestmark = reuse_database

FROM_DAY = datetime.now(UTC).date() - timedelta(days=1)


@pytest.fixture
def tail(world: World) -> Tail:
    return Tail(world.database, barrier_of_one(world.database))


async def look(tail: Tail, after: int = 0, *, most: int = 500, consumer: str | None = None) -> Followed:
    found = await tail.follow(TENANT, after, from_day=FROM_DAY, most=most, consumer=consumer)
    assert found is not None
    return found


def receipts(found: Followed) -> list[UUID]:
    return [each.receipt_id for each in found.arrivals]


async def test_what_came_in_is_told_in_the_order_of_its_positions(world: World, tail: Tail) -> None:
    added = await world.owe(3)
    found = await look(tail)
    assert receipts(found) == added
    assert [each.number for each in found.arrivals] == [1, 2, 3]
    assert str(found.place) == "p06:3"
    assert receipts(await look(tail, 3)) == []
    more = await world.owe(1)
    assert receipts(await look(tail, 3)) == more


@own_database
async def test_a_position_that_commits_late_is_not_jumped_over(world: World, tail: Tail, database_dsn: str) -> None:
    """Later appends wait for it, so no reader sees a later position first."""
    late, soon = event(), event()
    versions = await world.versions()
    connection = await asyncpg.connect(database_dsn)
    try:
        transaction = connection.transaction()
        await transaction.start()
        await Journal(only(connection), key_retention_seconds=60.0).append(versions, [late])
        overtaking = asyncio.create_task(world.append(soon))
        await world.until_blocked(overtaking)
        before = await look(tail)
        await transaction.commit()
        await overtaking
    finally:
        await connection.close()
    assert (receipts(before), before.place.number) == ([], 0)
    assert receipts(await look(tail, before.place.number)) == [each.envelope.receipt_id for each in (late, soon)]


async def test_many_appends_at_once_are_each_told_once_to_who_follows(world: World, tail: Tail) -> None:
    versions, added, told, place = await world.versions(), [event() for _ in range(200)], list[UUID](), 0

    async def append(part: list[int]) -> None:
        for number in part:
            await world.journal.append(versions, [added[number]])

    appending = asyncio.gather(*(append(list(range(first, 200, 4))) for first in range(4)))
    is_over = False
    while not is_over:
        is_over = appending.done()
        found = await look(tail, place)
        told += receipts(found)
        place = found.place.number
    await appending
    assert len(told) == len(set(told)) == 200
    assert set(told) == {each.envelope.receipt_id for each in added}


async def test_an_event_that_is_void_is_not_told(world: World, tail: Tail) -> None:
    first, void = await world.owe(2, *await world.add_endpoints(1))
    await world.sql("update receipts set void_at = now() where id = $1", void)
    found = await look(tail)
    assert (receipts(found), found.came, found.place.number) == ([first], 1, 2)
    assert void not in await tail.became(TENANT, [void])


async def test_what_another_tenant_of_the_same_partition_sends_is_not_told(world: World, tail: Tail) -> None:
    await world.add_tenant("acct_other", 6)
    await world.append(event(tenant="acct_other"))
    found = await look(tail)
    assert (receipts(found), found.place.number) == ([], 1)
    other = await tail.follow("acct_other", 0, from_day=FROM_DAY)
    assert other is not None
    assert len(other.arrivals) == 1
    assert await tail.became(TENANT, receipts(other)) == {}
    assert await tail.at(TENANT, [1], from_day=FROM_DAY) == []


async def test_of_more_than_a_look_has_room_for_the_newest_are_told_and_all_are_counted(
    world: World, tail: Tail
) -> None:
    added = await world.owe(7)
    found = await look(tail, most=3)
    assert (receipts(found), found.came) == (added[-3:], 7)


async def test_no_look_goes_back_further_than_it_may(world: World) -> None:
    tail = Tail(world.database, barrier_of_one(world.database), most_back=2)
    added = await world.owe(5)
    assert receipts(await look(tail)) == added[-2:]


async def test_what_became_of_an_event_is_told_for_as_long_as_it_is_asked_for(world: World, tail: Tail) -> None:
    (endpoint,) = await world.add_endpoints(1)
    (receipt,) = await world.owe(1, endpoint)
    became = (await tail.became(TENANT, [receipt]))[receipt]
    assert (became.expected, became.acked, became.retrying) == (1, 0, 0)
    claimed = await world.claim_one()
    await world.record(attempt(claimed, DeliveryMove.BURY, dead=DeadReason.EXHAUSTED))
    became = (await tail.became(TENANT, [receipt]))[receipt]
    assert (became.dead, became.outcome) == (1, None)
    assert became.trouble is not None
    assert became.trouble.startswith("consumer-0")


async def test_an_event_keeps_its_type_source_and_size(world: World, tail: Tail) -> None:
    await world.append(of_type(event(payload=b"12345"), "order.made"))
    arrival = (await look(tail)).arrivals[0]
    assert (arrival.type, arrival.source, arrival.payload_bytes) == ("order.made", "anonymous", 5)


async def test_a_tenant_that_is_gone_has_no_tail(tail: Tail) -> None:
    assert await tail.follow("acct_nobody", 0, from_day=FROM_DAY) is None


async def test_a_look_says_which_events_are_for_the_consumer_that_it_names(world: World, tail: Tail) -> None:
    one, other = await world.add_endpoint(), await world.add_endpoint()
    await world.append(event(to=(one,)), event(to=(other,)), event(to=(one, other)), event())
    found = await look(tail, consumer=one.hex)
    assert [each.is_for_consumer for each in found.arrivals] == [True, False, True, False]


async def rows_read(world: World, table: str, statement: str, *arguments: object) -> int:
    """Count the rows of a table that the statement examines."""

    def below(node: dict[str, Any]) -> int:
        own = (node["Actual Rows"] + node.get("Rows Removed by Filter", 0)) * node["Actual Loops"]
        return (own if node.get("Relation Name") == table else 0) + sum(map(below, node.get("Plans", ())))

    plan = await world.value(f"explain (analyze, format json) {statements.text(statement)}", *arguments)
    return below(json.loads(plan)[0]["Plan"])


@own_database
async def test_to_follow_the_journal_reads_no_delivery(world: World) -> None:
    await world.owe(3, *await world.add_endpoints(5))
    assert await rows_read(world, "deliveries", "follow_journal", TENANT, 0, FROM_DAY, 100, 100, None) == 0


@own_database
async def test_no_delivery_of_a_closed_receipt_is_read(world: World) -> None:
    closed = await world.owe(3, *await world.add_endpoints(5))
    await world.record(*map(attempt, (await world.claim()).deliveries))
    assert await rows_read(world, "deliveries", "sum_up_receipts", TENANT, closed) == 0


@own_database
async def test_of_many_consumers_in_trouble_one_name_is_read(world: World) -> None:
    owed = await world.owe(1, *await world.add_endpoints(5))
    claimed = (await world.claim()).deliveries
    await world.record(*(attempt(each, DeliveryMove.RETRY, reason="http_5xx") for each in claimed))
    assert await rows_read(world, "endpoints", "sum_up_receipts", TENANT, owed) == 1
