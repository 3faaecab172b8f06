"""Delivery through a broker: announcing, claiming, and avoiding lost or duplicate deliveries.

The database is real. The broker is the in-memory one, which passes the same conformance suite as Redis.
"""

import asyncio
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import Any
from uuid import UUID, uuid4

import pytest

from relay.broker import Broker, BrokerUnavailable, Message
from relay.dispatcher.broker import consumer as consuming
from relay.dispatcher.broker.consumer import ConsumerTuning
from relay.dispatcher.pipeline.claimer import Claimer
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    BrokerModeChanged,
    DeliveriesHandedBack,
    Loop,
    LoopCrashed,
    ProcessStopped,
)
from relay.domain.telemetry.maintenance import UnknownBrokerEntriesFound
from relay.store.journal.append import Journal
from relay.store.queue import announcements
from relay.store.queue.claims import Claim, ClaimStore
from tests.store.harness import event
from tests.support.dispatching import DEADLINE, TUNING, DispatchHarness
from tests.support.installation import eventually
from tests.support.runtime import fast_runtime
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.memory_broker import MemoryBroker, MemoryStream
from tests.support.servers.receiver import Receiver

QUICK = replace(TUNING, sweep_seconds=0.5, broker_rest_seconds=0.05)


@pytest.fixture
def stream() -> MemoryStream:
    return MemoryStream()


def consumer(harness: DispatchHarness, stream: MemoryStream, name: str = "one") -> MemoryBroker:
    return MemoryBroker(stream, consumer=name, emit=harness.recorder)


def config_with(base=TUNING, **changes):
    """Return the configuration with a short drain and the given consumer limits."""
    return replace(base, drain_seconds=0.1, consumer=ConsumerTuning(**changes))


def attempted(harness: DispatchHarness) -> Counter[UUID]:
    """Return the number of recorded attempts per delivery."""
    return Counter(attempt.delivery_id for event in harness.emitted(AttemptsRecorded) for attempt in event.attempts)


async def until_attempted(harness: DispatchHarness, number: int) -> None:
    await harness.until(lambda: len(attempted(harness)) >= number)


def modes(harness: DispatchHarness) -> list[bool]:
    return [event.active for event in harness.emitted(BrokerModeChanged)]


async def until_backlog(broker: Broker, *, unread: int, pending: int) -> None:
    """Wait until the broker has exactly these numbers of unread and pending messages."""

    async def has_backlog() -> bool:
        backlog = await broker.backlog()
        return (backlog.unread, backlog.pending) == (unread, pending)

    await eventually(has_backlog, DEADLINE, f"{unread} are unread, {pending} pending")


async def until_drained(broker: Broker) -> None:
    """Wait until every announcement is acknowledged."""
    await until_backlog(broker, unread=0, pending=0)


async def until_called(stream: MemoryStream, call: str, times: int) -> None:
    """Wait until the broker method `call` has been called at least `times` times."""

    async def was_called() -> bool:
        return stream.calls.get(call, 0) >= times

    await eventually(was_called, DEADLINE, f"{call} is called {times} times")


async def holding_two_of_four(
    harness: DispatchHarness, gate: ManualReceiver, endpoint: UUID, stream: MemoryStream
) -> None:
    """Wait until two deliveries are in flight and the consumer holds one message with two more."""
    await stream.wait_for_consumers()
    await harness.events(4, endpoint)
    await gate.next_requests(2, DEADLINE)
    await until_backlog(consumer(harness, stream, "looks"), unread=0, pending=1)
    # By the third read, the consumer has claimed as much of the message as it can.
    await until_called(stream, "receive", 3)


async def rows(harness: DispatchHarness, sql: str) -> list[Any]:
    async with harness.database.connection() as connection:
        return list(await connection.fetch(sql))


async def test_event_is_announced_claimed_and_delivered_once(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(broker=consumer(harness, stream)):
        await stream.wait_for_consumers()
        await harness.events(120, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 120)
    assert (set(attempted(harness).values()), stream.calls["announce"] > 0) == ({1}, True)
    assert not harness.emitted(LoopCrashed)


@pytest.mark.slow
async def test_every_message_is_acknowledged(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    broker = consumer(harness, stream)
    async with harness.dispatching(broker=broker):
        await stream.wait_for_consumers()
        await harness.events(100, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 100)
    backlog = await broker.backlog()
    assert (backlog.unread, backlog.pending) == (0, 0)


async def test_two_dispatchers_share_work_without_duplicates(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with (
        harness.dispatching(broker=consumer(harness, stream, "one")),
        harness.dispatching(broker=consumer(harness, stream, "two")),
    ):
        await stream.wait_for_consumers(2)
        await harness.events(100, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 100)
    assert set(attempted(harness).values()) == {1}


async def test_late_dispatcher_fills_its_window_from_backlog(harness: DispatchHarness, stream: MemoryStream) -> None:
    """The first dispatcher holds the earlier announcements, and its window is full."""
    config = replace(TUNING, drain_seconds=0.1, sweep_seconds=3_600.0, heartbeat_seconds=0.2)
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=4)
        async with harness.dispatching(config, broker=consumer(harness, stream, "one")):
            await stream.wait_for_consumers()
            await harness.events(40, endpoint)
            await gate.next_requests(4, DEADLINE)
            await until_backlog(consumer(harness, stream, "looks"), unread=0, pending=2)
            async with harness.dispatching(config, broker=consumer(harness, stream, "two")):
                await gate.next_requests(4, DEADLINE)


@pytest.mark.slow
async def test_all_windows_refill_after_each_response(harness: DispatchHarness, stream: MemoryStream) -> None:
    """Three dispatchers serve a backlog that is deeper than their combined windows."""
    config = replace(TUNING, drain_seconds=0.1, sweep_seconds=3_600.0, heartbeat_seconds=0.2)
    async with ManualReceiver() as gate, AsyncExitStack() as stack:
        endpoint = await harness.endpoint(gate.url, max_in_flight=4)
        for number in range(3):
            await stack.enter_async_context(harness.dispatching(config, broker=consumer(harness, stream, str(number))))
        await stream.wait_for_consumers(3)
        await harness.events(80, endpoint)
        for _ in range(5):
            for request in await gate.next_requests(12, DEADLINE):
                request.respond()


async def test_lost_messages_are_announced_again(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """The stream is flushed while all its messages wait for an endpoint at its concurrency limit."""
    endpoint = await harness.endpoint(receiver.url("/slow?ms=30"))
    async with harness.dispatching(QUICK, broker=consumer(harness, stream), runtime=fast_runtime(0.2)):
        await stream.wait_for_consumers()
        await harness.events(100, endpoint)
        await harness.until(lambda: len(attempted(harness)) >= 10)
        stream.flush()
        await harness.until(lambda: len(attempted(harness)) == 100)
    assert set(attempted(harness).values()) == {1}


async def test_dispatcher_polls_during_broker_outage_and_recovers(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUICK, broker=consumer(harness, stream), runtime=fast_runtime(0.2)):
        await stream.wait_for_consumers()
        stream.is_down = True
        await harness.events(50, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 50)
        assert modes(harness) == [True, False]
        stream.is_down = False
        await harness.until(lambda: modes(harness) == [True, False, True])
        await harness.events(50, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 100)
    assert set(attempted(harness).values()) == {1}


async def test_unclaimable_ids_are_acknowledged_and_dropped(harness: DispatchHarness, stream: MemoryStream) -> None:
    broker, other = consumer(harness, stream), consumer(harness, stream, "other")
    async with harness.dispatching(broker=broker):
        await stream.wait_for_consumers()
        await other.announce([[uuid4() for _ in range(50)]] * 4)
        await until_drained(other)
    assert not harness.emitted(LoopCrashed)


async def test_duplicate_ids_are_sent_once(harness: DispatchHarness, receiver: Receiver, stream: MemoryStream) -> None:
    endpoint = await harness.endpoint(receiver.url("/slow?ms=20"))
    other = consumer(harness, stream, "other")
    async with harness.dispatching(broker=consumer(harness, stream)), harness.dispatching(broker=other):
        await stream.wait_for_consumers(2)
        await harness.events(100, endpoint)
        pending = [row[0] for row in await rows(harness, "select id from deliveries")]
        await other.announce([pending[:50], pending[50:], pending[:50], pending[50:]])
        await harness.until(lambda: len(attempted(harness)) == 100)
        await until_drained(other)
    assert (set(attempted(harness).values()), len(receiver.received())) == ({1}, 100)


@pytest.mark.slow
async def test_delivery_announced_before_commit_is_sent_within_a_poll(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """The announcement precedes the commit, matches no row and is dropped. No wakeup or traffic follows."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    other = consumer(harness, stream, "other")
    new_event = event(to=(endpoint,))
    async with harness.dispatching(broker=consumer(harness, stream)):
        await stream.wait_for_consumers()
        await other.announce([[new_event.fan_out[0][0]]])
        await until_drained(other)
        snapshot = await harness.endpoints.snapshot()
        await Journal(harness.database, key_retention_seconds=60).append(snapshot.versions, [new_event])
        await harness.until(lambda: len(attempted(harness)) == 1)


@pytest.mark.slow
async def test_retry_waits_in_database_and_is_sent_once(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """Three dispatchers are running, and the broker stays empty until the retry is due."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with AsyncExitStack() as stack:
        for number in range(3):
            await stack.enter_async_context(harness.dispatching(broker=consumer(harness, stream, str(number))))
        await stream.wait_for_consumers(3)
        await harness.execute("update endpoints set status = 'paused', revision = revision + 1")
        await harness.event(endpoint)
        await harness.execute("update deliveries set due_at = now() + interval '12 hours'")
        await harness.execute("update endpoints set status = 'active', revision = revision + 1")
        backlog = await consumer(harness, stream).backlog()
        assert (backlog.unread, backlog.pending) == (0, 0)
        await harness.advance_time(12 * 3600)
        await harness.until(lambda: len(attempted(harness)) == 1)
        await until_drained(consumer(harness, stream))
    assert len(receiver.received()) == 1


async def test_shutdown_reannounces_unclaimed_deliveries(harness: DispatchHarness, stream: MemoryStream) -> None:
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=2)
        async with harness.dispatching(replace(TUNING, drain_seconds=0.1), broker=consumer(harness, stream)):
            await holding_two_of_four(harness, gate, endpoint, stream)
        backlog = await consumer(harness, stream, "other").backlog()
        assert backlog.pending == 0
        assert len({delivery for message in stream.announced for delivery in message}) == 2


async def test_shutdown_drains_while_broker_hangs(harness: DispatchHarness, stream: MemoryStream) -> None:
    stream.timeout_seconds = 3_600.0

    async def nothing_is_leased() -> bool:
        return not await rows(harness, "select id from deliveries where status = 'in_flight'")

    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=2)
        async with harness.dispatching(
            config_with(release_timeout_seconds=3_600.0), broker=consumer(harness, stream)
        ) as running:
            await holding_two_of_four(harness, gate, endpoint, stream)
            stream.freeze()
            running.stop.set()
            await eventually(nothing_is_leased, DEADLINE, "all leases are released")
            assert not running.task.done()
            stream.thaw()


async def test_shutdown_wait_for_hanging_broker_is_bounded(harness: DispatchHarness, stream: MemoryStream) -> None:
    stream.timeout_seconds = 3_600.0
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=2)
        async with harness.dispatching(
            config_with(release_timeout_seconds=0.1), broker=consumer(harness, stream)
        ) as running:
            await holding_two_of_four(harness, gate, endpoint, stream)
            stream.freeze()
            running.stop.set()
            await running.task
    assert [event.abandoned for event in harness.emitted(ProcessStopped)] == [0]


class CloseFailsBroker(MemoryBroker):
    """A broker whose `close` raises."""

    async def close(self) -> None:
        raise ValueError("not closed")


async def test_bug_in_broker_close_leaves_no_lease(harness: DispatchHarness, stream: MemoryStream) -> None:
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=2)
        with pytest.raises(ValueError, match="not closed"):
            async with harness.dispatching(
                replace(TUNING, drain_seconds=0.1),
                broker=CloseFailsBroker(stream, consumer="one", emit=harness.recorder),
            ):
                await holding_two_of_four(harness, gate, endpoint, stream)
    assert [event.abandoned for event in harness.emitted(ProcessStopped)] == [0]
    assert await rows(harness, "select id from deliveries where status = 'in_flight'") == []


async def test_duplicate_of_held_message_is_acknowledged(harness: DispatchHarness, stream: MemoryStream) -> None:
    """Otherwise each repeat, such as a sweep's, would stay pending until the endpoint has capacity."""
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=2)
        async with harness.dispatching(replace(TUNING, drain_seconds=0.1), broker=consumer(harness, stream)):
            await holding_two_of_four(harness, gate, endpoint, stream)
            held = [row["id"] for row in await rows(harness, "select id from deliveries where status = 'pending'")]
            other = consumer(harness, stream, "other")
            for _ in range(5):
                await other.announce([held])
            await until_backlog(other, unread=0, pending=1)


async def test_hanging_endpoint_causes_few_claims_and_blocks_no_other(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream, monkeypatch: pytest.MonkeyPatch
) -> None:
    claims: list[float] = []
    claim = ClaimStore.claim

    async def spy(*args: Any, **kwargs: Any) -> Claim:
        claims.append(time.monotonic())
        return await claim(*args, **kwargs)

    monkeypatch.setattr(ClaimStore, "claim", spy)
    async with ManualReceiver() as gate:
        hanging, healthy = (
            await harness.endpoint(gate.url, max_in_flight=2),
            await harness.endpoint(receiver.url("/ok")),
        )
        async with harness.dispatching(replace(TUNING, drain_seconds=0.1), broker=consumer(harness, stream)):
            await stream.wait_for_consumers()
            await harness.events(50, hanging)
            await gate.next_requests(2, DEADLINE)
            claims.clear()
            started = time.monotonic()
            await harness.until(lambda: len(claims) >= 8)
            # This is a lower bound, so a busy machine cannot fail it.
            assert time.monotonic() - started > 1.0, "expected about four claims per second at most"
            await harness.events(20, healthy)
            await receiver.wait_for_async(20, DEADLINE)


@pytest.mark.slow
async def test_failed_claims_do_not_delay_leftover_deliveries(
    harness: DispatchHarness, stream: MemoryStream, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Repeated claims of an in-flight delivery find nothing. Its completion must still trigger the next claim."""
    claims: list[Sequence[UUID]] = []
    claim_announced = Claimer.claim_announced

    async def spy(claimer: Claimer, announced: Sequence[UUID]):
        result = await claim_announced(claimer, announced)
        claims.append(announced)
        return result

    monkeypatch.setattr(Claimer, "claim_announced", spy)
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=1)
        async with harness.dispatching(config_with(retry_all_seconds=3_600.0), broker=consumer(harness, stream)):
            await stream.wait_for_consumers()
            await harness.events(2, endpoint)
            (first,) = await gate.next_requests(1, DEADLINE)
            for _ in range(16):
                claims.clear()
                await consumer(harness, stream, "other").announce([[UUID(first.delivery_id)]])
                await harness.until(lambda: claims != [])
            first.respond()
            await gate.next_requests(1, DEADLINE)


@pytest.mark.slow
async def test_scarce_slots_do_not_evict_held_messages(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """An evicted message would stay pending at the broker until it is reclaimed."""
    endpoints = [await harness.endpoint(receiver.url("/slow?ms=50")) for _ in range(40)]
    config = replace(
        TUNING, concurrency=32, claim=replace(TUNING.claim, batch=32), consumer=ConsumerTuning(max_held=300)
    )
    other, peak = consumer(harness, stream, "other"), 0
    async with harness.dispatching(config, broker=consumer(harness, stream)):
        await stream.wait_for_consumers()
        await harness.events(30, *endpoints)
        for number in range(20, 801, 20):
            await until_attempted(harness, number)
            peak = max(peak, (await other.backlog()).pending)
    assert 0 < peak <= 12, "at most half of the 24 messages may be pending"


async def test_idle_consumer_calls_broker_once_per_wait(
    harness: DispatchHarness, stream: MemoryStream, monkeypatch: pytest.MonkeyPatch
) -> None:
    waits: list[float] = []
    receive = MemoryBroker.receive

    async def spy(broker: MemoryBroker, *, count: int, wait_seconds: float) -> Sequence[Message]:
        waits.append(wait_seconds)
        return await receive(broker, count=count, wait_seconds=wait_seconds)

    monkeypatch.setattr(MemoryBroker, "receive", spy)
    async with harness.dispatching(config_with(wait_seconds=0.05), broker=consumer(harness, stream)):
        await stream.wait_for_consumers()
        waits.clear()
        await harness.until(lambda: len(waits) >= 10)
    assert set(waits) == {0.05}
    assert "announce" not in stream.calls


async def test_dispatcher_polls_when_nothing_is_announced(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """The leader holds the lock but does not announce here, as if it used a different broker."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.database.dedicated_connection() as leader:
        assert await leader.fetchval("select pg_try_advisory_lock($1)", announcements.PUBLISHING_LOCK)
        async with harness.dispatching(replace(TUNING, sweep_seconds=0.5), broker=consumer(harness, stream)):
            await stream.wait_for_consumers()
            await harness.events(150, endpoint)
            await harness.until(lambda: len(attempted(harness)) == 150)
        await leader.execute("select pg_advisory_unlock_all()")
    assert "announce" not in stream.calls


async def test_dispatcher_polls_while_broker_hangs(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUICK, broker=consumer(harness, stream), runtime=fast_runtime(0.2)):
        await stream.wait_for_consumers()
        stream.freeze()
        await harness.events(50, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 50)
        assert modes(harness) == [True, False]
        stream.thaw()
        await harness.until(lambda: modes(harness) == [True, False, True])
    assert set(attempted(harness).values()) == {1}


@pytest.mark.slow
async def test_broker_down_at_startup_is_reported_once(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    stream.is_down = True
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUICK, broker=consumer(harness, stream), runtime=fast_runtime(0.2)):
        await harness.events(50, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 50)
        await until_called(stream, "receive", 3)
    assert modes(harness) == [False]


async def test_announced_delivery_still_needs_quorum(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    config = replace(TUNING, quorum=2, quorum_seconds=0.05)
    async with harness.dispatching(config, broker=consumer(harness, stream)):
        await stream.wait_for_consumers()
        await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeliveriesHandedBack)))
        await harness.until(lambda: len(harness.emitted(DeliveriesHandedBack)) >= 2)
    reasons = {each.reason for each in harness.emitted(DeliveriesHandedBack)}
    assert (reasons, receiver.received()) == ({HandBackReason.QUORUM}, [])


async def test_read_only_broker_is_reported_once_and_reused_later(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """A primary that was demoted, or cannot save, still serves reads."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUICK, broker=consumer(harness, stream), runtime=fast_runtime(0.2)):
        await stream.wait_for_consumers()
        stream.demote()
        before = stream.calls["receive"]
        for number in range(1, 4):
            await harness.events(5, endpoint)
            await harness.until(lambda: len(attempted(harness)) == 5 * number)  # noqa: B023 - The lambda is not used after this iteration.
        await until_called(stream, "receive", before + 5)
        assert modes(harness) == [True, False]
        stream.promote()
        await harness.until(lambda: modes(harness) == [True, False, True])
        await harness.events(50, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 65)
        await until_drained(consumer(harness, stream))
    assert (modes(harness), set(attempted(harness).values())) == ([True, False, True], {1})


class NonBlockingBroker(MemoryBroker):
    """A broker that passes every probe but rejects blocking reads."""

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        if wait_seconds:
            raise BrokerUnavailable("no permission to wait")
        return await super().receive(count=count, wait_seconds=wait_seconds)


async def test_broker_that_only_passes_probes_is_retried_with_backoff(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    started = time.monotonic()
    async with harness.dispatching(
        replace(TUNING, broker_rest_seconds=0.05),
        broker=NonBlockingBroker(stream, consumer="deaf", emit=harness.recorder),
        runtime=fast_runtime(0.1),
    ):
        await harness.events(20, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 20)
        await harness.until(lambda: modes(harness).count(False) == 5)
    assert time.monotonic() - started > 0.05 * (1 + 2 + 4 + 8)


class BuggyBroker(MemoryBroker):
    """A broker that raises an unexpected exception on its first probe or its first read."""

    odd_trial = odd_read = False

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        if self.odd_read if wait_seconds else self.odd_trial:
            self.odd_read = self.odd_trial = False
            raise ValueError("not enough values to unpack")
        return await super().receive(count=count, wait_seconds=wait_seconds)


@pytest.mark.parametrize("odd", ["odd_trial", "odd_read"])
async def test_broker_client_bug_crashes_and_restarts_loop(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream, odd: str
) -> None:
    endpoint, broker = (
        await harness.endpoint(receiver.url("/ok")),
        BuggyBroker(stream, consumer="odd", emit=harness.recorder),
    )
    setattr(broker, odd, True)
    async with harness.dispatching(broker=broker):
        await harness.until(lambda: bool(harness.emitted(LoopCrashed)))
        await until_called(stream, "receive", 2)
        await harness.events(20, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 20)
    assert [(type(event.error), event.loop) for event in harness.emitted(LoopCrashed)] == [(ValueError, Loop.CLAIMER)]
    assert modes(harness)[-1:] == [True]


async def test_foreign_ids_are_reported_once_a_minute(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """When two installations share a stream, each consumes and delays the other's announcements."""
    endpoint, other = await harness.endpoint(receiver.url("/ok")), consumer(harness, stream, "other")
    async with harness.dispatching(broker=consumer(harness, stream)):
        await stream.wait_for_consumers()
        await harness.events(50, endpoint)
        await harness.until(lambda: len(attempted(harness)) == 50)
        await other.announce([list(attempted(harness))])  # These IDs are delivered but known.
        await until_drained(other)
        assert not harness.emitted(UnknownBrokerEntriesFound)
        async with asyncio.timeout(DEADLINE):
            while not harness.emitted(UnknownBrokerEntriesFound):
                await other.announce([[uuid4() for _ in range(7)]])
                await until_drained(other)
        for _ in range(3):
            await other.announce([[uuid4() for _ in range(7)]])
            await until_drained(other)
    assert [event.count for event in harness.emitted(UnknownBrokerEntriesFound)] == [7]


async def test_reclaimed_messages_respect_held_limit(
    harness: DispatchHarness, stream: MemoryStream, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A dead consumer left 300 messages for an endpoint at its concurrency limit. Only some are kept."""
    config = config_with(reclaim_every_seconds=0.05, reclaim_idle_seconds=0.0, max_held=120)
    peak: list[int] = []
    take = consuming.HeldMessages.add

    def spy(held: consuming.HeldMessages, messages: Iterable[Message]) -> list[str]:
        redundant = take(held, messages)
        peak.append(len(held))
        return redundant

    monkeypatch.setattr(consuming.HeldMessages, "add", spy)
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=1)
        dead = consumer(harness, stream, "dead")
        await harness.events(300, endpoint)
        pending = [row[0] for row in await rows(harness, "select id from deliveries")]
        await dead.announce([[delivery] for delivery in pending])
        await dead.receive(count=300, wait_seconds=0)
        async with harness.dispatching(config, broker=consumer(harness, stream)):
            await gate.next_requests(1, DEADLINE)
            await until_called(stream, "reclaim", 20)
    assert 100 < max(peak) <= 120 + consuming.RECLAIM_MESSAGES


@pytest.mark.slow
async def test_hundreds_of_endpoints_are_announced_in_rotation(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    """A scan covers 64 unblocked endpoints, and so does a claim."""
    endpoints = [await harness.endpoint(receiver.url(f"/ok/{number}")) for number in range(150)]
    async with (
        harness.dispatching(broker=consumer(harness, stream, "one")),
        harness.dispatching(broker=consumer(harness, stream, "two")),
    ):
        await stream.wait_for_consumers(2)
        await harness.events(1, *endpoints)
        await harness.until(lambda: len(attempted(harness)) == 150)
        await until_drained(consumer(harness, stream))
    assert set(attempted(harness).values()) == {1}
