"""Endpoint limits under a running dispatcher: releasing claims, avoiding busy loops, and counting failures."""

import asyncio
import time
from dataclasses import replace

import pytest

from relay.dispatcher import ClaimConfig
from relay.dispatcher.pipeline.executor import Executor
from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    DeliveriesHandedBack,
    DeliveryCrashed,
    Loop,
    LoopSucceeded,
    ReceiptsClosed,
)
from relay.services.receipts.views import next_attempt_at, waiting_for
from relay.store.db.database import Database
from tests.support.claiming import stall_claims
from tests.support.dispatching import DEADLINE, RETRY, TUNING, DispatchHarness
from tests.support.runtime import real_runtime
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

SLOTS, BUGS, EVENTS = 2, 5, 10
LONG_RETRY = replace(RETRY, base_seconds=60.0, max_seconds=60.0)
"""A 429 without Retry-After holds its endpoint for the base delay."""

BEATS, BEAT_SECONDS, POLL_SECONDS = 5, 0.1, 0.5
MAX_CLAIMS_PER_SECOND = 20
"""Polling claims twice a second, and a probe in progress is checked every 0.2 to 0.4 s. A busy loop would claim
hundreds of times a second.
"""


def closed(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(ReceiptsClosed))


def released(harness: DispatchHarness, reason: HandBackReason) -> int:
    return sum(each.count for each in harness.emitted(DeliveriesHandedBack) if each.reason is reason)


async def breaker(harness: DispatchHarness) -> tuple[str, int, int]:
    """Return the circuit breaker state, failure count and trip count of the only endpoint."""
    async with harness.database.connection() as connection:
        state = await connection.fetchrow("select breaker::text, failures, trips from endpoint_state")
    assert state is not None
    return state["breaker"], state["failures"], state["trips"]


async def test_delivery_behind_a_blocked_one_is_still_sent(harness: DispatchHarness) -> None:
    async with ManualReceiver() as throttling, ManualReceiver() as other:
        throttled, healthy = await harness.endpoint(throttling.url), await harness.endpoint(other.url)
        await harness.events(2, throttled)
        await harness.event(healthy)
        async with harness.dispatching(replace(TUNING, concurrency=1), retry=LONG_RETRY):
            (await throttling.next_request(DEADLINE)).respond(429)
            (await other.next_request(DEADLINE)).respond(200)
            await harness.until(lambda: closed(harness) == 1)
        assert throttling.waiting == 0


async def respond_during_claim(harness, monkeypatch, status, count):
    """Return `status` to one request while a claim of `count` more is in progress. Return their receipts."""
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url)
        await harness.event(endpoint)
        # A slow clock keeps the endpoint from counting as silent, which would prevent the claim.
        runtime = replace(real_runtime(), monotonic=lambda: time.monotonic() / 20)
        async with harness.dispatching(retry=LONG_RETRY, runtime=runtime):
            request = await gate.next_request(DEADLINE)
            stalled = stall_claims(monkeypatch, lambda: harness.until(lambda: bool(harness.emitted(AttemptsRecorded))))
            receipts = await harness.events(count, endpoint)
            await asyncio.wait_for(stalled.wait(), DEADLINE)
            request.respond(status)
            await harness.until(lambda: released(harness, HandBackReason.GATE) == count)
        assert gate.waiting == 0
    return receipts


async def test_delivery_claimed_before_429_is_released(harness: DispatchHarness, monkeypatch) -> None:
    (waiting,) = await respond_during_claim(harness, monkeypatch, 429, 1)
    view = await harness.delivery(waiting)
    assert (view.status, view.attempts) == (DeliveryStatus.PENDING, 0)
    assert waiting_for(view) == "retry_after"
    assert next_attempt_at(view) == view.held_until


async def test_deliveries_claimed_before_410_are_released_as_paused(harness: DispatchHarness, monkeypatch) -> None:
    receipts = await respond_during_claim(harness, monkeypatch, 410, 3)
    (event,) = harness.emitted(DeliveriesHandedBack)
    assert (event.count, event.reason, len(set(event.delivery_ids))) == (3, HandBackReason.GATE, 3), (
        "expected one statement"
    )
    views = [await harness.delivery(receipt) for receipt in receipts]
    assert [view.attempts for view in views] == [0, 0, 0]
    assert {waiting_for(view) for view in views} == {"paused"}
    assert {next_attempt_at(view) for view in views} == {None}


BLOCKERS = {
    "rate_limit": [
        "update endpoints set rate_per_second = 0.001",
        "update endpoint_state set tokens = 0, tokens_at = now()",
    ],
    "breaker": ["update endpoint_state set breaker = 'open', trips = 1, cooldown_until = now() + interval '1 hour'"],
    "retry_after": ["update endpoint_state set held_until = now() + interval '1 hour', held_reason = 'retry_after'"],
    "paused": ["update endpoints set status = 'paused'"],
    "half_open": [
        "update endpoint_state set breaker = 'half_open', trips = 1, cooldown_until = now()",
        "update endpoint_state set probe_token = gen_random_uuid(), probe_until = now() + interval '1 hour'",
    ],
}


async def claims_per_second(harness: DispatchHarness) -> float:
    """Return the claims per second during a few heartbeats. A busy machine only lowers this rate."""

    def beats() -> int:
        return sum(each.loop is Loop.HEARTBEAT for each in harness.emitted(LoopSucceeded))

    def claims() -> int:
        return sum(each.loop is Loop.CLAIMER for each in harness.emitted(LoopSucceeded))

    first, claimed, started = beats(), claims(), time.monotonic()
    await harness.until(lambda: beats() >= first + BEATS)
    return (claims() - claimed) / (time.monotonic() - started)


PACED = replace(
    TUNING,
    claim=ClaimConfig(batch=100, lease_seconds=60.0, poll_seconds=POLL_SECONDS),
    heartbeat_seconds=BEAT_SECONDS,
    drain_seconds=0.2,
)


@pytest.mark.parametrize("blocker", slow_after(2, BLOCKERS))
async def test_blocked_endpoint_causes_no_busy_loop(harness: DispatchHarness, blocker: str) -> None:
    async with ManualReceiver() as gate:
        await harness.events(20, await harness.endpoint(gate.url))
        for statement in BLOCKERS[blocker]:
            await harness.execute(statement)
        async with harness.dispatching(PACED):
            assert await claims_per_second(harness) <= MAX_CLAIMS_PER_SECOND
        assert gate.waiting == 0


async def test_saturated_endpoint_causes_no_busy_loop(harness: DispatchHarness) -> None:
    async with ManualReceiver() as gate:
        await harness.events(20, await harness.endpoint(gate.url, max_in_flight=2))
        async with harness.dispatching(PACED):
            await gate.next_requests(2, DEADLINE)
            assert await claims_per_second(harness) <= MAX_CLAIMS_PER_SECOND
        assert gate.waiting == 0


async def test_suspect_endpoint_without_slot_causes_no_busy_loop(harness: DispatchHarness) -> None:
    async with ManualReceiver() as first, ManualReceiver() as second:
        for gate in (first, second):
            await harness.events(20, await harness.endpoint(gate.url))
        await harness.execute("update endpoint_state set answered_at = null")
        async with harness.dispatching(replace(PACED, concurrency=2)):
            await first.next_request(DEADLINE)
            assert await claims_per_second(harness) <= MAX_CLAIMS_PER_SECOND
        assert (first.waiting, second.waiting) == (0, 0)


async def test_bugs_in_result_handling_leak_no_slots(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    handle_result = Executor._handle_result
    broken: list[object] = []

    def buggy(self: Executor, delivery: object, *rest: object) -> None:
        if len(broken) < BUGS:
            broken.append(delivery)
            raise RuntimeError("a bug")
        handle_result(self, delivery, *rest)  # type: ignore[arg-type] # The arguments are passed through unchanged.

    monkeypatch.setattr(Executor, "_handle_result", buggy)
    endpoint = await harness.endpoint(receiver.url("/ok"), max_in_flight=SLOTS)
    async with harness.dispatching(replace(TUNING, concurrency=SLOTS)):
        await harness.events(BUGS + EVENTS, endpoint)
        await harness.until(lambda: closed(harness) == BUGS + EVENTS)
    assert len(harness.emitted(DeliveryCrashed)) == BUGS > SLOTS


@pytest.mark.parametrize("name", slow_after(1, ["records", "claims"]))
async def test_failure_counts_once_after_connection_loss(
    harness: DispatchHarness, receiver: Receiver, name: str
) -> None:
    endpoint = await harness.endpoint(receiver.url("/slow?ms=300&status=500"), max_in_flight=4)
    async with harness.dispatching(retry=LONG_RETRY):
        await harness.events(4, endpoint)
        await receiver.wait_for_async(4, DEADLINE)
        await harness.terminate_connections(name)
        await harness.until(lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) == 4)
    assert await breaker(harness) == ("closed", 4, 0)


async def test_failure_counts_once_after_lost_database_reply(
    database_dsn: str, database: Database, receiver: Receiver
) -> None:
    async with FaultyProxy(database_dsn) as link:
        harness = DispatchHarness(link.dsn, database, housekeeping=False)
        endpoint = await harness.endpoint(receiver.url("/status/500/lost"))
        async with harness.dispatching(retry=LONG_RETRY):
            link.drop_next_response(b"/status/500/lost")
            await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    assert link.dropped_responses == 1
    assert await breaker(harness) == ("closed", 1, 0)
