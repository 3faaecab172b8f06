"""End-to-end tests of retry policies: custom settings, presets and the retry window.

The tests simulate hours by moving a delivery's timestamps into the past, then check the dispatcher's schedule.
"""

import time
from contextlib import AsyncExitStack
from itertools import pairwise
from uuid import UUID

import pytest

from relay.domain.delivery.backoff import DEFAULT, PATIENT
from relay.domain.delivery.breaker_policy import BreakerPolicy
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.endpoints.config import EndpointState
from relay.domain.telemetry.events import AttemptsRecorded, DeadLettered
from relay.store.queue.limits import QueueLimits
from relay.store.queue.wakeups import WakeupSender
from tests.support.dispatching import TENANT, DispatchHarness
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, responding
from tests.support.variants import slow_after

PATIENT_SECONDS = (5, 300, 1800, 7200, 18_000, 36_000, 50_400, 72_000, 86_400)
"""The schedule of Standard Webhooks: 5 s, 5 min, 30 min, 2 h, 5 h, 10 h, 14 h, 20 h, 24 h."""

SERVER_ERROR = b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n"


async def until_attempts(harness: DispatchHarness, times: int) -> None:
    await harness.until(lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) >= times)


async def retry_delay(harness: DispatchHarness, receipt: UUID) -> float:
    """Return the seconds between the delivery's last attempt and its next one."""
    delivery = await harness.delivery(receipt)
    last = (await harness.receipts.attempts(delivery))[-1]
    return (delivery.due_at - last.at).total_seconds()


async def test_patient_preset_retries_for_three_days(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/always500"), retry={"preset": "patient"})
    waits = []
    started = time.monotonic()
    async with harness.dispatching(retry=DEFAULT):
        receipt = await harness.event(endpoint)
        for count in range(1, 10):
            await until_attempts(harness, count)
            waits.append(await retry_delay(harness, receipt))
            await harness.advance_time(waits[-1])
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    elapsed = time.monotonic() - started
    for wait, planned in zip(waits, PATIENT_SECONDS, strict=True):
        assert planned * (1 - PATIENT.jitter) <= wait <= planned * (1 + PATIENT.jitter) + elapsed
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.dead_reason, delivery.attempts) == (DeliveryStatus.DEAD, DeadReason.EXHAUSTED, 10)
    assert len(receiver.received()) == 10


async def test_custom_policy_is_followed_in_real_time(harness: DispatchHarness, receiver: Receiver) -> None:
    policy = {"max_attempts": 4, "base_seconds": 0.1, "max_seconds": 0.2, "window_seconds": 60.0}
    endpoint = await harness.endpoint(receiver.url("/always500"), retry=policy)
    async with harness.dispatching(retry=DEFAULT):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    attempt_times = [each.at for each in await harness.receipts.attempts(await harness.delivery(receipt))]
    gaps = [(after - before).total_seconds() for before, after in pairwise(attempt_times)]
    assert len(gaps) == 3
    verdicts = [attempt.verdict for recorded in harness.emitted(AttemptsRecorded) for attempt in recorded.attempts]
    assert [each.delay_seconds for each in verdicts[:3]] == pytest.approx([0.1, 0.2, 0.2], rel=DEFAULT.jitter)
    for gap, planned in zip(gaps, (0.1, 0.2, 0.2), strict=True):
        assert planned * (1 - DEFAULT.jitter) <= gap


async def test_retry_past_window_is_not_scheduled(harness: DispatchHarness, receiver: Receiver) -> None:
    policy = {"base_seconds": 100.0, "max_seconds": 100.0, "window_seconds": 250.0}
    endpoint = await harness.endpoint(receiver.url("/always500"), retry=policy)
    async with harness.dispatching():
        receipt = await harness.event(endpoint)
        for count in (1, 2):
            await until_attempts(harness, count)
            await harness.advance_time(100.0)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.dead_reason, delivery.attempts) == (DeadReason.EXHAUSTED, 3)


@pytest.mark.parametrize(
    ("last_response", "final_status"),
    slow_after(1, [(SERVER_ERROR, DeliveryStatus.PENDING), (OK, DeliveryStatus.DELIVERED)]),
)
async def test_pause_uses_none_of_the_window(
    harness: DispatchHarness, last_response: bytes, final_status: DeliveryStatus
) -> None:
    policy = {"base_seconds": 100.0, "max_seconds": 100.0, "window_seconds": 1000.0}
    with ScriptedServer(responding(SERVER_ERROR, last_response)) as server:
        endpoint = await harness.endpoint(server.url(), retry=policy)
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            await until_attempts(harness, 1)
            await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
            await harness.advance_time(86_400.0)
            await deliver_elsewhere(harness)
            waiting = await harness.delivery(receipt)
            assert (waiting.status, waiting.attempts) == (DeliveryStatus.PENDING, 1)
            await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
            await WakeupSender(harness.database).send()
            await until_attempts(harness, 3)
        assert len(server.requests) == 2
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (final_status, 2)


THROTTLED = b"HTTP/1.1 429 Slow Down\r\nContent-Length: 0\r\n\r\n"
NEVER_RESPONDED = "update endpoint_state set answered_at = null"
TWO_QUICK_ATTEMPTS = {"max_attempts": 2, "base_seconds": 0.01, "max_seconds": 0.01}


@pytest.mark.parametrize("breaker", [BreakerPolicy(), None])
async def test_429_uses_no_retry_after_a_recent_success(harness: DispatchHarness, breaker) -> None:
    with ScriptedServer(responding(OK, SERVER_ERROR, *[THROTTLED] * 4, OK)) as server:
        endpoint = await harness.endpoint(server.url(), retry=TWO_QUICK_ATTEMPTS)
        await harness.execute(NEVER_RESPONDED)
        async with harness.dispatching(gates=QueueLimits(breaker=breaker)):
            await harness.event(endpoint)
            await until_attempts(harness, 1)
            receipt = await harness.event(endpoint)
            await harness.until(lambda: len(server.requests) == 7 or bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.DELIVERED, 6)


async def test_repeated_429_does_not_hold_an_endpoint_that_accepts_other_events(harness: DispatchHarness) -> None:
    throttled = THROTTLED.replace(b"Content", b"Retry-After: 3600\r\nContent")
    with ScriptedServer(responding(throttled, OK, throttled, OK)) as server:
        endpoint = await harness.endpoint(server.url())
        async with harness.dispatching():
            await harness.event(endpoint)
            await until_attempts(harness, 1)
            await harness.execute("update endpoint_state set held_until = now()")
            await harness.event(endpoint)
            await until_attempts(harness, 2)
            await harness.execute("update deliveries set due_at = now() where status = 'pending'")
            await until_attempts(harness, 3)
            receipt = await harness.event(endpoint)
            await until_attempts(harness, 4)
    assert (await harness.delivery(receipt)).status is DeliveryStatus.DELIVERED


async def test_429s_stay_uncounted_after_the_last_success_has_aged(harness: DispatchHarness) -> None:
    retry = {"max_attempts": 3, "base_seconds": 3600.0, "max_seconds": 3600.0, "window_seconds": 86_400.0}
    with ScriptedServer(responding(*[THROTTLED] * 3, SERVER_ERROR, OK)) as server:
        endpoint = await harness.endpoint(server.url(), retry=retry)
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            for count, hours_ago in enumerate((0, 0, 3, 3), 1):
                await until_attempts(harness, count)
                await harness.execute(
                    "update endpoint_state set last_success_at = now() - $1 * interval '1 hour'", hours_ago
                )
                await harness.advance_time(7200.0)
            await harness.until(lambda: len(server.requests) == 5 or bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.DELIVERED, 5)


@pytest.mark.parametrize("second", [THROTTLED, SERVER_ERROR], ids=["429", "500"])
async def test_outage_that_starts_with_a_429_gets_the_whole_schedule(harness: DispatchHarness, second) -> None:
    retry = {"max_attempts": 3, "base_seconds": 3600.0, "max_seconds": 3600.0, "window_seconds": 86_400.0}
    with ScriptedServer(responding(THROTTLED, second)) as server:
        endpoint = await harness.endpoint(server.url(), retry=retry)
        await harness.execute(NEVER_RESPONDED)
        async with harness.dispatching():
            await harness.event(endpoint)
            await until_attempts(harness, 1)
            await harness.advance_time(60.0)
            await until_attempts(harness, 2)
    async with harness.database.connection() as connection:
        delay = await connection.fetchval("select due_at - claimed_at from deliveries")
    assert delay.total_seconds() == pytest.approx(7200, rel=0.15)


async def test_429_ends_a_delivery_if_the_receiver_accepts_nothing(harness: DispatchHarness) -> None:
    with ScriptedServer(responding(*[THROTTLED] * 3)) as server:
        endpoint = await harness.endpoint(server.url(), retry=TWO_QUICK_ATTEMPTS)
        await harness.execute(NEVER_RESPONDED)
        async with harness.dispatching():
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    delivery = await harness.delivery(receipt)
    assert (delivery.dead_reason, delivery.attempts) == (DeadReason.EXHAUSTED, 2)


async def deliver_elsewhere(harness: DispatchHarness) -> None:
    """Deliver an event to another endpoint, which proves that the claimer has run again."""
    with ScriptedServer(responding(OK)) as server:
        count = sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded))
        await harness.event(await harness.endpoint(server.url()))
        await until_attempts(harness, count + 1)


def accept_fourth_request(peer: Peer) -> None:
    """Return 200 for the fourth request across all connections, and 500 for the others."""
    while peer.read_request() is not None:
        peer.send(OK if len(peer.server.requests) == 4 else SERVER_ERROR)


@pytest.mark.slow
async def test_long_delayed_retry_is_sent_once_by_any_dispatcher(harness: DispatchHarness) -> None:
    """Delayed retries wait in the database, not in a process. Three dispatchers handle delays of hours, followed by a
    one-day pause.
    """
    with ScriptedServer(accept_fourth_request) as server:
        policy = {"base_seconds": 7200.0, "max_seconds": 43_200.0, "window_seconds": 864_000.0}
        endpoint = await harness.endpoint(server.url(), retry=policy)
        async with AsyncExitStack() as stack:
            for _ in range(3):
                await stack.enter_async_context(harness.dispatching())
            receipt = await harness.event(endpoint)
            for count in (1, 2):
                await until_attempts(harness, count)
                await harness.advance_time(43_200.0)
            await until_attempts(harness, 3)
            await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
            await harness.advance_time(86_400.0)
            await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
            await WakeupSender(harness.database).send()
            await until_attempts(harness, 4)
        assert len(server.requests) == 4
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.DELIVERED, 4)
