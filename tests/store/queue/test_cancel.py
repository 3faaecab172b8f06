"""A canceled delivery ends without being sent."""

import asyncio

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.store.db.database import Database
from tests.store.harness import Harness, attempt, new_id


async def test_cancel_ends_only_pending_deliveries_and_closes_their_receipts(harness: Harness) -> None:
    await harness.enqueue(1, endpoint := await harness.add_endpoint())
    sent = await harness.claim_one()
    await harness.record(attempt(sent, DeliveryTransition.ACK))
    await harness.enqueue(2, endpoint)
    first, second = [row["id"] for row in await harness.sql("select id from deliveries where status = 'pending'")]
    newer = new_id()

    await harness.sql("select cancel_deliveries($1, $2)", [first, sent.id], [newer, newer])
    await harness.sql("select cancel_deliveries($1, null)", [second, first])

    rows = await harness.sql(
        "select id, canceled_at is not null, replaced_by from deliveries where acked_at is not null"
    )
    assert set(map(tuple, rows)) == {(sent.id, False, None), (first, True, newer), (second, True, None)}
    rows = await harness.sql(
        "select d.id, r.acked, r.outcome::text from deliveries d join receipts r on r.id = d.receipt_id"
    )
    assert set(map(tuple, rows)) == {
        (sent.id, 1, "delivered"),
        (first, 1, "delivered"),
        (second, 1, "closed_incomplete"),
    }


@pytest.mark.parametrize("failures", [0, 1], ids=["fast path", "general path"])
async def test_success_sees_the_cancellation_that_it_waited_for(harness, database_dsn, failures):
    await harness.enqueue(1, *await harness.add_endpoints(2))
    (sent,) = (await harness.claim(batch=1)).deliveries
    await harness.sql("update endpoint_state set failures = $1", failures)
    other = await Database.connect(database_dsn, name="canceler", size=1)
    try:
        async with other.transaction() as connection:
            await connection.execute("select cancel_deliveries(array(select id from deliveries), null)")
            recording = asyncio.create_task(harness.record(attempt(sent)))
            await harness.until_blocked(recording)
    finally:
        await other.close()
    assert (await recording).closed == {sent.receipt_id: "closed_incomplete"}
