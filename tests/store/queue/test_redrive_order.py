"""Live deliveries go before a bulk re-drive, which still gets every tenth claim."""

import json
import os

import pytest

from relay.store.db import statements
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.redrive import RedriveTransaction
from relay.store.queue.announcements import PublisherSession
from relay.store.queue.limits import DEFAULT_LIMITS
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.store import bulk
from tests.store.harness import TENANT, new_id
from tests.support.claiming import claim_arguments, claim_due, stalled_claim

DEAD_LETTER_ALL = "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()"
HAS_RANGE = "select redrive_from is not null from endpoint_state"


async def endpoint_with_dead_letters(harness, count):
    endpoint = await harness.add_endpoint()
    receipts = await harness.enqueue(count, endpoint)
    await harness.sql(DEAD_LETTER_ALL)
    return endpoint, receipts


async def redrive(harness, limit=1000):
    async with harness.database.transaction() as connection:
        await RedriveTransaction(connection, TENANT, os.urandom).bulk.redrive(DeadLetterFilter(), limit=limit)


async def claim(harness, mode, batch):
    options = {"batch": batch, "token": new_id(), "lease_seconds": 60.0}
    if mode == "broker":
        async with harness.database.connection() as connection:
            scan = await PublisherSession(connection, DEFAULT_LIMITS).scan(
                after=FIRST_ENDPOINT, max_per_endpoint=2 * batch
            )
        due = await harness.queue.scans.locate([delivery for queue in scan.queues for delivery, _ in queue.rows])
        claimed = await harness.queue.claims.claim(list(due), **options)
    else:
        claimed = await claim_due(harness.queue, narrow=mode == "narrow", **options)
    return [each.receipt_id for each in claimed.deliveries]


async def claim_with(harness, statement, endpoint):
    async with harness.database.connection() as connection:
        return await connection.fetch(statement, *claim_arguments([endpoint], 10, new_id()))


@pytest.fixture(params=["wide", "narrow", "broker"])
def mode(request):
    return request.param


async def test_live_events_go_before_every_page_of_a_redrive(harness, mode):
    endpoint, _ = await endpoint_with_dead_letters(harness, 40)
    live = await harness.enqueue(1, endpoint)
    for _ in range(2):
        await redrive(harness, limit=20)
        live += await harness.enqueue(1, endpoint)
    assert [await claim(harness, mode, 1) for _ in live] == [[each] for each in live]
    assert len(await claim(harness, mode, 100)) == 40


@pytest.mark.parametrize("batch", [1, 4])
async def test_redrive_gets_a_tenth_under_live_load(harness, mode, batch):
    endpoint, redriven = await endpoint_with_dead_letters(harness, 10)
    await redrive(harness)
    await harness.enqueue(30, endpoint)
    claimed = [each for _ in range(20 // batch) for each in await claim(harness, mode, batch)]
    assert (len(claimed), len(set(claimed) & set(redriven))) == (20, 2)


async def test_pages_of_a_redrive_stay_in_order(harness):
    _, receipts = await endpoint_with_dead_letters(harness, 3)
    for _ in receipts:
        await redrive(harness, limit=1)
    assert [await claim(harness, "wide", 1) for _ in receipts] == [[each] for each in sorted(receipts)]


async def test_bulk_routing_of_unrouted_events_yields_too(harness):
    await harness.enqueue(5)
    endpoint = await harness.add_endpoint()
    await redrive(harness)
    live = await harness.enqueue(1, endpoint)
    assert await claim(harness, "wide", 1) == live
    assert len(await claim(harness, "wide", 100)) == 5


async def test_narrow_scan_keeps_an_old_redrive_in_sight(harness):
    endpoint, redriven = await endpoint_with_dead_letters(harness, 1)
    await redrive(harness)
    await harness.sql("update deliveries set due_at = due_at - interval '1 hour'")
    await harness.sql(
        "update endpoint_state"
        " set redrive_from = redrive_from - interval '1 hour', redrive_before = redrive_before - interval '1 hour'"
    )
    live = await harness.enqueue(1, endpoint)
    assert [await claim(harness, "narrow", 1) for _ in range(2)] == [live, redriven]


async def test_finished_redrive_is_forgotten(harness, mode):
    endpoint, _ = await endpoint_with_dead_letters(harness, 2)
    await redrive(harness)
    await claim(harness, mode, 1)
    assert await harness.value(HAS_RANGE)
    await claim(harness, mode, 1)
    live = await harness.enqueue(1, endpoint)
    assert await claim(harness, mode, 1) == live
    assert not await harness.value(HAS_RANGE)


async def test_redrive_that_commits_during_a_claim_is_kept(harness):
    endpoint, _ = await endpoint_with_dead_letters(harness, 2)
    live = await harness.enqueue(1, endpoint)
    async with stalled_claim(harness.database, endpoint) as (blocker, claiming):
        await RedriveTransaction(blocker, TENANT, os.urandom).bulk.redrive(DeadLetterFilter())
    assert [row["receipt_id"] for row in await claiming] == live
    assert await harness.value(HAS_RANGE)


@pytest.mark.own_database
async def test_claim_cost_ignores_size_of_redrive(harness):
    async with harness.database.connection() as connection:
        (endpoint,) = await bulk.add_endpoints(connection, 1)
        await bulk.enqueue(connection, 4000, [endpoint])
    await harness.sql(DEAD_LETTER_ALL)
    blocks = []
    for size in (100, 3900):
        await redrive(harness, limit=size)
        await harness.enqueue(5, endpoint)
        await harness.sql("vacuum analyze deliveries")
        ((plan,),) = await claim_with(
            harness, f"explain (analyze, buffers, format json) {statements.text('claim_deliveries')}", endpoint
        )
        top = json.loads(plan)[0]["Plan"]
        assert top["Actual Rows"] == 10
        blocks.append(top["Shared Hit Blocks"] + top["Shared Read Blocks"])
    assert blocks[1] < blocks[0] + 60
