"""A large append writes its ordered deliveries before it locks the partition, and they keep the journal's order."""

import asyncio
import random
from dataclasses import replace

import pytest

from relay.gateway.ingest.append.groups import MAX_BYTES, MAX_ROWS
from relay.store.db import statements
from relay.store.journal.append import LARGE_PAYLOAD_BYTES
from tests.store.harness import TENANT, UNLIMITED, Harness, event, new_id, single_connection
from tests.store.timeouts import DEADLINE
from tests.support.installation import eventually

pytestmark = pytest.mark.own_database

FIRST = "select (select receipt_id from first_in_order($1, 0))"


@pytest.fixture
async def ordered(harness):
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="ordered"))
    await harness.sql("update endpoints set ordering = 'endpoint'")
    return endpoint


def large(ordered, count=2):
    """Build the smallest append that gets provisional numbers. Most of its deliveries are to unknown endpoints."""
    padding = [new_id() for _ in range(2 * MAX_ROWS + 1 - count)]
    return [event(to=[ordered, *padding]), *(event(to=[ordered]) for _ in range(count - 1))]


async def released(harness, ordered):
    """Finish the deliveries one by one, and return their receipts in the order of their release."""
    receipts = []
    while first := await harness.value(FIRST, ordered):
        awaited = (
            "select distinct awaited[2]::uuid from shown_deliveries where endpoint_id = $1 and awaited is not null"
        )
        assert {row[0] for row in await harness.sql(awaited, ordered)} <= {first}
        await harness.sql("select from advance_order_keys(100, '')")
        (row,) = await harness.sql(
            "update deliveries set status = 'delivered', acked_at = now()"
            " where endpoint_id = $1 and status = 'pending' and due_at <= now() returning receipt_id",
            ordered,
        )
        receipts.append(row[0])
    return receipts


async def journal_order(harness):
    return [row[0] for row in await harness.sql("select receipt_id from journal order by number")]


async def two_lock_waits(harness):
    """Wait until two sessions are blocked, and return the kinds of their locks."""
    waits = "select wait_event from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"

    async def both():
        kinds = sorted(row[0] for row in await harness.sql(waits))
        return kinds if len(kinds) == 2 else None

    return await eventually(both, DEADLINE, "two appends are blocked")


async def test_only_one_large_append_at_a_time_waits_for_the_partition(harness):
    async with harness.database.transaction() as holder:
        await holder.execute("select from journal_heads for update")
        appends = [asyncio.create_task(harness.append(event(payload=bytes(2 * MAX_BYTES)))) for _ in range(2)]
        kinds = await two_lock_waits(harness)
    await asyncio.gather(*appends)
    assert kinds == ["advisory", "transactionid"]


async def test_deliveries_are_written_before_the_partition_is_locked(harness, ordered):
    size = "select pg_relation_size('order_marks')"
    async with harness.database.transaction() as holder:
        await holder.execute("select from journal_heads for update")
        appending = asyncio.create_task(harness.append(*large(ordered)))
        await harness.until_blocked(appending)
        assert await harness.value(size) > 0  # The marks come last.
    await appending


@pytest.mark.parametrize("neighbors", [0, 2])
async def test_large_payload_is_stored_before_the_partition_is_locked(harness, ordered, neighbors):
    payload = random.Random(1).randbytes(LARGE_PAYLOAD_BYTES + 1)
    events = [event(to=[ordered]) for _ in range(neighbors)]
    events.insert(neighbors // 2, event(to=[ordered], payload=payload))
    size = "select sum(pg_table_size(relid)) from pg_partition_tree('journal')"
    async with harness.database.transaction() as holder:
        await holder.execute("select from journal_heads for update")
        appending = asyncio.create_task(harness.append(*events))
        await harness.until_blocked(appending)
        assert await harness.value(size) > len(payload)
        await Harness.for_database(single_connection(holder)).append(overtaking := event(to=[ordered]))
    numbers = [each.position.number for each in await appending]

    assert numbers == list(range(2, neighbors + 3))
    stored = await harness.sql("select number, receipt_id, payload from journal order by number")
    assert [tuple(row) for row in stored] == [
        (number, each.envelope.receipt_id, each.envelope.payload)
        for number, each in enumerate([overtaking, *events], 1)
    ]
    assert await released(harness, ordered) == await journal_order(harness)


async def test_provisional_and_real_numbers_are_released_in_journal_order(harness, ordered):
    for events in ([event(to=[ordered])], large(ordered), [event(to=[ordered])], large(ordered), [event(to=[ordered])]):
        await harness.append(*events)
    assert await harness.value("select count(*) from deliveries where order_no < 0") == 4
    assert await released(harness, ordered) == await journal_order(harness)


async def test_event_that_overtakes_large_appends_is_released_first(harness, ordered):
    async with harness.database.transaction() as holder:
        await holder.execute("select from journal_heads for update")
        appends = [asyncio.create_task(harness.append(*large(ordered, 3))) for _ in range(2)]
        await two_lock_waits(harness)
        await Harness.for_database(single_connection(holder)).append(event(to=[ordered]), event(to=[ordered]))
    await asyncio.gather(*appends)
    assert await released(harness, ordered) == await journal_order(harness)


async def test_redriven_delivery_of_a_large_append_keeps_its_place(harness, ordered):
    await harness.append(event(to=[ordered]))
    events = large(ordered, 3)
    await harness.append(*events)
    await harness.sql(
        "select order_deliveries(array(select id from deliveries where receipt_id = $1))", events[1].envelope.receipt_id
    )
    assert await released(harness, ordered) == await journal_order(harness)


async def test_finding_the_first_delivery_reads_few_rows(harness, ordered):
    await harness.append(*large(ordered, 200))
    await harness.enqueue(200, ordered)
    read = "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname ~ '^(deliveries|journal)'"
    blocks = "select pg_stat_get_xact_blocks_fetched('deliveries_in_order'::regclass)"
    first = (await journal_order(harness))[0]
    async with harness.database.transaction() as connection:
        before = await connection.fetchval(read), await connection.fetchval(blocks)
        assert await connection.fetchval(FIRST, ordered) == first
        assert 0 < await connection.fetchval(read) - before[0] <= 5
        assert 0 < await connection.fetchval(blocks) - before[1] <= 6


async def test_customer_deletion_that_waits_for_an_append_does_not_hold_up_others(harness):
    await harness.sql(
        "insert into tenants (id, name, partition, kind, parent) values ('acct_c', 'c', 0, 'customer', $1)", TENANT
    )
    check = "select changed_customers('{acct_c}', null)"
    async with harness.database.transaction() as other, harness.database.transaction() as appending:
        await appending.execute(check)
        deleting = asyncio.create_task(harness.sql("update tenants set removed_at = now() where id = 'acct_c'"))
        await harness.until_blocked(deleting)
        assert await other.fetchval(check, timeout=DEADLINE) == []
        assert not deleting.done()
    await deleting


async def test_blocked_key_is_listed_with_its_earliest_dead_letter(harness, ordered):
    await harness.sql("update endpoints set on_dead_letter = 'block'")
    await harness.append(event(to=[ordered]))
    await harness.append(*large(ordered))
    await harness.sql(
        "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() where endpoint_id = $1",
        ordered,
    )
    (blocked,) = await harness.sql(statements.text("blocked_keys"), TENANT, ordered, 10, 10)
    assert blocked["receipt_id"] == (await journal_order(harness))[0]
