"""Failing endpoints get a bounded share of a dispatcher, and healthy endpoints get the rest.

Each test runs with and without a broker. With one, deliveries are enqueued only after the broker is active.
"""

from __future__ import annotations

import socket
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any
from uuid import UUID

import pytest

from relay.dispatcher import ClaimTuning
from relay.dispatcher.pipeline.endpoint_queues import FIRST_WINDOW
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.events import AttemptsRecorded, BrokerModeChanged, ReceiptsClosed
from tests.store import bulk
from tests.support.dispatching import PATIENT, RETRY, TUNING, House
from tests.support.gate import Gate
from tests.support.memory_broker import MemoryBroker, MemoryStream
from tests.support.receiver import Receiver
from tests.support.variants import slow_after

DEADLINE = 30.0
HANGING_SECONDS = 600.0
HANGING: dict[str, Any] = {
    "limits": replace(PATIENT, silence_seconds=HANGING_SECONDS),
    "timeout_seconds": HANGING_SECONDS,
}
"""Timeouts that keep a request hanging for the whole test, even on a slow machine. A finished send would free its slot,
and after a process stall it would also reset its endpoint to the initial window.
"""

PERMITS = 16
LEASE_SECONDS = HANGING_SECONDS + 60.0
FEW = replace(TUNING, claim=replace(TUNING.claim, lease_seconds=LEASE_SECONDS), concurrency=PERMITS, drain_seconds=0.2)
MANY = replace(
    TUNING,
    claim=ClaimTuning(batch=300, lease_seconds=LEASE_SECONDS, poll_seconds=0.5),
    concurrency=512,
    drain_seconds=0.2,
)


@pytest.fixture(params=slow_after(1, ["polling", "broker"]))
def stream(request: pytest.FixtureRequest) -> MemoryStream | None:
    return None if request.param == "polling" else MemoryStream()


@asynccontextmanager
async def dispatching(house: House, stream: MemoryStream | None, *arguments: Any, **how: Any) -> AsyncIterator[None]:
    """Run a dispatcher for the duration of the block, with a broker if `stream` is given."""
    broker = None if stream is None else MemoryBroker(stream, consumer="one", emit=house.ear)
    async with house.dispatching(*arguments, broker=broker, **how):
        if stream is not None:
            await stream.until_consumed()
        yield
        assert [told.active for told in house.heard(BrokerModeChanged)] == ([] if stream is None else [True])


def closed(house: House) -> int:
    return sum(each.count for each in house.heard(ReceiptsClosed))


async def until_closed(house: House, number: int) -> None:
    await house.until(lambda: closed(house) >= number, DEADLINE)


def failed(house: House) -> int:
    facts = [fact for told in house.heard(AttemptsRecorded) for fact in told.attempts]
    return sum(fact.outcome_class is not OutcomeClass.SUCCESS for fact in facts)


async def owe(house: House, number: int, *endpoints: UUID) -> None:
    """Enqueue `number` deliveries round-robin across the endpoints."""
    async with house.database.connection() as connection:
        await bulk.owe(connection, number, list(endpoints))


async def delivered(house: House) -> Counter[UUID]:
    """Return the number of completed deliveries per endpoint."""
    async with house.database.connection() as connection:
        rows = await connection.fetch("select endpoint_id from deliveries where status = 'delivered'")
    return Counter(row[0] for row in rows)


async def test_where_permits_are_scarce_every_endpoint_that_answers_has_its_share(
    house: House, receiver: Receiver, stream: MemoryStream | None
) -> None:
    """Eight slow endpoints request four times the available slots."""
    lanes = [await house.endpoint(receiver.url("/slow?ms=50"), max_in_flight=16) for _ in range(8)]
    tuning = replace(TUNING, concurrency=32, claim=replace(TUNING.claim, batch=32))
    async with dispatching(house, stream, tuning):
        await owe(house, 480, *lanes)
        for number in (200, 360):
            await until_closed(house, number)
            shares = await delivered(house)
            # An endpoint can be one window ahead only because it was claimed last.
            assert 2 * min(shares[lane] for lane in lanes) >= max(shares.values()) - 16, shares


async def test_an_endpoint_that_hangs_with_a_deep_backlog_keeps_its_first_window_and_no_more(
    house: House, receiver: Receiver, stream: MemoryStream | None
) -> None:
    async with Gate() as hanging:
        crowded = await house.endpoint(hanging.url, max_in_flight=64)
        healthy = await house.endpoint(receiver.url("/ok"))
        async with dispatching(house, stream, FEW, **HANGING):
            await owe(house, 1_000, crowded)
            await hanging.visits(FIRST_WINDOW, DEADLINE)
            for number in range(10):
                await house.event(healthy)
                await until_closed(house, number + 1)
            assert failed(house) == 0, "the requests must still be hanging"
        assert hanging.waiting == 0


async def test_endpoints_in_doubt_share_half_of_the_permits(
    house: House, receiver: Receiver, stream: MemoryStream | None
) -> None:
    async with Gate() as hanging:
        in_doubt = [await house.endpoint(hanging.url, max_in_flight=64) for _ in range(PERMITS * 2)]
        await house.execute("update endpoint_state set answered_at = null")
        healthy = await house.endpoint(receiver.url("/ok"), max_in_flight=64)
        async with dispatching(house, stream, FEW, **HANGING):
            await owe(house, 200, *in_doubt)
            await hanging.visits(PERMITS // 2, DEADLINE)
            await house.events(50, healthy)
            await until_closed(house, 50)
            assert failed(house) == 0, "the requests must still be hanging"
        assert hanging.waiting == 0


@pytest.mark.slow
async def test_a_hundred_dead_endpoints_hold_up_no_healthy_one(
    house: House, receiver: Receiver, stream: MemoryStream | None
) -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))  # The socket does not listen, so connections are refused.
        refused = f"http://127.0.0.1:{unused.getsockname()[1]}/"
        async with Gate() as hanging:
            urls = [hanging.url] * 34 + [refused] * 33 + [f"http://dead-{number}.invalid/" for number in range(33)]
            dead = [await house.endpoint(url, max_in_flight=64) for url in urls]
            healthy = [await house.endpoint(receiver.url(f"/ok/{number}")) for number in range(10)]
            async with dispatching(house, stream, MANY, **HANGING):
                await owe(house, 5_000, *dead)
                await hanging.visits(34 * FIRST_WINDOW, DEADLINE)
                for number in range(20):
                    await house.event(*healthy)
                    await until_closed(house, number + 1)
            assert hanging.waiting == 0, "hanging endpoints must get only their initial windows"


async def test_a_receiver_that_answers_429_over_and_over_is_charged_for_requests_alone(
    house: House, stream: MemoryStream | None
) -> None:
    """Held deliveries use no attempts, so none is dead-lettered despite the low attempt limit."""
    owed, refusals = 16, 6
    async with Gate() as gate:
        endpoint = await house.endpoint(gate.url, max_in_flight=1)
        async with dispatching(house, stream, retry=replace(RETRY, max_attempts=5)):
            receipts = await house.events(owed, endpoint)
            for number in range(owed + refusals):
                (await gate.visit(DEADLINE)).answer(429 if number < refusals else 200)
            await until_closed(house, owed)
    assert sum([(await house.delivery(receipt)).attempts for receipt in receipts]) == owed + refusals


async def test_a_limit_that_holds_deliveries_back_many_times_spends_no_attempt(
    house: House, receiver: Receiver, stream: MemoryStream | None
) -> None:
    endpoint = await house.endpoint(receiver.url("/ok"), rate_per_second=20.0, burst=1)
    async with dispatching(house, stream, retry=replace(RETRY, max_attempts=5)):
        receipts = await house.events(12, endpoint)
        await until_closed(house, 12)
    assert {(await house.delivery(receipt)).attempts for receipt in receipts} == {1}
