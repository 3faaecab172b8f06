"""Recording attempts is fenced by the lease token, is idempotent, and closes each receipt once."""

import asyncio
import random
from collections import Counter
from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryStatus, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback
from relay.domain.delivery.request import ErrorClass, PhaseTimings
from relay.domain.endpoints.config import EndpointState
from relay.domain.endpoints.stops import StopCause
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.db.database import Database
from relay.store.db.errors import WriteRejected
from relay.store.queue.outcomes import RecordResult
from tests.store.harness import GONE, TENANT, Harness, attempt, new_id, throttled_for

NOTHING_LOST: frozenset[tuple[UUID, UUID]] = frozenset()


async def outcome_of(harness: Harness, receipt: UUID) -> ReceiptOutcome | None:
    view = await harness.receipts.get(TENANT, receipt)
    assert view is not None
    return view.outcome


async def test_ack_delivers_and_closes_receipt(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    recorded = await harness.record(attempt(claimed))
    assert recorded == RecordResult(NOTHING_LOST, {receipt: ReceiptOutcome.DELIVERED})
    row = await harness.delivery(claimed.id)
    assert (row["status"], row["lease_token"], row["lease_until"]) == (DeliveryStatus.DELIVERED, None, None)
    assert row["acked_at"] is not None
    view = await harness.receipts.get(TENANT, receipt)
    assert view is not None
    assert (view.acked, view.outcome) == (1, ReceiptOutcome.DELIVERED)
    assert view.closed_at is not None


async def test_attempt_is_stored_with_all_fields(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    record = attempt(claimed, DeliveryTransition.RETRY, delay=5.0, reason="timed_out")._replace(
        status_code=None,
        error_class=ErrorClass.TOTAL_TIMEOUT,
        snippet="é \N{PILE OF POO}",
        phases=PhaseTimings(wait_ms=1.5, connect_ms=2.5, send_ms=None, first_byte_ms=None, total_ms=10_000.0),
    )
    await harness.record(record)
    delivery = await harness.receipts.delivery(TENANT, claimed.id)
    assert delivery is not None
    (stored,) = await harness.receipts.attempts(delivery)
    assert (stored.attempt, stored.generation, stored.outcome_class, stored.reason) == (1, 0, "retryable", "timed_out")
    assert (stored.status_code, stored.error_class, stored.snippet) == (None, ErrorClass.TOTAL_TIMEOUT, record.snippet)
    assert (stored.wait_ms, stored.connect_ms, stored.send_ms, stored.total_ms) == (1.5, 2.5, None, 10_000.0)
    assert (stored.display_url, stored.deferred_for_ms) == (record.display_url, None)
    assert stored.at == claimed.claimed_at + timedelta(milliseconds=1.5)


async def test_receipt_closes_on_last_ack(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, *await harness.add_endpoints(3))
    claimed = (await harness.claim()).deliveries
    assert (await harness.record(attempt(claimed[0]))).closed == {}
    assert await outcome_of(harness, receipt) is None
    assert (await harness.record(attempt(claimed[1]), attempt(claimed[2]))).closed == {
        receipt: ReceiptOutcome.DELIVERED
    }


async def test_redriven_receipt_closes_as_delivered_after_redrive(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    await harness.sql("update receipts set redriven = true")
    recorded = await harness.record(attempt(await harness.claim_one()))
    assert recorded.closed == {receipt: ReceiptOutcome.DELIVERED_AFTER_REDRIVE}


async def test_partly_discarded_receipt_closes_incomplete(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, *await harness.add_endpoints(2))
    acked, dead_lettered = (await harness.claim()).deliveries
    await harness.record(attempt(dead_lettered, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    await harness.sql("update receipts set discarded = 1")
    assert (await harness.record(attempt(acked))).closed == {receipt: ReceiptOutcome.CLOSED_INCOMPLETE}


async def test_retry_is_due_after_its_delay(frozen: Harness) -> None:
    await frozen.enqueue(1, await frozen.add_endpoint())
    claimed = await frozen.claim_one()
    await frozen.record(attempt(claimed, DeliveryTransition.RETRY, delay=12.5, reason="server_error"))
    row = await frozen.delivery(claimed.id)
    wait = await frozen.value("select extract(epoch from due_at - now())::float from deliveries")
    assert (row["status"], row["last_error"], row["lease_token"]) == (DeliveryStatus.PENDING, "server_error", None)
    assert wait == 12.5
    assert (await frozen.claim()).deliveries == []
    await frozen.make_due_again()
    assert (await frozen.claim_one()).attempt == 2


async def test_retry_keeps_receipt_open(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    recorded = await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))
    assert recorded == RecordResult(NOTHING_LOST, {})
    assert await outcome_of(harness, receipt) is None


@pytest.mark.parametrize("dead", [DeadReason.EXHAUSTED, DeadReason.PERMANENT_FAILURE, DeadReason.REFUSED])
async def test_dead_letter_is_not_retried_and_keeps_receipt_open(harness: Harness, dead: DeadReason) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    recorded = await harness.record(attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=dead, reason="rejected"))
    assert recorded == RecordResult(NOTHING_LOST, {})
    view = await harness.receipts.get(TENANT, receipt)
    assert view is not None
    (delivery,) = view.deliveries
    assert (delivery.status, delivery.dead_reason, delivery.last_error) == (DeliveryStatus.DEAD, dead, "rejected")
    assert delivery.dead_at is not None
    assert view.outcome is None
    await harness.make_due_again()
    assert (await harness.claim()).deliveries == []


async def test_received_delivery_stays_in_flight_without_lease(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    recorded = await harness.record(attempt(claimed, DeliveryTransition.RECEIVE))
    assert recorded == RecordResult(NOTHING_LOST, {})
    view = await harness.receipts.get(TENANT, receipt)
    assert view is not None
    (delivery,) = view.deliveries
    assert (delivery.status, delivery.awaits_ack, view.outcome) == (DeliveryStatus.IN_FLIGHT, True, None)
    assert (await harness.delivery(claimed.id))["lease_token"] is None
    assert await harness.queue.reap(batch=10) == 0
    assert await harness.queue.release([(claimed.id, claimed.lease_token)]) == 0


async def test_reaped_lease_cannot_record_outcome(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    assert await harness.queue.reap(batch=10) == 1
    recorded = await harness.record(attempt(stalled))
    assert recorded == RecordResult(frozenset({(stalled.id, stalled.lease_token)}), {})
    assert (await harness.delivery(stalled.id))["status"] == DeliveryStatus.PENDING
    assert await outcome_of(harness, receipt) is None


async def test_stalled_worker_cannot_overwrite_successor(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    successor = await harness.claim_one()
    recorded = await harness.record(attempt(stalled, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    assert recorded.lost == {(stalled.id, stalled.lease_token)}
    row = await harness.delivery(successor.id)
    assert (row["status"], row["lease_token"]) == (DeliveryStatus.IN_FLIGHT, successor.lease_token)
    assert (await harness.record(attempt(successor))).lost == NOTHING_LOST


async def test_attempt_of_lost_lease_is_still_stored(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    successor = await harness.claim_one()
    await harness.record(attempt(stalled, DeliveryTransition.RETRY, reason="timed_out"), attempt(successor))
    delivery = await harness.receipts.delivery(TENANT, successor.id)
    assert delivery is not None
    stored = await harness.receipts.attempts(delivery)
    assert (stored[0].attempt, stored[0].error_class) == (1, "lease_expired")
    others = [(each.attempt, each.outcome_class, each.reason) for each in stored[1:]]
    assert sorted(others) == [(1, "retryable", "timed_out"), (2, "success", None)]


async def test_only_current_token_counts_within_batch(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    successor = await harness.claim_one()
    dead = DeadReason.PERMANENT_FAILURE
    recorded = await harness.record(attempt(stalled, DeliveryTransition.DEAD_LETTER, dead=dead), attempt(successor))
    assert recorded == RecordResult(frozenset({(stalled.id, stalled.lease_token)}), {receipt: ReceiptOutcome.DELIVERED})
    assert (await harness.delivery(successor.id))["status"] == DeliveryStatus.DELIVERED


async def test_expired_lease_can_record_until_reaped(harness: Harness) -> None:
    """The token is still valid, so no other worker has attempted the delivery."""
    await harness.enqueue(1, await harness.add_endpoint())
    assert (await harness.record(attempt(await harness.claim_expired()))).lost == NOTHING_LOST


async def test_recording_batch_twice_changes_nothing(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(3)
    await harness.enqueue(2, *endpoints)
    acked, retried, dead_lettered, received, *_ = (await harness.claim()).deliveries
    batch = [
        attempt(acked),
        attempt(retried, DeliveryTransition.RETRY, delay=60.0),
        attempt(dead_lettered, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED),
        attempt(received, DeliveryTransition.RECEIVE),
    ]
    first = await harness.record(*batch)
    before = await harness.sql("select * from deliveries order by id")
    receipts = await harness.sql("select * from receipts order by id")
    assert await harness.record(*batch) == first
    assert await harness.sql("select * from deliveries order by id") == before
    assert await harness.sql("select * from receipts order by id") == receipts
    assert await harness.count_rows("all_attempts") == 4


async def test_duplicate_attempt_in_batch_counts_once(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, *await harness.add_endpoints(2))
    claimed, _ = (await harness.claim()).deliveries
    recorded = await harness.record(attempt(claimed), attempt(claimed))
    assert recorded == RecordResult(NOTHING_LOST, {})
    assert await harness.value("select acked from receipts where id = $1", receipt) == 1
    assert await harness.count_rows("all_attempts") == 1


async def test_empty_batch_records_nothing(harness: Harness) -> None:
    assert await harness.record() == RecordResult(NOTHING_LOST, {})


async def test_one_invalid_attempt_rolls_back_batch(harness: Harness) -> None:
    await harness.enqueue(3, await harness.add_endpoint())
    first, second, third = (await harness.claim()).deliveries
    bad = attempt(second)._replace(snippet="nul \x00")
    with pytest.raises(WriteRejected):
        await harness.record(attempt(first), bad, attempt(third))
    assert await harness.statuses() == {"in_flight": 3}
    assert await harness.count_rows("all_attempts") == 0


async def test_attempt_is_stored_in_its_days_partition(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))
    day = await harness.value("select 'delivery_attempts_' || to_char(now() at time zone 'UTC', 'YYYYMMDD')")
    assert await harness.value("select tableoid::regclass::text from delivery_attempts") == day


async def test_attempt_without_day_partition_goes_to_default_partition(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    long_ago = (await harness.claim_one())._replace(claimed_at=datetime(2001, 9, 9, tzinfo=UTC))
    await harness.record(attempt(long_ago, DeliveryTransition.RETRY))
    await harness.record(attempt(long_ago, DeliveryTransition.RETRY))
    assert await harness.count_rows("delivery_attempts_default") == 1


async def test_hold_blocks_endpoint_and_shows_reason(frozen: Harness) -> None:
    endpoint = await frozen.add_endpoint()
    await frozen.enqueue(2, endpoint)
    claimed = await frozen.claim_one()
    await frozen.record(attempt(claimed, DeliveryTransition.RETRY, feedback=throttled_for(30.0)))
    await frozen.make_due_again()
    assert (await frozen.claim()).deliveries == []
    view = await frozen.receipts.delivery(TENANT, claimed.id)
    assert view is not None
    assert (view.receipt_id, view.held_reason) == (claimed.receipt_id, "retry_after")
    assert view.held_until is not None
    assert 25 < await frozen.value("select extract(epoch from $1 - now())::float", view.held_until) <= 30


async def test_shorter_hold_does_not_replace_longer_one(harness: Harness) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    first, second = (await harness.claim()).deliveries
    await harness.record(attempt(first, DeliveryTransition.RETRY, feedback=throttled_for(300.0)))
    await harness.record(attempt(second, DeliveryTransition.RETRY, feedback=throttled_for(1.0)))
    assert await harness.value("select extract(epoch from held_until - now())::float from endpoint_state") > 290


async def test_410_disables_endpoint_until_resumed(harness: Harness) -> None:
    endpoint_id = await harness.add_endpoint()
    await harness.enqueue(2, endpoint_id)
    claimed = await harness.claim_one()
    await harness.record(
        attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE, feedback=GONE)
    )
    endpoint = await harness.endpoints.get(TENANT, endpoint_id)
    assert endpoint is not None
    assert endpoint.state is EndpointState.DISABLED
    assert "410" in endpoint.state_reason
    assert (await harness.claim()).deliveries == []
    await harness.endpoints.set_state(TENANT, endpoint_id, EndpointState.ACTIVE)
    assert len((await harness.claim()).deliveries) == 1


async def test_disabled_endpoint_has_reason_without_status_code(harness: Harness) -> None:
    """If the database rejects a record, the recorder retries it without the status code and reason."""
    endpoint_id = await harness.add_endpoint()
    await harness.enqueue(1, endpoint_id)
    record = attempt(
        await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE, feedback=GONE
    )
    await harness.record(record._replace(status_code=None, reason=None))
    endpoint = await harness.endpoints.get(TENANT, endpoint_id)
    assert endpoint is not None
    assert endpoint.state is EndpointState.DISABLED
    assert endpoint.state_reason
    assert "None" not in endpoint.state_reason


async def test_410_does_not_overwrite_pause(harness: Harness) -> None:
    endpoint_id = await harness.add_endpoint()
    await harness.enqueue(1, endpoint_id)
    claimed = await harness.claim_one()
    await harness.endpoints.set_state(TENANT, endpoint_id, EndpointState.PAUSED, StopCause.IMPORT)
    await harness.record(
        attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE, feedback=GONE)
    )
    endpoint = await harness.endpoints.get(TENANT, endpoint_id)
    assert endpoint is not None
    assert (endpoint.state, endpoint.state_cause) == (EndpointState.PAUSED, StopCause.IMPORT)


async def test_pause_does_not_overwrite_disabled_state(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    gone = attempt(
        await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE, feedback=GONE
    )
    await harness.record(gone)
    paused = await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
    assert paused is not None
    assert paused.state is EndpointState.DISABLED
    assert "410" in paused.state_reason
    resumed = await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
    assert resumed is not None
    assert (resumed.state, resumed.state_reason) == (EndpointState.ACTIVE, None)


@pytest.mark.own_database
async def test_outcomes_and_holds_are_one_transaction(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one()
    await harness.sql("alter table endpoint_state add constraint no_hold check (held_until is null)")
    with pytest.raises(WriteRejected):
        await harness.record(attempt(claimed, feedback=throttled_for(5.0)))
    assert await harness.statuses() == {"in_flight": 1}


async def two_workers(dsn: str) -> list[Harness]:
    return [Harness.for_database(await Database.connect(dsn, name=f"worker-{number}", size=1)) for number in range(2)]


@pytest.mark.own_database
async def test_concurrent_last_acks_close_receipt_once(harness: Harness, database_dsn: str) -> None:
    endpoints = await harness.add_endpoints(2)
    await harness.enqueue(80, *endpoints)
    claimed = (await harness.claim(batch=200)).deliveries
    by_receipt: dict[UUID, list[AttemptRecord]] = {}
    for each in claimed:
        by_receipt.setdefault(each.receipt_id, []).append(attempt(each))
    workers = await two_workers(database_dsn)
    closed: Counter[UUID] = Counter()
    for first, second in by_receipt.values():
        async with asyncio.timeout(10):
            recorded = await asyncio.gather(workers[0].record(first), workers[1].record(second))
        for each_recorded in recorded:
            closed.update(each_recorded.closed.keys())
    for worker in workers:
        await worker.database.close()
    assert len(closed) == 80
    assert set(closed.values()) == {1}
    assert await harness.value("select count(*) from receipts where acked = 2 and outcome = 'delivered'") == 80


async def record_shuffled(dsn: str, attempts: list[AttemptRecord]) -> Counter[UUID]:
    """Record the attempts in shuffled batches."""
    random.shuffle(attempts)
    database = await Database.connect(dsn, name="recorder", size=1)
    harness, closed = Harness.for_database(database), Counter[UUID]()
    try:
        for index in range(0, len(attempts), 40):
            recorded = await harness.record(*attempts[index : index + 40])
            closed.update(recorded.closed.keys())
            assert recorded.lost == NOTHING_LOST
    finally:
        await database.close()
    return closed


@pytest.mark.own_database
async def test_recorders_of_same_receipts_do_not_deadlock(harness: Harness, database_dsn: str) -> None:
    endpoints = await harness.add_endpoints(8)
    receipts = await harness.enqueue(150, *endpoints)
    attempts = [attempt(each) for each in (await harness.claim(batch=1_200)).deliveries]
    random.shuffle(attempts)
    async with asyncio.timeout(60):
        closed = await asyncio.gather(*(record_shuffled(database_dsn, attempts[n::8]) for n in range(8)))
    assert sum(closed, Counter[UUID]()) == Counter(receipts)
    assert await harness.value("select deadlocks from pg_stat_database where datname = current_database()") == 0
    assert await harness.statuses() == {"delivered": 1_200}


async def record_again(dsn: str, attempts: list[AttemptRecord]) -> Counter[UUID]:
    """Record the same attempts as other workers, in a different order."""
    attempts = random.sample(attempts, len(attempts))
    database = await Database.connect(dsn, name="recorder", size=1)
    harness, closed = Harness.for_database(database), Counter[UUID]()
    try:
        for index in range(0, len(attempts), 100):
            closed.update((await harness.record(*attempts[index : index + 100])).closed.keys())
    finally:
        await database.close()
    return closed


@pytest.mark.own_database
async def test_recorders_of_same_attempts_do_not_deadlock(harness: Harness, database_dsn: str) -> None:
    """A batch that is retried after a lost connection can overlap with its first execution."""
    receipts = await harness.enqueue(400, *await harness.add_endpoints(2))
    attempts = [attempt(each) for each in (await harness.claim(batch=800)).deliveries]
    async with asyncio.timeout(60):
        closed = await asyncio.gather(*(record_again(database_dsn, attempts) for _ in range(6)))
    # Every recorder sees the effect of its attempts, regardless of which one wrote them first.
    assert set(sum(closed, Counter[UUID]())) == set(receipts)
    assert await harness.sql("select acked, count(*) from receipts group by acked") == [(2, 400)]
    assert await harness.value("select deadlocks from pg_stat_database where datname = current_database()") == 0
    assert await harness.count_rows("all_attempts") == 800


@pytest.mark.own_database
async def test_recorders_of_same_lost_attempts_do_not_deadlock(harness: Harness, database_dsn: str) -> None:
    """No delivery has these tokens any more, so only the attempt rows order the recorders."""
    await harness.enqueue(400, *await harness.add_endpoints(2))
    attempts = [attempt(each) for each in (await harness.claim(batch=800, lease=-1.0)).deliveries]
    assert await harness.queue.reap(batch=1_000) == 800
    async with asyncio.timeout(60):
        closed = await asyncio.gather(*(record_again(database_dsn, attempts) for _ in range(6)))
    assert sum(closed, Counter[UUID]()) == Counter()
    assert await harness.value("select deadlocks from pg_stat_database where datname = current_database()") == 0
    assert await harness.count_rows("all_attempts") == 1_600, "Expected the workers' attempts plus the reaper's."


async def record_feedback(dsn: str, claimed: list[ClaimedDelivery]) -> None:
    """Record failures, holds and 410 responses in random order."""
    database = await Database.connect(dsn, name="holder", size=1)
    harness = Harness.for_database(database)
    feedback = [GONE, throttled_for(0.001), EndpointFeedback(responded=False)]
    random.shuffle(claimed)
    try:
        for start in range(0, len(claimed), 12):
            batch = [
                attempt(each, DeliveryTransition.RETRY, feedback=feedback[index % len(feedback)])
                for index, each in enumerate(claimed[start : start + 12])
            ]
            await harness.record(*batch)
    finally:
        await database.close()


@pytest.mark.own_database
async def test_feedback_for_same_endpoints_does_not_deadlock(harness: Harness, database_dsn: str) -> None:
    endpoints = await harness.add_endpoints(6)
    await harness.sql("update endpoints set credential = 'shared' where id = any ($1)", endpoints[:4])
    for endpoint in endpoints:
        await harness.enqueue(180, endpoint)
    claimed = [each for _ in range(11) for each in (await harness.claim(batch=100)).deliveries]
    async with asyncio.timeout(60):
        await asyncio.gather(*(record_feedback(database_dsn, claimed[worker::6]) for worker in range(6)))
    assert await harness.value("select deadlocks from pg_stat_database where datname = current_database()") == 0


async def test_recorder_rechecks_token_after_lock_wait(harness: Harness, database_dsn: str) -> None:
    """The token must be compared again after the lock wait."""
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    (other, unused) = await two_workers(database_dsn)
    async with harness.database.transaction() as connection:
        await connection.execute(
            "update deliveries set status = 'pending', lease_token = null, lease_until = null where id = $1", claimed.id
        )
        late = asyncio.create_task(other.record(attempt(claimed)))
        await harness.until_blocked(late)
    async with asyncio.timeout(10):
        assert (await late).lost == {(claimed.id, claimed.lease_token)}
    for worker in (other, unused):
        await worker.database.close()
    assert await harness.statuses() == {"pending": 1}


async def test_unknown_delivery_is_reported_as_lost(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    unknown = (await harness.claim_one())._replace(id=new_id())
    assert (await harness.record(attempt(unknown))).lost == {(unknown.id, unknown.lease_token)}


@pytest.mark.own_database
async def test_closing_receipts_uses_hot_updates(harness: Harness) -> None:
    """The updates are HOT, because each page has space for one more version of every receipt on it."""
    await harness.enqueue(300, await harness.add_endpoint())
    claimed = (await harness.claim(batch=300)).deliveries
    recorded = await harness.record(*(attempt(each) for each in claimed))
    assert len(recorded.closed) == 300
    async with harness.database.connection() as connection:
        await connection.execute("select pg_stat_force_next_flush()")
    updates = await harness.sql("select n_tup_upd, n_tup_hot_upd from pg_stat_user_tables where relname = 'receipts'")
    assert tuple(updates[0]) == (300, 300)


async def test_attempts_at_an_endpoint_that_an_apply_has_locked_are_postponed(harness: Harness) -> None:
    locked, free = await harness.add_endpoints(2)
    await harness.enqueue(1, locked, free)
    claimed = {each.endpoint_id: each for each in (await harness.claim()).deliveries}
    attempts = [attempt(each, DeliveryTransition.RETRY) for each in claimed.values()]
    async with harness.database.transaction() as apply:
        await apply.execute("select pg_advisory_xact_lock(hashtextextended($1, 1))", str(locked))
        result = await harness.queue.record(attempts, may_postpone=True)
    assert result.postponed == {(claimed[locked].id, claimed[locked].lease_token)}
    assert await harness.statuses() == {"in_flight": 1, "pending": 1}
