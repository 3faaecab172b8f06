"""Attempts that succeed at the endpoint but cannot be recorded."""

from __future__ import annotations

import pytest

from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import DeadLettered, LeasesReaped, Loop, LoopCrashed, LoopHeldUp, ReceiptsClosed
from tests.support.dispatching import House
from tests.support.receiver import Receiver
from tests.support.refusing import DISK_FULL, READ_ONLY, accept_records, refuse_records
from tests.support.variants import slow_after
from tests.support.world import hurried_ambient


def recorder_crashes(house):
    return sum(each.loop is Loop.RECORDER for each in house.heard(LoopCrashed))


async def expire_leases(house):
    await house.execute("update deliveries set lease_until = now() - interval '1 second' where status = 'in_flight'")


async def test_a_record_that_is_always_refused_is_no_reason_to_deliver_for_ever(
    house: House, receiver: Receiver
) -> None:
    """After a unique violation, each round waits for the lease to expire, counts as an attempt and is reported as a
    crash. The attempt limit bounds the requests, and other deliveries are still recorded.
    """
    endpoint = await house.endpoint(receiver.url("/ok/refused"), retry={"max_attempts": 2})
    healthy = await house.endpoint(receiver.url("/ok/healthy"))
    receipt = await house.event(endpoint)
    refused = (await house.delivery(receipt)).id
    await refuse_records(house.database, where=f"new.delivery_id = '{refused}'")
    async with house.dispatching(ambient=hurried_ambient(0.1)):
        await house.events(5, healthy)
        await house.until(lambda: sum(each.count for each in house.heard(ReceiptsClosed)) == 5)
        for rounds in range(1, 5):  # Run two more rounds than the attempt limit.
            await house.until(lambda rounds=rounds: recorder_crashes(house) >= rounds)
            await expire_leases(house)
        await house.until(lambda: recorder_crashes(house) >= 5)
        assert sum(each.count for each in house.heard(LeasesReaped)) == 4
        assert len(receiver.received("/ok/refused")) == 2
        crashed = {each.loop for each in house.heard(LoopCrashed)}
        assert crashed == {Loop.RECORDER, Loop.REAPER}
        await accept_records(house.database)
        await expire_leases(house)
        await house.until(lambda: bool(house.heard(DeadLettered)))
    delivery = await house.delivery(receipt)
    assert delivery.status is DeliveryStatus.DEAD
    assert len(receiver.received("/ok/refused")) == 2


@pytest.mark.parametrize("code", slow_after(1, [DISK_FULL, READ_ONLY]))
async def test_what_cannot_be_written_now_is_written_later_and_sent_once(
    house: House, receiver: Receiver, code: str
) -> None:
    """With a full disk or a read-only transaction, the loop is reported as blocked and retries with backoff."""
    endpoint = await house.endpoint(receiver.url("/ok"))
    await refuse_records(house.database, code=code)
    async with house.dispatching():
        receipt = await house.event(endpoint)
        await house.until(lambda: len(held_up(house)) >= 3)
        waits = [each.restart_seconds for each in held_up(house)]
        assert waits == sorted(set(waits))
        await accept_records(house.database)
        await house.until(lambda: bool(house.heard(ReceiptsClosed)))
    assert (await house.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED
    assert len(await house.receipts.attempts(await house.delivery(receipt))) == 1
    assert len(receiver.received()) == 1


def held_up(house: House) -> list[LoopHeldUp]:
    return [each for each in house.heard(LoopHeldUp) if each.loop is Loop.RECORDER]
