"""Explicit acks: a 2xx does not complete a delivery, and unacknowledged deliveries are sent again."""

from __future__ import annotations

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
from relay.store.maintenance.health import Promises
from relay.store.queue.acks import Acks, AckWanted
from tests.support.dispatching import DEADLINE, TENANT, TUNING, House
from tests.support.gate import Gate
from tests.support.receiver import Receiver
from tests.support.world import hurried_ambient

PATIENT = replace(TUNING, promises=Promises(ack_seconds=3600.0))
HASTY = replace(TUNING, promises=Promises(ack_seconds=0.001))


async def test_a_2xx_of_an_endpoint_that_acks_itself_is_no_ack(house: House, receiver: Receiver) -> None:
    receipt = await house.event(await house.endpoint(receiver.url(), ack=AckMode.EXPLICIT))
    async with house.dispatching(PATIENT):
        await house.until(lambda: bool(house.heard(AttemptsRecorded)))
    delivery = await house.delivery(receipt)
    assert (delivery.status, delivery.awaits_ack) == (DeliveryStatus.IN_FLIGHT, True)
    assert (await house.receipt(receipt)).outcome is None
    taken = await Acks(house.database).acknowledge([AckWanted(TENANT, receipt, delivery.id)])
    assert taken[0] is not None
    assert taken[0].outcome is ReceiptOutcome.DELIVERED


async def test_what_nobody_acks_is_sent_again_to_it_alone_and_dead_after_twelve_generations(
    house: House, receiver: Receiver
) -> None:
    silent = await house.endpoint(receiver.url(), ack=AckMode.EXPLICIT)
    receipt = await house.event(silent, await house.endpoint(receiver.url()))
    async with house.dispatching(HASTY, ambient=hurried_ambient(0.1)):
        await house.until(lambda: bool(house.heard(DeadLettered)))
    (told,) = house.heard(DeadLettered)
    assert sum(each.count for each in house.heard(ReceiptsRedriven)) == ack_timeouts.MOST_GENERATIONS - 1
    owed = {each.endpoint_id: each for each in (await house.receipt(receipt)).deliveries}
    dead, acked = owed.pop(silent), owed.popitem()[1]
    assert (dead.status, dead.attempts, dead.generation) == (DeliveryStatus.DEAD, 12, 11)
    assert (told.reason, told.delivery_ids) == (DeadReason.EXHAUSTED, (dead.id,))
    assert (acked.status, acked.attempts) == (DeliveryStatus.DELIVERED, 1)
    arrived = receiver.received()
    assert (len(arrived), len({arrival.delivery_id for arrival in arrived})) == (13, 2)


async def test_the_reconciler_tells_that_it_is_there(house: House) -> None:
    async with house.dispatching(PATIENT):
        await house.until(lambda: any(each.loop is Loop.RECONCILER for each in house.heard(LoopSucceeded)))


async def test_an_endpoint_that_acks_before_it_answers_loses_nobody_a_lease(house: House) -> None:
    async with Gate() as gate, house.dispatching(PATIENT):
        receipt = await house.event(await house.endpoint(gate.url, ack=AckMode.EXPLICIT))
        visit = await gate.visit(DEADLINE)
        delivery = await house.delivery(receipt)
        await Acks(house.database).acknowledge([AckWanted(TENANT, receipt, delivery.id)])
        visit.answer()
        await house.until(lambda: bool(house.heard(AttemptsRecorded)))
    assert house.heard(LeasesLost) == []
    assert (await house.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED
    (attempt,) = await house.receipts.attempts(await house.delivery(receipt))
    assert attempt.status_code == 200
