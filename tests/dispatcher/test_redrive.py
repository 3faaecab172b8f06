"""Each manual re-drive sends a real request with its own attempt number."""

import asyncio
from uuid import UUID

from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.dead_letters.redrive import NotRedrivable, RedriveResult
from tests.dispatcher.redriving import attempt_count, request_redrive, until_attempts
from tests.support.dispatching import DispatchHarness
from tests.support.servers.scripted_server import OK, ScriptedServer, responding

SERVER_ERROR = b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n"
SINGLE_ATTEMPT = {"max_attempts": 1}


async def until_status(harness: DispatchHarness, receipt: UUID, status: DeliveryStatus) -> None:
    """Wait until the delivery has the status, checking after each attempt."""
    while True:
        so_far = attempt_count(harness)
        if (await harness.delivery(receipt)).status is status:
            return
        await until_attempts(harness, so_far + 1)


async def test_each_redrive_makes_one_attempt_and_replays_make_none(harness: DispatchHarness) -> None:
    """Re-drive a dead delivery twice and a delivered one once. Then re-drive with two idempotency keys, and repeat
    both.
    """
    with ScriptedServer(responding(SERVER_ERROR, SERVER_ERROR, OK)) as server:
        endpoint = await harness.endpoint(server.url(), retry=SINGLE_ATTEMPT)
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            await until_attempts(harness, 1)
            delivery = (await harness.delivery(receipt)).id
            for times, key in enumerate([None, None, None, "first", "second"], start=2):
                assert not (await request_redrive(harness, delivery, key)).replayed
                await until_attempts(harness, times)
                expected = DeliveryStatus.DEAD if times == 2 else DeliveryStatus.DELIVERED
                assert (await harness.delivery(receipt)).status is expected
            for key in ("first", "second"):
                assert (await request_redrive(harness, delivery, key)).replayed
        assert len(server.requests) == 6
        ids = {request.values("Relay-Delivery-Id")[0] for request in server.requests}
        assert ids == {str(delivery)}
    assert (await harness.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED_AFTER_REDRIVE
    assert [each.attempt for each in await harness.receipts.attempts(await harness.delivery(receipt))] == [
        1,
        2,
        3,
        4,
        5,
        6,
    ]


async def test_manual_and_scheduled_attempts_share_numbering(harness: DispatchHarness) -> None:
    """Three scheduled attempts precede a re-drive, which restarts the retry schedule."""
    policy = {"max_attempts": 4, "base_seconds": 100.0, "max_seconds": 100.0}
    with ScriptedServer(responding(SERVER_ERROR)) as server:
        endpoint = await harness.endpoint(server.url(), retry=policy)
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            for times in (1, 2):
                await until_attempts(harness, times)
                await harness.advance_time(100.0)
            await until_attempts(harness, 3)
            await request_redrive(harness, (await harness.delivery(receipt)).id)
            for times in (4, 5, 6):
                await until_attempts(harness, times)
                await harness.advance_time(100.0)
            await until_status(harness, receipt, DeliveryStatus.DEAD)
        sent = [int(request.values("Relay-Attempt")[0]) for request in server.requests]
    recorded = await harness.receipts.attempts(await harness.delivery(receipt))
    attempts = [each for each in recorded if each.reason != "breaker"]  # It opens after the fifth failure.
    assert sent == [each.attempt for each in attempts] == [1, 2, 3, 4, 5, 6, 7]
    assert [each.generation for each in attempts] == [0, 0, 0, 1, 1, 1, 1]


async def test_concurrent_redrives_get_distinct_attempt_numbers(harness: DispatchHarness) -> None:
    with ScriptedServer(responding(SERVER_ERROR, OK)) as server:
        endpoint = await harness.endpoint(server.url(), retry=SINGLE_ATTEMPT)
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            await until_attempts(harness, 1)
            delivery = (await harness.delivery(receipt)).id
            results = await asyncio.gather(
                *(request_redrive(harness, delivery) for _ in range(8)), return_exceptions=True
            )
            assert all(isinstance(each, RedriveResult | NotRedrivable) for each in results)
            await until_status(harness, receipt, DeliveryStatus.DELIVERED)
        numbers = [int(request.values("Relay-Attempt")[0]) for request in server.requests]
    view = await harness.delivery(receipt)
    recorded = [(each.attempt, each.status_code) for each in await harness.receipts.attempts(view)]
    assert numbers == list(range(1, len(numbers) + 1))
    assert [number for number, _ in recorded] == numbers
    assert {status for number, status in recorded if number > 1} == {200}
    assert view.status is DeliveryStatus.DELIVERED
