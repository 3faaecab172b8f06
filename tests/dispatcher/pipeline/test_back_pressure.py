"""Failing outcome writes limit claiming and sending, but only while the failure lasts."""

from collections.abc import Sequence
from dataclasses import replace

import pytest

from relay.dispatcher import ClaimConfig
from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import DeliveriesClaimed, EndpointThrottled, LoopCrashed, ReceiptsClosed
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.queue.deliveries import Queue
from relay.store.queue.outcomes import RecordResult
from tests.support.dispatching import DEADLINE, RETRY, TUNING, DispatchHarness
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver

CONCURRENCY, BATCH = 4, 4
SMALL = replace(TUNING, claim=ClaimConfig(batch=BATCH, lease_seconds=60.0, poll_seconds=0.05), concurrency=CONCURRENCY)
EVENTS = 24


class FailingRecord:
    """A patch for `Queue.record` that raises `error` while it is set. `failed` counts the failures."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.fault: Exception | None = None
        self.failed = 0
        record = Queue.record

        async def recording(queue: Queue, attempts: Sequence[AttemptRecord], **options: bool) -> RecordResult:
            if self.fault is not None:
                self.failed += 1
                raise self.fault
            return await record(queue, attempts, **options)

        monkeypatch.setattr(Queue, "record", recording)


@pytest.fixture
def recording(monkeypatch: pytest.MonkeyPatch) -> FailingRecord:
    return FailingRecord(monkeypatch)


def claimed(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(DeliveriesClaimed))


def closed(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(ReceiptsClosed))


async def test_claims_are_bounded_while_outcomes_cannot_be_written(
    harness: DispatchHarness, receiver: Receiver, recording: FailingRecord
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    recording.fault = StoreUnavailable("away")
    async with harness.dispatching(SMALL):
        receipts = await harness.events(EVENTS, endpoint)
        # The recorder doubles its delay each round, which leaves time for any excess claims to happen.
        await harness.until(lambda: recording.failed >= 4 and len(receiver.received()) >= CONCURRENCY)
        assert len(receiver.received()) <= claimed(harness) <= CONCURRENCY + BATCH
        recording.fault = None
        await harness.until(lambda: closed(harness) == EVENTS)
    assert {(await harness.receipt(each)).outcome for each in receipts} == {ReceiptOutcome.DELIVERED}
    assert len(receiver.received()) == EVENTS


async def test_throttled_endpoint_stays_paused_until_hold_is_written(
    harness: DispatchHarness, receiver: Receiver, recording: FailingRecord
) -> None:
    throttled = await harness.endpoint(receiver.url("/429?retry_after=600"), max_in_flight=1)
    recording.fault = StoreUnavailable("away")
    async with harness.dispatching():
        await harness.events(5, throttled)
        await harness.until(lambda: recording.failed > 0)
        await harness.event(await harness.endpoint(receiver.url("/ok")))
        # The claimer keeps serving other endpoints and skips the throttled one.
        await harness.until(lambda: recording.failed >= 4 and len(receiver.received("/ok")) == 1)
        assert len(receiver.received("/429")) == 1
        recording.fault = None
        await harness.until(lambda: closed(harness) == 1 and bool(harness.emitted(EndpointThrottled)))
    assert len(receiver.received("/429")) == 1


async def test_endpoint_resumes_when_recorded_hold_expires(harness: DispatchHarness) -> None:
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=1)
        async with harness.dispatching():
            await harness.events(2, endpoint)
            (await gate.next_request(DEADLINE)).respond(429)
            for _ in range(2):
                (await gate.next_request(DEADLINE)).respond(200)
            await harness.until(lambda: closed(harness) == 2)
    assert [each.seconds for each in harness.emitted(EndpointThrottled)] == [RETRY.base_seconds]


async def test_endpoint_resumes_when_database_rejects_its_hold(
    harness: DispatchHarness, recording: FailingRecord
) -> None:
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=1)
        recording.fault = WriteRejected("no such status")
        async with harness.dispatching():
            await harness.events(2, endpoint)
            (await gate.next_request(DEADLINE)).respond(429)
            await harness.until(lambda: bool(harness.emitted(LoopCrashed)))
            recording.fault = None
            (await gate.next_request(DEADLINE)).respond(200)
            await harness.until(lambda: closed(harness) == 1)
    assert [str(each.error) for each in harness.emitted(LoopCrashed)] == ["no such status"]


async def test_successes_that_hold_up_claims_are_written_without_the_longer_pause(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("relay.dispatcher.pipeline.recorder.RELAXED_PACE_SECONDS", 3_600.0)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(SMALL):
        await harness.events(EVENTS, endpoint)
        await receiver.wait_for_async(EVENTS, DEADLINE)
        await harness.until(lambda: closed(harness) >= EVENTS - CONCURRENCY - BATCH)
    assert closed(harness) == EVENTS
