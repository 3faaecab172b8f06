"""The statement for plain successes stores attempts in their deliveries, and takes its locks in the standard order."""

import asyncio
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback
from relay.store.db.database import Database
from relay.store.maintenance.retention import Retention
from relay.store.queue.outcomes import MIN_SPLIT
from tests.store.harness import Harness, attempt, event, new_id
from tests.store.verification import perform


@pytest.mark.parametrize(
    ("change", "counts"),
    [
        ("update deliveries set script_runs = null", True),
        ("update deliveries set lease_token = gen_random_uuid()", False),
        ("""update deliveries set script_runs = '[{"generation": 0, "result": "canceled"}]'""", False),
    ],
    ids=["sent", "lost lease", "canceled by a script"],
)
async def test_only_a_sent_and_leased_success_counts_as_a_response(harness: Harness, change: str, counts: bool) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    await harness.sql("update endpoint_state set answered_at = null")
    await harness.sql(change)
    await harness.record(attempt(claimed))
    assert await harness.value("select answered_at is not null from endpoint_state") is counts


async def test_token_of_another_attempt_in_batch_does_not_count(harness: Harness) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    held, lost = (await harness.claim()).deliveries
    stale = attempt(lost)._replace(lease_token=new_id())
    recorded = await harness.record(attempt(held), stale)
    assert (recorded.lost, set(recorded.closed)) == ({(lost.id, stale.lease_token)}, {held.receipt_id})


async def test_split_batch_keeps_order_of_failing_endpoints_attempts(harness: Harness) -> None:
    healthy, failing = await harness.add_endpoints(2)
    receipts = await harness.enqueue(MIN_SPLIT, healthy)
    await harness.enqueue(2, failing)
    claimed = (await harness.claim(batch=2 * MIN_SPLIT)).deliveries
    first, second = (each for each in claimed if each.endpoint_id == failing)
    recorded = await harness.record(
        attempt(first, DeliveryTransition.RETRY, feedback=EndpointFeedback(responded=False)),
        attempt(second, feedback=EndpointFeedback(responded=True)),
        *(attempt(each) for each in claimed if each.endpoint_id == healthy),
    )
    assert (recorded.lost, set(recorded.closed)) == (set(), {*receipts, second.receipt_id})
    assert await harness.value("select failures from endpoint_state where endpoint_id = $1", failing) == 0


@pytest.mark.parametrize("table", ["deliveries", "receipts"])
async def test_rows_are_locked_in_id_order(harness: Harness, database_dsn: str, table: str) -> None:
    await harness.enqueue(20, await harness.add_endpoint())
    claimed = (await harness.claim()).deliveries
    first = await harness.value(f"select id from {table} order by id limit 1")  # noqa: S608 - a test parameter
    # Move the first row behind the others in the table's physical order.
    await harness.sql(f"update {table} set tenant = tenant where id = $1", first)  # noqa: S608 - a test parameter
    other = await Database.connect(database_dsn, name="blocker", size=1)
    try:
        async with other.transaction() as connection:
            await connection.execute(f"select from {table} where id = $1 for update", first)
            recording = asyncio.create_task(harness.record(*map(attempt, reversed(claimed))))
            await harness.until_blocked(recording)
            unlocked = await connection.fetch(f"select from {table} for update skip locked")
    finally:
        await other.close()
    assert (len(unlocked), len((await recording).closed)) == (20, 20)


async def test_first_success_outlives_redrive(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    first = await harness.claim_one()
    await harness.record(attempt(first))
    assert await harness.count_rows("delivery_attempts") == 0
    await perform(harness, lambda change: change.delivery(first.id))
    await harness.record(attempt(await harness.claim_one()))
    assert await harness.sql("select attempt, generation from all_attempts order by at") == [(1, 0), (2, 1)]


async def test_success_on_later_day_has_its_own_row(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    await harness.sql("update deliveries set journal_day = journal_day - 1")
    assert (await harness.record(attempt(claimed))).lost == set()
    assert await harness.count_rows("delivery_attempts") == await harness.count_rows("all_attempts") == 1


async def test_erasure_clears_response_of_first_success(harness: Harness) -> None:
    receipts = await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one())._replace(response_headers="a: b"))
    await harness.sql("select erase_events($1)", receipts)
    assert await harness.sql("select status_code, snippet, response_headers from all_attempts") == [(200, None, None)]


@pytest.mark.own_database
async def test_retention_clears_old_first_successes(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    now = datetime.now(UTC)
    older, old, recent = (new_id(unix_ms=int((now - timedelta(days)).timestamp() * 1000)) for days in (9, 8.1, 7.9))
    await harness.append(*(event(to=[endpoint], receipt=each) for each in (old, older, recent)))
    claimed = (await harness.claim()).deliveries
    await harness.sql("update deliveries set claimed_at = journal_day")
    await harness.record(*map(attempt, claimed))
    assert await harness.count_rows("all_attempts") == 3
    retention = Retention(harness.database)
    assert [await retention.expire_successes(7, batch=1) for _ in range(3)] == [1, 1, 0]
    kept = await harness.sql("select d.receipt_id from all_attempts a join deliveries d on d.id = a.delivery_id")
    assert (kept, await harness.statuses()) == ([(recent,)], {"delivered": 3})
