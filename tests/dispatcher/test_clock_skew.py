"""Dispatchers with a skewed clock, which the tests inject through the runtime."""

import time
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from email.utils import format_datetime

import pytest

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    ClockCompared,
    LeasesLost,
    LeasesReaped,
    Loop,
    ReceiptsClosed,
)
from tests.support.dispatching import DEADLINE, DispatchHarness
from tests.support.runtime import fast_runtime, real_runtime
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.support.variants import slow_after


def skewed_runtime(minutes: int, base: Runtime | None = None) -> Runtime:
    """Return a runtime whose wall clock is `minutes` ahead."""
    return replace(base or real_runtime(), now=lambda: datetime.now(UTC) + timedelta(minutes=minutes))


async def test_dispatchers_ten_minutes_apart_send_everything_once(harness: DispatchHarness) -> None:
    """Leases and due times use the database's clock, so neither reaper expires the other dispatcher's leases."""
    async with ManualReceiver() as gate, AsyncExitStack() as stack:
        endpoint = await harness.endpoint(gate.url)
        for minutes in (5, -5):
            await stack.enter_async_context(harness.dispatching(runtime=skewed_runtime(minutes, fast_runtime(0.1))))
        receipts = await harness.events(4, endpoint)
        requests = await gate.next_requests(4, DEADLINE)
        await harness.wait_for_rounds(Loop.REAPER, 6)
        for request in requests:
            request.respond()
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 4)
    assert gate.waiting == 0
    assert harness.emitted(LeasesReaped) == harness.emitted(LeasesLost) == []
    assert {(await harness.delivery(receipt)).attempts for receipt in receipts} == {1}


@pytest.mark.parametrize("minutes", slow_after(1, [5, -5]))
async def test_skew_does_not_affect_retry_delay(harness: DispatchHarness, minutes: int) -> None:
    started = time.monotonic()
    with ScriptedServer(responding(b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n", OK)) as server:
        endpoint = await harness.endpoint(server.url(), retry={"base_seconds": 0.2, "max_seconds": 0.2})
        async with harness.dispatching(runtime=skewed_runtime(minutes)):
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    first, second = await harness.receipts.attempts(await harness.delivery(receipt))
    assert 0.2 <= (second.at - first.at).total_seconds() <= time.monotonic() - started


@pytest.mark.parametrize("minutes", slow_after(1, [5, -5]))
async def test_skew_does_not_affect_delivery_latency(
    harness: DispatchHarness, receiver: Receiver, minutes: int
) -> None:
    started = time.monotonic()
    endpoint = await harness.endpoint(receiver.url("/slow?ms=100"))
    async with harness.dispatching(runtime=skewed_runtime(minutes)):
        await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    (recorded,) = harness.emitted(AttemptsRecorded)
    (attempt,) = recorded.attempts
    assert 0.1 <= attempt.delivery_seconds <= time.monotonic() - started


@pytest.mark.parametrize("minutes", slow_after(1, [5, -5]))
async def test_retry_after_date_uses_database_clock(harness: DispatchHarness, minutes: int) -> None:
    """By the local clock, the two-minute delay would be zero or seven minutes."""
    started = time.monotonic()
    at = format_datetime(datetime.now(UTC) + timedelta(seconds=120), usegmt=True)
    response = f"HTTP/1.1 503 No\r\nRetry-After: {at}\r\nContent-Length: 0\r\n\r\n".encode()
    with ScriptedServer(responding(response)) as server:
        endpoint = await harness.endpoint(server.url(), retry={"base_seconds": 60.0, "max_seconds": 60.0})
        async with harness.dispatching(runtime=skewed_runtime(minutes)):
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    delivery = await harness.delivery(receipt)
    (attempt,) = await harness.receipts.attempts(delivery)
    elapsed = time.monotonic() - started
    assert 119.0 - elapsed <= (delivery.due_at - attempt.at).total_seconds() <= 120.0 * 1.2 + elapsed


@pytest.mark.parametrize("minutes", slow_after(2, [5, 0, -5]))
async def test_skew_is_reported(harness: DispatchHarness, minutes: int) -> None:
    """The round trip to the database does not count as skew."""
    started = time.monotonic()
    async with harness.dispatching(runtime=skewed_runtime(minutes)):
        await harness.until(lambda: bool(harness.emitted(ClockCompared)))
    skew = harness.emitted(ClockCompared)[0].ahead_seconds
    assert abs(skew - minutes * 60) < time.monotonic() - started
    assert skew == 0 if minutes == 0 else skew * minutes > 0


@pytest.mark.parametrize("minutes", slow_after(1, [60, -60]))
async def test_signature_uses_database_clock(harness: DispatchHarness, receiver: Receiver, minutes: int) -> None:
    """Receivers tolerate 300 seconds, so a signature with the local time would never verify."""
    endpoint = await harness.endpoint(receiver.url("/verify"))
    async with harness.dispatching(runtime=skewed_runtime(minutes)):
        await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    assert [arrival.status for arrival in receiver.received()] == [200]
