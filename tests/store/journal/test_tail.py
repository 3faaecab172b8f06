"""Following the journal by position returns every event exactly once, even with concurrent appends."""

from __future__ import annotations

import asyncio
import json
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import UUID

import asyncpg
import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.store.db import statements
from relay.store.journal.append import Journal
from relay.store.journal.tail import JournalTail, TailPage
from tests.store.harness import TENANT, Harness, attempt, event, single_connection, with_type
from tests.store.reuse import own_database, reuse_database
from tests.support.quorum import single_node_barrier

pytestmark = reuse_database

FROM_DAY = datetime.now(UTC).date() - timedelta(days=1)


@pytest.fixture
def tail(harness: Harness) -> JournalTail:
    return JournalTail(harness.database, single_node_barrier(harness.database))


async def poll(tail: JournalTail, after: int = 0, *, limit: int = 500, consumer: str | None = None) -> TailPage:
    page = await tail.follow(TENANT, after, from_day=FROM_DAY, limit=limit, consumer=consumer)
    assert page is not None
    return page


def receipts(page: TailPage) -> list[UUID]:
    return [each.receipt_id for each in page.arrivals]


async def test_events_are_returned_in_position_order(harness: Harness, tail: JournalTail) -> None:
    added = await harness.enqueue(3)
    page = await poll(tail)
    assert receipts(page) == added
    assert [each.number for each in page.arrivals] == [1, 2, 3]
    assert str(page.position) == "p06:3"
    assert receipts(await poll(tail, 3)) == []
    more = await harness.enqueue(1)
    assert receipts(await poll(tail, 3)) == more


@own_database
async def test_late_commit_is_not_skipped(harness: Harness, tail: JournalTail, database_dsn: str) -> None:
    """Later appends wait for it, so no reader sees a later position first."""
    late, soon = event(), event()
    versions = await harness.versions()
    connection = await asyncpg.connect(database_dsn)
    try:
        transaction = connection.transaction()
        await transaction.start()
        await Journal(single_connection(connection), key_retention_seconds=60.0).append(versions, [late])
        overtaking = asyncio.create_task(harness.append(soon))
        await harness.until_blocked(overtaking)
        before = await poll(tail)
        await transaction.commit()
        await overtaking
    finally:
        await connection.close()
    assert (receipts(before), before.position.number) == ([], 0)
    assert receipts(await poll(tail, before.position.number)) == [each.envelope.receipt_id for each in (late, soon)]


async def test_concurrent_appends_are_each_returned_once(harness: Harness, tail: JournalTail) -> None:
    versions, added, seen, position = await harness.versions(), [event() for _ in range(200)], list[UUID](), 0

    async def append(part: list[int]) -> None:
        for number in part:
            await harness.journal.append(versions, [added[number]])

    appending = asyncio.gather(*(append(list(range(first, 200, 4))) for first in range(4)))
    is_over = False
    while not is_over:
        is_over = appending.done()
        page = await poll(tail, position)
        seen += receipts(page)
        position = page.position.number
    await appending
    assert len(seen) == len(set(seen)) == 200
    assert set(seen) == {each.envelope.receipt_id for each in added}


async def test_void_event_is_omitted(harness: Harness, tail: JournalTail) -> None:
    first, void = await harness.enqueue(2, *await harness.add_endpoints(1))
    await harness.sql("update receipts set void_at = now() where id = $1", void)
    page = await poll(tail)
    assert (receipts(page), page.total, page.position.number) == ([first], 1, 2)
    assert void not in await tail.statuses(TENANT, [void])


async def test_other_tenant_in_same_partition_is_omitted(harness: Harness, tail: JournalTail) -> None:
    await harness.add_tenant("acct_other", 6)
    await harness.append(event(tenant="acct_other"))
    page = await poll(tail)
    assert (receipts(page), page.position.number) == ([], 1)
    other = await tail.follow("acct_other", 0, from_day=FROM_DAY)
    assert other is not None
    assert len(other.arrivals) == 1
    assert await tail.statuses(TENANT, receipts(other)) == {}
    assert await tail.at(TENANT, [1], from_day=FROM_DAY) == []


async def test_limit_returns_newest_events_and_counts_all(harness: Harness, tail: JournalTail) -> None:
    added = await harness.enqueue(7)
    page = await poll(tail, limit=3)
    assert (receipts(page), page.total) == (added[-3:], 7)


async def test_lookback_is_limited(harness: Harness) -> None:
    tail = JournalTail(harness.database, single_node_barrier(harness.database), max_lookback=2)
    added = await harness.enqueue(5)
    assert receipts(await poll(tail)) == added[-2:]


async def test_status_reflects_delivery_progress(harness: Harness, tail: JournalTail) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    (receipt,) = await harness.enqueue(1, endpoint)
    status = (await tail.statuses(TENANT, [receipt]))[receipt]
    assert (status.expected, status.acked, status.retrying) == (1, 0, 0)
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    status = (await tail.statuses(TENANT, [receipt]))[receipt]
    assert (status.dead, status.outcome) == (1, None)
    assert status.trouble is not None
    assert status.trouble.startswith("consumer-0")


async def test_entry_has_type_source_and_size(harness: Harness, tail: JournalTail) -> None:
    await harness.append(with_type(event(payload=b"12345"), "order.made"))
    entry = (await poll(tail)).arrivals[0]
    assert (entry.type, entry.source, entry.payload_bytes) == ("order.made", "anonymous", 5)


async def test_unknown_tenant_has_no_tail(tail: JournalTail) -> None:
    assert await tail.follow("acct_missing", 0, from_day=FROM_DAY) is None


async def test_entries_show_whether_they_match_endpoint(harness: Harness, tail: JournalTail) -> None:
    one, other = await harness.add_endpoint(), await harness.add_endpoint()
    await harness.append(event(to=(one,)), event(to=(other,)), event(to=(one, other)), event())
    page = await poll(tail, consumer=one.hex)
    assert [each.is_for_consumer for each in page.arrivals] == [True, False, True, False]


async def rows_read(world: Harness, table: str, statement: str, *arguments: object) -> int:
    """Count the rows of a table that the statement examines."""

    def count_rows(node: dict[str, Any]) -> int:
        own = (node["Actual Rows"] + node.get("Rows Removed by Filter", 0)) * node["Actual Loops"]
        return (own if node.get("Relation Name") == table else 0) + sum(map(count_rows, node.get("Plans", ())))

    plan = await world.value(f"explain (analyze, format json) {statements.text(statement)}", *arguments)
    return count_rows(json.loads(plan)[0]["Plan"])


@own_database
async def test_following_journal_reads_no_deliveries(harness: Harness) -> None:
    await harness.enqueue(3, *await harness.add_endpoints(5))
    assert await rows_read(harness, "deliveries", "follow_journal", TENANT, 0, FROM_DAY, 100, 100, None) == 0


@own_database
async def test_status_of_closed_receipt_reads_no_deliveries(harness: Harness) -> None:
    closed = await harness.enqueue(3, *await harness.add_endpoints(5))
    await harness.record(*map(attempt, (await harness.claim()).deliveries))
    assert await rows_read(harness, "deliveries", "summarize_receipts", TENANT, closed) == 0


@own_database
async def test_status_reads_only_one_failing_endpoint(harness: Harness) -> None:
    open_receipts = await harness.enqueue(1, *await harness.add_endpoints(5))
    claimed = (await harness.claim()).deliveries
    await harness.record(*(attempt(each, DeliveryTransition.RETRY, reason="http_5xx") for each in claimed))
    assert await rows_read(harness, "endpoints", "summarize_receipts", TENANT, open_receipts) == 1
