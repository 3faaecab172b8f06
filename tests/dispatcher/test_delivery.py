"""The life cycle of a delivery, using a real database and real sockets."""

from dataclasses import replace

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.egress.policy import EgressPolicy
from relay.domain.endpoints.config import AckMode, EndpointState, SignatureProfile
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    DeadLettered,
    EndpointDisabled,
    EndpointThrottled,
    ReceiptsClosed,
    RetriesScheduled,
)
from tests.support.deliveries import PAYLOAD, new_id
from tests.support.dispatching import TENANT, TUNING, DispatchHarness
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

FAST_RETRY = {"max_attempts": 3, "base_seconds": 0.05, "max_seconds": 0.1}


async def test_signed_event_reaches_every_endpoint_and_closes_receipt(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    profiles = [SignatureProfile.RELAY, SignatureProfile.STANDARD, SignatureProfile.STRIPE, SignatureProfile.GITHUB]
    endpoints = [await harness.endpoint(receiver.url(f"/verify/{p}"), signature=p) for p in profiles]
    async with harness.dispatching():
        receipt = await harness.event(*endpoints)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    view = await harness.receipt(receipt)
    assert (view.outcome, view.acked, view.expected) == (ReceiptOutcome.DELIVERED, 4, 4)
    assert [arrival.status for arrival in receiver.received()] == [200] * 4
    assert receiver.bodies() == [PAYLOAD] * 4


async def test_failed_attempt_is_retried_with_same_delivery_id(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/toggle?every=1"))
    async with harness.dispatching():
        receipts = await harness.events(2, endpoint)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 2)
    assert sum(each.count for each in harness.emitted(RetriesScheduled)) >= 1
    for receipt in receipts:
        delivery = await harness.delivery(receipt)
        attempts = await harness.receipts.attempts(delivery)
        assert [attempt.attempt for attempt in attempts] == list(range(1, delivery.attempts + 1))
        assert attempts[-1].status_code == 200
        assert all(attempt.status_code == 500 for attempt in attempts[:-1])
        assert delivery.status is DeliveryStatus.DELIVERED


async def test_delivery_is_dead_lettered_after_last_attempt(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/always500"), retry=FAST_RETRY)
    async with harness.dispatching():
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.dead_reason, delivery.attempts) == (
        DeliveryStatus.DEAD,
        DeadReason.EXHAUSTED,
        3,
    )
    assert (delivery.last_error or "").startswith("500")
    assert (await harness.receipt(receipt)).outcome is None


@pytest.mark.parametrize("status", slow_after(1, [404, 301, 400, 422]))
async def test_permanent_failure_is_not_retried(harness: DispatchHarness, receiver: Receiver, status: int) -> None:
    endpoint = await harness.endpoint(receiver.url(f"/status/{status}"))
    async with harness.dispatching():
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.dead_reason, delivery.attempts) == (DeadReason.PERMANENT_FAILURE, 1)


async def test_410_disables_endpoint_and_holds_backlog(harness: DispatchHarness, receiver: Receiver) -> None:
    gone = await harness.endpoint(receiver.url("/status/410"), max_in_flight=1)
    other = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching():
        receipts = await harness.events(3, gone)
        await harness.until(lambda: bool(harness.emitted(EndpointDisabled)))
        closed = await harness.event(other)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    assert (await harness.receipt(closed)).outcome is ReceiptOutcome.DELIVERED
    endpoint = await harness.endpoints.get(TENANT, gone)
    assert endpoint is not None
    (disabled,) = harness.emitted(EndpointDisabled)
    assert (disabled.endpoint.tenant, disabled.endpoint.id) == (TENANT, gone)
    assert endpoint.state is EndpointState.DISABLED
    assert "410" in endpoint.state_reason
    assert "410" in disabled.reason
    statuses = sorted([(await harness.delivery(receipt)).status for receipt in receipts])
    assert statuses == [DeliveryStatus.DEAD, DeliveryStatus.PENDING, DeliveryStatus.PENDING]


async def test_429_holds_endpoint_for_retry_after(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/429?retry_after=600"), max_in_flight=1)
    async with harness.dispatching():
        receipts = await harness.events(3, endpoint)
        await harness.until(lambda: bool(harness.emitted(EndpointThrottled)))
        # A delivery to a healthy endpoint proves that the claimer has run again.
        await harness.event(await harness.endpoint(receiver.url("/ok")))
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    throttled = harness.emitted(EndpointThrottled)[0]
    assert (throttled.seconds, throttled.endpoint.id) == (600, endpoint)
    assert len(receiver.received("/429")) == 1
    views = [await harness.delivery(receipt) for receipt in receipts]
    assert sorted(view.attempts for view in views) == [0, 0, 1]
    assert {view.held_reason for view in views} == {"retry_after"}


async def test_address_rejected_by_policy_is_never_dialed(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(policy=EgressPolicy(require_https=False, allowed_ports=None)):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    assert (await harness.delivery(receipt)).dead_reason is DeadReason.REFUSED
    assert receiver.received() == []


async def test_oversized_payload_is_dead_lettered_unsent(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(replace(TUNING, max_payload_bytes=10)):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    assert (await harness.delivery(receipt)).dead_reason is DeadReason.TOO_LARGE
    assert receiver.received() == []


async def test_explicit_ack_is_awaited_after_2xx(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"), ack=AckMode.EXPLICIT)
    async with harness.dispatching():
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.awaits_ack, delivery.acked_at) == (DeliveryStatus.IN_FLIGHT, True, None)
    assert (await harness.receipt(receipt)).outcome is None


async def test_old_and_new_secret_both_sign_during_rotation(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/verify"))
    async with harness.dispatching():
        await harness.event(endpoint)
        await harness.until(lambda: len(harness.emitted(ReceiptsClosed)) == 1)
        new = Secret("whsec_" + "B" * 43 + "=")
        await harness.endpoints.rotate_secret(TENANT, endpoint, secret_id=new_id(), secret=new, overlap_seconds=60)
        await harness.event(endpoint)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 2)
    first, second = receiver.received()
    assert (first.status, second.status) == (200, 200)
    headers = dict(second.headers)
    assert headers["relay-signature"].count("v1=") == 2
