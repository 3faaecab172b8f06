"""Attempts that succeed at the endpoint but cannot be recorded."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import DeadLettered, Loop, LoopCrashed, LoopRetrying, ReceiptsClosed
from tests.support.claiming import claim_due
from tests.support.dispatching import DispatchHarness
from tests.support.failing_inserts import (
    DISK_FULL,
    RAISED,
    READ_ONLY,
    UNIQUE_VIOLATION,
    allow_attempt_inserts,
    reject_attempt_inserts,
)
from tests.support.runtime import fast_runtime
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

pytestmark = pytest.mark.own_database


def recorder_crashes(harness):
    return sum(each.loop is Loop.RECORDER for each in harness.emitted(LoopCrashed))


async def expire_leases(harness):
    await harness.execute("update deliveries set lease_until = now() - interval '1 second' where status = 'in_flight'")


@pytest.mark.parametrize(("code", "earlier_attempts"), [(UNIQUE_VIOLATION, 0), (RAISED, 4)])
async def test_delivery_whose_attempts_are_rejected_becomes_a_dead_letter(harness, receiver, code, earlier_attempts):
    endpoint = await harness.endpoint(receiver.url("/ok/refused"), retry={"max_attempts": earlier_attempts + 1})
    healthy = await harness.endpoint(receiver.url("/ok/healthy"))
    receipt = await harness.event(endpoint)
    await harness.execute("update deliveries set attempts = $1, generation_attempts = $1", earlier_attempts)
    rejected = (await harness.delivery(receipt)).id
    await reject_attempt_inserts(harness.database, code=code, where=f"new.delivery_id = '{rejected}'")
    async with harness.dispatching(runtime=fast_runtime(0.1)):
        await harness.events(5, healthy)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 5)
        for rounds in range(1, 5):
            await harness.until(lambda rounds=rounds: recorder_crashes(harness) >= rounds)
            assert not harness.emitted(DeadLettered)
            await harness.execute("update deliveries set due_at = now() where status = 'pending'")
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.dead_reason) == (DeliveryStatus.DEAD, "internal_error")
    assert len(receiver.received("/ok/refused")) == delivery.attempts - earlier_attempts == 5


@pytest.mark.parametrize("code", slow_after(1, [DISK_FULL, READ_ONLY]))
async def test_temporarily_failing_write_is_retried_without_resending(
    harness: DispatchHarness, receiver: Receiver, code: str
) -> None:
    """With a full disk or a read-only transaction, the loop is reported as blocked and retries with backoff."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    await reject_attempt_inserts(harness.database, code=code)
    receipt = await harness.event(endpoint)
    await harness.execute("update deliveries set cut_short_tries = 99")  # A rejection would now make a dead letter.
    async with harness.dispatching():
        await harness.until(lambda: len(blocked_events(harness)) >= 3)
        waits = [each.restart_seconds for each in blocked_events(harness)]
        assert waits == sorted(set(waits))
        await allow_attempt_inserts(harness.database)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    assert (await harness.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED
    assert len(await harness.receipts.attempts(await harness.delivery(receipt))) == 1
    assert len(receiver.received()) == 1


async def test_result_that_outlasts_its_lease_on_a_full_disk_is_kept(harness, receiver):
    receipt = await harness.event(await harness.endpoint(receiver.url("/ok"), retry={"max_attempts": 1}))
    # The reaper can write before the recorder can, as when it is the first to retry after an outage.
    await reject_attempt_inserts(
        harness.database, code=DISK_FULL, where="new.error_class is distinct from 'lease_expired'"
    )
    async with harness.dispatching(runtime=fast_runtime(0.1)):
        await harness.until(lambda: len(blocked_events(harness)) >= 3)
        await expire_leases(harness)
        await harness.wait_for_rounds(Loop.REAPER, 3)
        await allow_attempt_inserts(harness.database)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed) or harness.emitted(DeadLettered)))
    assert (await harness.delivery(receipt)).status is DeliveryStatus.DELIVERED
    assert len(receiver.received()) == 1


@pytest.mark.parametrize(("path", "status"), [("/ok", DeliveryStatus.DELIVERED), ("/status/500", DeliveryStatus.DEAD)])
async def test_last_attempt_that_another_dispatcher_reaped_is_repeated(harness, receiver, path, status):
    endpoint = await harness.endpoint(receiver.url(path), retry={"max_attempts": 1})
    receipt = await harness.event(endpoint)
    await claim_due(harness.queue, batch=1, token=endpoint, lease_seconds=-1.0)
    async with harness.dispatching():
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed) or harness.emitted(DeadLettered)))
    assert ((await harness.delivery(receipt)).status, len(receiver.received())) == (status, 1)


def blocked_events(harness: DispatchHarness) -> list[LoopRetrying]:
    return [each for each in harness.emitted(LoopRetrying) if each.loop is Loop.RECORDER]
