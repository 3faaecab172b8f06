"""Dispatchers with a skewed clock, which the tests inject through the runtime."""

from __future__ import annotations

import time
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from email.utils import format_datetime

import pytest

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    ClockCompared,
    LeasesLost,
    LeasesReaped,
    Loop,
    ReceiptsClosed,
)
from tests.support.dispatching import DEADLINE, House
from tests.support.gate import Gate
from tests.support.receiver import Receiver
from tests.support.scripted_server import OK, ScriptedServer, answering
from tests.support.variants import slow_after
from tests.support.world import hurried_ambient, real_ambient


def ambient_of(minutes: int, base: Ambient | None = None) -> Ambient:
    """Return a runtime whose wall clock is `minutes` ahead."""
    return replace(base or real_ambient(), now=lambda: datetime.now(UTC) + timedelta(minutes=minutes))


async def test_two_dispatchers_ten_minutes_apart_send_everything_once(house: House) -> None:
    """Leases and due times use the database's clock, so neither reaper expires the other dispatcher's leases."""
    async with Gate() as gate, AsyncExitStack() as stack:
        endpoint = await house.endpoint(gate.url)
        for minutes in (5, -5):
            await stack.enter_async_context(house.dispatching(ambient=ambient_of(minutes, hurried_ambient(0.1))))
        receipts = await house.events(4, endpoint)
        visits = await gate.visits(4, DEADLINE)
        await house.more_rounds(Loop.REAPER, 6)
        for visit in visits:
            visit.answer()
        await house.until(lambda: sum(each.count for each in house.heard(ReceiptsClosed)) == 4)
    assert gate.waiting == 0
    assert house.heard(LeasesReaped) == house.heard(LeasesLost) == []
    assert {(await house.delivery(receipt)).attempts for receipt in receipts} == {1}


@pytest.mark.parametrize("minutes", slow_after(1, [5, -5]))
async def test_a_retry_of_a_wrong_clock_is_neither_early_nor_late(house: House, minutes: int) -> None:
    began = time.monotonic()
    with ScriptedServer(answering(b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n", OK)) as server:
        endpoint = await house.endpoint(server.url(), retry={"base_seconds": 0.2, "max_seconds": 0.2})
        async with house.dispatching(ambient=ambient_of(minutes)):
            receipt = await house.event(endpoint)
            await house.until(lambda: bool(house.heard(ReceiptsClosed)))
    first, second = await house.receipts.attempts(await house.delivery(receipt))
    assert 0.2 <= (second.at - first.at).total_seconds() <= time.monotonic() - began


@pytest.mark.parametrize("minutes", slow_after(1, [5, -5]))
async def test_a_wrong_clock_does_not_show_in_how_long_a_delivery_took(
    house: House, receiver: Receiver, minutes: int
) -> None:
    began = time.monotonic()
    endpoint = await house.endpoint(receiver.url("/slow?ms=100"))
    async with house.dispatching(ambient=ambient_of(minutes)):
        await house.event(endpoint)
        await house.until(lambda: bool(house.heard(ReceiptsClosed)))
    (recorded,) = house.heard(AttemptsRecorded)
    (attempt,) = recorded.attempts
    assert 0.1 <= attempt.delivery_seconds <= time.monotonic() - began


@pytest.mark.parametrize("minutes", slow_after(1, [5, -5]))
async def test_a_wrong_clock_reads_a_date_in_retry_after_by_the_databases(house: House, minutes: int) -> None:
    """By the local clock, the two-minute delay would be zero or seven minutes."""
    began = time.monotonic()
    at = format_datetime(datetime.now(UTC) + timedelta(seconds=120), usegmt=True)
    answer = f"HTTP/1.1 503 No\r\nRetry-After: {at}\r\nContent-Length: 0\r\n\r\n".encode()
    with ScriptedServer(answering(answer)) as server:
        endpoint = await house.endpoint(server.url(), retry={"base_seconds": 60.0, "max_seconds": 60.0})
        async with house.dispatching(ambient=ambient_of(minutes)):
            receipt = await house.event(endpoint)
            await house.until(lambda: bool(house.heard(AttemptsRecorded)))
    delivery = await house.delivery(receipt)
    (attempt,) = await house.receipts.attempts(delivery)
    elapsed = time.monotonic() - began
    assert 119.0 - elapsed <= (delivery.due_at - attempt.at).total_seconds() <= 120.0 * 1.2 + elapsed


@pytest.mark.parametrize("minutes", slow_after(2, [5, 0, -5]))
async def test_by_how_much_a_clock_is_wrong_is_told(house: House, minutes: int) -> None:
    """The round trip to the database does not count as skew."""
    began = time.monotonic()
    async with house.dispatching(ambient=ambient_of(minutes)):
        await house.until(lambda: bool(house.heard(ClockCompared)))
    told = house.heard(ClockCompared)[0].ahead_seconds
    assert abs(told - minutes * 60) < time.monotonic() - began
    assert told == 0 if minutes == 0 else told * minutes > 0


@pytest.mark.parametrize("minutes", slow_after(1, [60, -60]))
async def test_a_wrong_clock_signs_with_the_databases_time(house: House, receiver: Receiver, minutes: int) -> None:
    """Receivers tolerate 300 seconds, so a signature with the local time would never verify."""
    endpoint = await house.endpoint(receiver.url("/verify"))
    async with house.dispatching(ambient=ambient_of(minutes)):
        await house.event(endpoint)
        await house.until(lambda: bool(house.heard(AttemptsRecorded)))
    assert [arrival.status for arrival in receiver.received()] == [200]
