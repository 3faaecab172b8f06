"""Explicit acks: a 2xx does not complete a delivery, and unacknowledged deliveries are sent again."""

from dataclasses import replace

from relay.dispatcher.maintenance import ack_timeouts
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.endpoints.config import AckMode
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    DeadLettered,
    LeasesLost,
    Loop,
    LoopSucceeded,
    ReceiptsRedriven,
)
from relay.store.maintenance.health import DeliveryDeadlines
from relay.store.queue.acks import AckStore
from tests.support.acks import manual_ack
from tests.support.dispatching import DEADLINE, TENANT, TUNING, DispatchHarness
from tests.support.runtime import fast_runtime
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver

LONG_ACK_TIMEOUT = replace(TUNING, deadlines=DeliveryDeadlines(ack_seconds=3600.0))
SHORT_ACK_TIMEOUT = replace(TUNING, deadlines=DeliveryDeadlines(ack_seconds=0.001))


async def test_2xx_is_not_an_ack_in_explicit_mode(harness: DispatchHarness, receiver: Receiver) -> None:
    receipt = await harness.event(await harness.endpoint(receiver.url(), ack=AckMode.EXPLICIT))
    async with harness.dispatching(LONG_ACK_TIMEOUT):
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.awaits_ack) == (DeliveryStatus.IN_FLIGHT, True)
    assert (await harness.receipt(receipt)).outcome is None
    results = await AckStore(harness.database).acknowledge([manual_ack(TENANT, receipt, delivery.id)])
    assert results[0] is not None
    assert results[0].outcome is ReceiptOutcome.DELIVERED


async def test_unacked_delivery_is_resent_then_dead_after_twelve_generations(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    silent = await harness.endpoint(receiver.url(), ack=AckMode.EXPLICIT)
    receipt = await harness.event(silent, await harness.endpoint(receiver.url()))
    async with harness.dispatching(SHORT_ACK_TIMEOUT, runtime=fast_runtime(0.1)):
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    (event,) = harness.emitted(DeadLettered)
    assert sum(each.count for each in harness.emitted(ReceiptsRedriven)) == ack_timeouts.MAX_GENERATIONS - 1
    deliveries = {each.endpoint_id: each for each in (await harness.receipt(receipt)).deliveries}
    dead, acked = deliveries.pop(silent), deliveries.popitem()[1]
    assert (dead.status, dead.attempts, dead.generation) == (DeliveryStatus.DEAD, 12, 11)
    assert (event.reason, event.delivery_ids) == (DeadReason.EXHAUSTED, (dead.id,))
    assert (acked.status, acked.attempts) == (DeliveryStatus.DELIVERED, 1)
    arrived = receiver.received()
    assert (len(arrived), len({arrival.delivery_id for arrival in arrived})) == (13, 2)


async def test_reconciler_reports_success(harness: DispatchHarness) -> None:
    async with harness.dispatching(LONG_ACK_TIMEOUT):
        await harness.until(lambda: any(each.loop is Loop.RECONCILER for each in harness.emitted(LoopSucceeded)))


async def test_ack_before_response_is_not_a_lost_lease(harness: DispatchHarness) -> None:
    async with ManualReceiver() as gate, harness.dispatching(LONG_ACK_TIMEOUT):
        receipt = await harness.event(await harness.endpoint(gate.url, ack=AckMode.EXPLICIT))
        request = await gate.next_request(DEADLINE)
        delivery = await harness.delivery(receipt)
        await AckStore(harness.database).acknowledge([manual_ack(TENANT, receipt, delivery.id)])
        request.respond()
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    assert harness.emitted(LeasesLost) == []
    assert (await harness.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED
    (attempt,) = await harness.receipts.attempts(await harness.delivery(receipt))
    assert attempt.status_code == 200
