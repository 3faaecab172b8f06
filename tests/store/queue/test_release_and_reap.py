"""Releasing and reaping leases, and dead-lettering the deliveries of removed endpoints."""

import asyncio
from datetime import timedelta

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass, PhaseTimings
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.telemetry.events import DeadLettered
from relay.store.db.errors import WriteRejected
from tests.store.harness import TENANT, Harness, attempt, new_id
from tests.support.failing_inserts import reject_attempt_inserts


async def test_release_does_not_count_attempt(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    first = await harness.claim_one()
    before = await harness.value("select due_at from deliveries")
    assert await harness.queue.release([(first.id, first.lease_token)]) == 1
    row = await harness.delivery(first.id)
    assert (row["status"], row["attempts"], row["generation_attempts"]) == (DeliveryStatus.PENDING, 0, 0)
    assert (row["lease_token"], row["lease_until"], row["generation_started_at"]) == (None, None, None)
    assert row["due_at"] == before
    again = await harness.claim_one()
    assert (again.attempt, again.generation_attempt) == (1, 1)


async def test_release_of_later_attempt_keeps_generation_start(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))
    started_at = await harness.value("select generation_started_at from deliveries")
    second = await harness.claim_one()
    await harness.queue.release([(second.id, second.lease_token)])
    row = await harness.delivery(second.id)
    assert (row["attempts"], row["generation_started_at"]) == (1, started_at)


@pytest.mark.parametrize("delay", [0.25, 1.5, 30.0])
async def test_released_delivery_is_due_after_delay(frozen: Harness, delay: float) -> None:
    await frozen.enqueue(1, await frozen.add_endpoint())
    claimed = await frozen.claim_one()
    await frozen.queue.release([(claimed.id, claimed.lease_token)], delay_seconds=delay)
    assert await frozen.value("select due_at - now() from deliveries") == timedelta(seconds=delay)


async def test_release_requires_current_token(harness: Harness) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    await harness.claim()
    unknown = new_id()
    released = await harness.queue.release(
        [(stalled.id, stalled.lease_token), (stalled.id, unknown), (unknown, unknown)]
    )
    assert released == 0
    assert await harness.statuses() == {"in_flight": 2}


async def test_release_returns_count_of_leases_still_held(harness: Harness) -> None:
    await harness.enqueue(4, await harness.add_endpoint())
    leases = [(each.id, each.lease_token) for each in (await harness.claim()).deliveries]
    assert await harness.queue.release(leases[:3]) == 3
    assert await harness.queue.release(leases) == 1
    assert await harness.queue.release([]) == 0


async def test_reaped_lease_counts_as_attempt(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.claim_expired()
    assert await harness.queue.reap(batch=10) == 1
    again = await harness.claim_one()
    assert (again.attempt, again.generation_attempt) == (2, 2)


async def test_reaper_requeues_delivery_with_error(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    row = await harness.delivery(claimed.id)
    assert (row["status"], row["lease_token"]) == (DeliveryStatus.PENDING, None)
    assert row["last_error"].startswith(ErrorClass.LEASE_EXPIRED)


async def test_reaper_records_attempt(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))
    claimed = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    view = await harness.receipts.delivery(TENANT, claimed.id)
    assert view is not None
    _, reaped = await harness.receipts.attempts(view)
    assert (reaped.attempt, reaped.generation) == (2, 0)
    assert (reaped.outcome_class, reaped.error_class) == (OutcomeClass.RETRYABLE, ErrorClass.LEASE_EXPIRED)
    assert (reaped.status_code, reaped.total_ms) == (None, None)
    assert reaped.reason == view.last_error
    assert timedelta(0) <= claimed.claimed_at - reaped.at <= timedelta(microseconds=1)


@pytest.mark.parametrize("wait_ms", [0.0, 0.001, 2_000.0])
async def test_outcome_after_reaping_is_stored_as_late(harness: Harness, wait_ms: float) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    outcome = attempt(stalled)._replace(phases=PhaseTimings(wait_ms=wait_ms))
    for _ in range(2):
        recorded = await harness.record(outcome)
        assert recorded.lost == {(stalled.id, stalled.lease_token)}
    rows = await harness.sql("select attempt, error_class, status_code, late from all_attempts order by at")
    assert [tuple(row) for row in rows] == [(1, "lease_expired", None, False), (1, None, 200, True)]
    assert await harness.statuses() == {"pending": 1}


async def test_reaper_ignores_attempt_recorded_in_time(harness: Harness) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    first, second = (await harness.claim(lease=-1.0)).deliveries
    await harness.record(attempt(first), attempt(second, DeliveryTransition.RETRY, delay=60.0))
    assert await harness.queue.reap(batch=10) == 0
    assert await harness.value("select count(*) from all_attempts where error_class is not null") == 0


@pytest.mark.own_database
async def test_leases_can_be_reaped_without_recording_attempts(harness: Harness) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    await harness.claim(lease=-1.0)
    await reject_attempt_inserts(harness.database)
    with pytest.raises(WriteRejected):
        await harness.queue.reap(batch=10)
    assert await harness.statuses() == {"in_flight": 2}
    assert await harness.queue.reap(batch=10, record_attempts=False) == 2
    assert await harness.value("select array_agg(attempts) from deliveries") == [1, 1]
    assert await harness.count_rows("all_attempts") == 0


async def test_unexpired_lease_is_not_reaped(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.claim_one()
    assert await harness.queue.reap(batch=10) == 0


async def test_reaper_respects_batch_size(harness: Harness) -> None:
    await harness.enqueue(5, await harness.add_endpoint())
    await harness.claim(lease=-1.0)
    assert [await harness.queue.reap(batch=2) for _ in range(4)] == [2, 2, 1, 0]


async def test_reaper_skips_locked_rows(harness: Harness) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    locked, _ = (await harness.claim(lease=-1.0)).deliveries
    async with harness.database.transaction() as connection:
        await connection.execute("select from deliveries where id = $1 for update", locked.id)
        async with asyncio.timeout(10):
            assert await harness.queue.reap(batch=10) == 1


async def test_backlog_of_removed_endpoint_is_dead_lettered(harness: Harness) -> None:
    removed, kept = await harness.add_endpoints(2)
    await harness.enqueue(3, removed, kept)
    await harness.endpoints.remove(TENANT, removed)
    assert await harness.queue.dead_letter_removed(batch=100) == [
        DeadLettered(EndpointRef("consumer-0", TENANT, removed), DeadReason.ENDPOINT_REMOVED, 3)
    ]
    dead_lettered = await harness.sql(
        "select endpoint_id, dead_reason, last_error from deliveries where status = 'dead'"
    )
    assert {(row[0], row[1], bool(row[2])) for row in dead_lettered} == {(removed, DeadReason.ENDPOINT_REMOVED, True)}
    assert await harness.statuses() == {"dead": 3, "pending": 3}


async def test_dead_lettering_respects_batch_size_across_endpoints(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(3)
    await harness.enqueue(3, *endpoints)
    for endpoint in endpoints:
        await harness.endpoints.remove(TENANT, endpoint)
    rounds = [await harness.queue.dead_letter_removed(batch=4) for _ in range(4)]
    assert [sum(each.count for each in counts) for counts in rounds] == [4, 4, 1, 0]


async def test_in_flight_delivery_to_removed_endpoint_can_succeed(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(2, endpoint)
    acked, retried = (await harness.claim()).deliveries
    await harness.endpoints.remove(TENANT, endpoint)
    assert await harness.queue.dead_letter_removed(batch=10) == []
    await harness.record(attempt(acked), attempt(retried, DeliveryTransition.RETRY, delay=60.0))
    assert sum(each.count for each in await harness.queue.dead_letter_removed(batch=10)) == 1
    assert await harness.statuses() == {"delivered": 1, "dead": 1}


async def test_delivery_appended_after_removal_is_dead_lettered(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.endpoints.remove(TENANT, endpoint)
    assert await harness.queue.dead_letter_removed(batch=10) == []
    await harness.enqueue(1, endpoint)
    assert sum(each.count for each in await harness.queue.dead_letter_removed(batch=10)) == 1
