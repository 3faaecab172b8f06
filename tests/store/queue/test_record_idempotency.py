"""Recording a batch again after a lost response returns the result of the first execution."""

from collections.abc import AsyncIterator, Sequence
from uuid import UUID

import pytest

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus, DeliveryTransition
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.queue.deliveries import Queue
from relay.store.queue.outcomes import RecordResult
from tests.store.harness import Harness, attempt, throttled_for
from tests.support.servers.faulty_proxy import FaultyProxy

NOTHING_LOST: frozenset[tuple[UUID, UUID]] = frozenset()


@pytest.fixture
async def link(database_dsn: str) -> AsyncIterator[FaultyProxy]:
    async with FaultyProxy(database_dsn) as link:
        yield link


@pytest.fixture
async def queue(link: FaultyProxy) -> AsyncIterator[Queue]:
    """Yield a queue that connects through the link, with its statements already prepared."""
    database = await Database.connect(link.dsn, name="t", size=1)
    queue = Queue(database, database)
    await queue.record([])
    yield queue
    await database.close()


async def record_after_lost_response(link: FaultyProxy, queue: Queue, batch: Sequence[AttemptRecord]) -> RecordResult:
    """Record a batch, drop the response, and record it again."""
    link.drop_next_response()
    with pytest.raises(StoreUnavailable):
        await queue.record(batch)
    assert link.dropped_responses == 1
    return await queue.record(batch)


async def test_repeat_of_committed_batch_reports_no_lost_leases(
    harness: Harness, link: FaultyProxy, queue: Queue
) -> None:
    receipts = await harness.enqueue(4, await harness.add_endpoint())
    acked, retried, dead_lettered, received = (await harness.claim()).deliveries
    batch = [
        attempt(acked),
        attempt(retried, DeliveryTransition.RETRY, delay=60.0),
        attempt(dead_lettered, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED),
        attempt(received, DeliveryTransition.RECEIVE),
    ]
    recorded = await record_after_lost_response(link, queue, batch)
    assert recorded == RecordResult(NOTHING_LOST, {acked.receipt_id: ReceiptOutcome.DELIVERED})
    assert acked.receipt_id in receipts
    assert await harness.count_rows("all_attempts") == 4


async def test_repeat_of_batch_with_hold_returns_same_result(harness: Harness, link: FaultyProxy, queue: Queue) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    batch = [attempt(await harness.claim_one(), feedback=throttled_for(60.0))]
    recorded = await record_after_lost_response(link, queue, batch)
    assert recorded == RecordResult(NOTHING_LOST, {receipt: ReceiptOutcome.DELIVERED})


async def test_late_attempt_is_still_late_when_repeated(harness: Harness, link: FaultyProxy, queue: Queue) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    recorded = await record_after_lost_response(link, queue, [attempt(stalled)])
    assert recorded == RecordResult(frozenset({(stalled.id, stalled.lease_token)}), {})


async def test_repeated_batch_distinguishes_late_attempts(harness: Harness, link: FaultyProxy, queue: Queue) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    stalled = await harness.claim_expired()
    await harness.queue.reap(batch=10)
    successor = await harness.claim_one()
    late = attempt(stalled, DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE)
    recorded = await record_after_lost_response(link, queue, [late, attempt(successor)])
    assert recorded == RecordResult(frozenset({(stalled.id, stalled.lease_token)}), {receipt: ReceiptOutcome.DELIVERED})


async def test_repeat_after_new_claim_is_not_lost(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    first = attempt(await harness.claim_one(), DeliveryTransition.RETRY)
    await harness.record(first)
    successor = await harness.claim_one()
    assert (await harness.record(first)).lost == NOTHING_LOST
    row = await harness.delivery(successor.id)
    assert (row["status"], row["lease_token"]) == (DeliveryStatus.IN_FLIGHT, successor.lease_token)


async def test_repeated_batch_may_include_new_attempts(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(2)
    (receipt,) = await harness.enqueue(1, *endpoints)
    before, after = (await harness.claim()).deliveries
    assert await harness.record(attempt(before)) == RecordResult(NOTHING_LOST, {})
    recorded = await harness.record(attempt(before), attempt(after))
    assert recorded == RecordResult(NOTHING_LOST, {receipt: ReceiptOutcome.DELIVERED})
    assert await harness.value("select acked from receipts where id = $1", receipt) == 2


async def test_repeated_ack_does_not_report_close_by_another_ack(harness: Harness) -> None:
    await harness.enqueue(1, *await harness.add_endpoints(2))
    earlier, later = (await harness.claim()).deliveries
    await harness.record(attempt(earlier))
    await harness.record(attempt(later))
    assert await harness.record(attempt(earlier)) == RecordResult(NOTHING_LOST, {})


async def test_repeated_retry_after_ack_closes_nothing(harness: Harness) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    retried = attempt(await harness.claim_one(), DeliveryTransition.RETRY)
    await harness.record(retried)
    assert (await harness.record(attempt(await harness.claim_one()))).closed == {receipt: ReceiptOutcome.DELIVERED}
    assert await harness.record(retried) == RecordResult(NOTHING_LOST, {})
