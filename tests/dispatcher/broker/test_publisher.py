"""The publisher announces due deliveries of unblocked endpoints once, within a bound, and repeats lost ones.

Nothing reads the stream unless a test does so explicitly.
"""

import asyncio
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from uuid import UUID

import pytest

from relay.dispatcher.broker import publisher
from relay.dispatcher.broker.mode import BrokerMode
from relay.dispatcher.broker.publisher import BrokerPublisher, PublisherConfig
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import AttemptsRecorded, BrokerModeChanged, EndpointBlocked, Loop, LoopSucceeded
from relay.store.db.database import Database
from relay.store.queue.announcements import LEADER_IDLE_TIMEOUT_SECONDS, PublisherElection, PublisherSession, ReadyScan
from tests.support.dispatching import TUNING, DispatchHarness
from tests.support.runtime import fast_runtime, real_runtime
from tests.support.servers.memory_broker import MemoryBroker, MemoryStream
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

SWEEP_SECONDS = 0.3
UNREACHABLE_URL = "http://127.0.0.1:9/never"


async def ignore_blocked(_: UUID) -> None:
    """Discard the report of a blocked endpoint."""


@pytest.fixture
def stream() -> MemoryStream:
    return MemoryStream()


@asynccontextmanager
async def publishing(
    harness: DispatchHarness,
    stream: MemoryStream,
    *,
    skip_unread: bool = True,
    max_announced: int = 1000,
    sweep: float = SWEEP_SECONDS,
    mode: BrokerMode | None = None,
    runtime: Runtime | None = None,
    wakeup: Wakeup | None = None,
) -> AsyncIterator[None]:
    """Run a publisher without a consumer for the duration of the block."""
    runtime = runtime or fast_runtime(0.03)
    wakeup = wakeup or Wakeup(runtime.monotonic)
    database = await Database.connect(harness.dsn, name="announces", size=1)
    running = BrokerPublisher(
        store=PublisherElection(database),
        broker=MemoryBroker(stream, consumer="publishes", emit=harness.recorder),
        mark_blocked=ignore_blocked,
        mode=mode or BrokerMode(wakeup=wakeup, clock=time.monotonic, emit=harness.recorder),
        wakeup=wakeup,
        config=PublisherConfig(
            poll_seconds=0.03,
            sweep_seconds=sweep,
            skip_unread=skip_unread,
            max_announced=max_announced,
            backlog_check_seconds=0.05,
        ),
        runtime=runtime,
        emit=harness.recorder,
    )
    task = asyncio.create_task(running.run())
    try:
        yield
    finally:
        task.cancel()
        await asyncio.wait([task])
        await database.close()


def unread(stream: MemoryStream) -> Counter[UUID]:
    """Return the number of times that each delivery appears in the stream."""
    return Counter(delivery for message in stream.announced for delivery in message)


def rounds(harness: DispatchHarness, loop: Loop = Loop.PUBLISHER) -> int:
    return sum(each.loop is loop for each in harness.emitted(LoopSucceeded))


async def more_rounds(harness: DispatchHarness, number: int, loop: Loop = Loop.PUBLISHER) -> None:
    """Wait for `number` more rounds of the loop."""
    before = rounds(harness, loop)
    await harness.until(lambda: rounds(harness, loop) >= before + number)


async def test_due_delivery_is_announced_once(harness: DispatchHarness, stream: MemoryStream) -> None:
    await harness.events(120, await harness.endpoint(UNREACHABLE_URL, max_in_flight=200))
    async with publishing(harness, stream):
        await harness.until(lambda: len(unread(stream)) == 120)
        await more_rounds(harness, 5)
    assert set(unread(stream).values()) == {1}
    assert max(map(len, stream.announced)) <= 50


async def test_delayed_delivery_is_not_announced(harness: DispatchHarness, stream: MemoryStream) -> None:
    """A retry that is due in two hours stays in the database until then."""
    await harness.events(5, await harness.endpoint(UNREACHABLE_URL))
    await harness.execute("update deliveries set due_at = now() + interval '2 hours'")
    async with publishing(harness, stream):
        await more_rounds(harness, 5)
        assert stream.announced == []
        await harness.advance_time(7_300)
        await harness.until(lambda: len(unread(stream)) == 5)


async def test_blocked_endpoint_is_announced_only_when_unblocked(
    harness: DispatchHarness, stream: MemoryStream
) -> None:
    await harness.events(5, await harness.endpoint(UNREACHABLE_URL))
    await harness.execute("update endpoints set status = 'paused'")
    async with publishing(harness, stream):
        await more_rounds(harness, 5)
        assert stream.announced == []
        await harness.execute("update endpoints set status = 'active', revision = revision + 1")
        await harness.until(lambda: len(unread(stream)) == 5)


async def test_rate_limited_backlog_does_not_flood_stream(harness: DispatchHarness, stream: MemoryStream) -> None:
    slow = await harness.endpoint(UNREACHABLE_URL, rate_per_second=0.01, burst=7)
    await harness.events(500, slow)
    async with publishing(harness, stream):
        await harness.until(lambda: len(unread(stream)) == 7)
        await more_rounds(harness, 6)
    assert len(unread(stream)) == 7


async def test_unclaimed_announcements_are_bounded(harness: DispatchHarness, stream: MemoryStream) -> None:
    for _ in range(3):
        await harness.events(200, await harness.endpoint(UNREACHABLE_URL, max_in_flight=200))
    async with publishing(harness, stream, max_announced=100):
        await more_rounds(harness, 8)
    announced = sum(unread(stream).values())
    assert 25 <= announced <= 100, "the three endpoints' shares must stay within the bound"


async def test_sweep_skips_unread_announcements(harness: DispatchHarness, stream: MemoryStream) -> None:
    await harness.events(60, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream):
        await harness.until(lambda: len(unread(stream)) == 60)
        await more_rounds(harness, 6, Loop.SWEEP)
    assert sum(unread(stream).values()) == 60


async def test_sweep_repeats_itself_without_skip_unread(harness: DispatchHarness, stream: MemoryStream) -> None:
    """This shows the feedback loop that `skip_unread` prevents: unread deliveries are announced repeatedly."""
    await harness.events(60, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream, skip_unread=False):
        await harness.until(lambda: sum(unread(stream).values()) >= 240)


async def test_read_but_unclaimed_delivery_is_announced_again(harness: DispatchHarness, stream: MemoryStream) -> None:
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    reader = MemoryBroker(stream, consumer="reads", emit=harness.recorder)
    async with publishing(harness, stream):
        await harness.until(lambda: len(unread(stream)) == 10)
        assert len(await reader.receive(count=10, wait_seconds=0)) == 1
        await harness.until(lambda: len(unread(stream)) == 10)


async def test_dropped_delivery_is_swept_while_newer_one_is_unread(
    harness: DispatchHarness, stream: MemoryStream
) -> None:
    """A saturated fleet always has unread messages."""
    reader = MemoryBroker(stream, consumer="reads", emit=harness.recorder)
    async with publishing(harness, stream):
        await harness.events(1, await harness.endpoint(UNREACHABLE_URL))
        await harness.until(lambda: len(stream.announced) == 1)
        await harness.events(1, await harness.endpoint(UNREACHABLE_URL))
        await harness.until(lambda: len(stream.announced) == 2)
        (dropped,) = await reader.receive(count=1, wait_seconds=0)
        since = time.monotonic()
        await harness.until(lambda: time.monotonic() > since + 2 * SWEEP_SECONDS)
        await harness.events(1, await harness.endpoint(UNREACHABLE_URL))
        await harness.until(lambda: len(stream.announced) == 2)
        (newer,) = stream.announced[1]
        await reader.receive(count=1, wait_seconds=0)
        await harness.until(lambda: dropped.deliveries[0] in unread(stream))
    assert unread(stream)[newer] == 1


async def test_broker_clock_rollback_causes_no_repeats(harness: DispatchHarness, stream: MemoryStream) -> None:
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream):
        await harness.until(lambda: len(unread(stream)) == 10)
        stream.rewind_clock(3_600.0)
        await more_rounds(harness, 6, Loop.SWEEP)
    assert sum(unread(stream).values()) == 10


async def test_flushed_broker_is_refilled_before_sweep(harness: DispatchHarness, stream: MemoryStream) -> None:
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream, sweep=3_600.0):
        await harness.until(lambda: len(unread(stream)) == 10)
        stream.flush()
        await harness.until(lambda: len(unread(stream)) == 10)


async def test_new_leader_waits_until_stream_is_read(harness: DispatchHarness, stream: MemoryStream) -> None:
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream):
        await harness.until(lambda: len(unread(stream)) == 10)
    reader = MemoryBroker(stream, consumer="reads", emit=harness.recorder)
    async with publishing(harness, stream):
        await more_rounds(harness, 3, Loop.SWEEP)
        assert sum(unread(stream).values()) == 10
        await reader.receive(count=10, wait_seconds=0)
        await harness.until(lambda: len(unread(stream)) == 10)


async def test_publisher_without_broker_gives_up_lock(harness: DispatchHarness, stream: MemoryStream) -> None:
    unavailable = MemoryStream()
    unavailable.is_down = True
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, unavailable):
        await harness.until(lambda: bool(harness.emitted(BrokerModeChanged)))
        async with publishing(harness, stream):
            await harness.until(lambda: len(unread(stream)) == 10)


@pytest.fixture
def active_mode(harness: DispatchHarness) -> BrokerMode:
    """Return the mode of a process whose consumer is already using the broker."""
    mode = BrokerMode(wakeup=Wakeup(time.monotonic), clock=time.monotonic, emit=harness.recorder, shortest_rest=0.05)
    mode.mark_available(Loop.CLAIMER)
    return mode


def modes(harness: DispatchHarness) -> list[bool]:
    return [event.active for event in harness.emitted(BrokerModeChanged)]


async def test_rejected_announcements_are_reported_once(
    harness: DispatchHarness, stream: MemoryStream, active_mode: BrokerMode
) -> None:
    """The broker keeps serving reads, and deliveries are due throughout."""
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    stream.demote()
    async with publishing(harness, stream, mode=active_mode):
        await harness.until(lambda: stream.calls.get("announce", 0) >= 10)
        assert modes(harness) == [True, False]
        stream.promote()
        await harness.until(lambda: modes(harness) == [True, False, True])
        reader = MemoryBroker(stream, consumer="reads", emit=harness.recorder)
        assert len(await reader.receive(count=10, wait_seconds=0)) == 1, "expected the probe message"
        await harness.until(lambda: len(unread(stream)) == 10)


async def test_recovered_broker_with_unread_messages_is_used_immediately(
    harness: DispatchHarness, stream: MemoryStream, active_mode: BrokerMode
) -> None:
    """Waiting for the stream to be read would never end if this process is the only consumer."""
    await harness.events(10, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream, mode=active_mode):
        await harness.until(lambda: len(unread(stream)) == 10)
        stream.go_down()
        await harness.until(lambda: modes(harness) == [True, False])
        stream.come_up()
        await harness.until(lambda: modes(harness) == [True, False, True])
    assert len(unread(stream)) == 10


class RecordingWakeup(Wakeup):
    """A wakeup that records each requested timeout and returns almost immediately."""

    def __init__(self) -> None:
        super().__init__(time.monotonic)
        self.timeouts: list[float] = []

    async def wait(self, timeout: float) -> None:
        self.timeouts.append(timeout)
        await super().wait(min(timeout, 0.01))


@pytest.mark.parametrize("seconds", slow_after(1, [60.0, 0.1, 1.4]))
async def test_pause_after_slow_scan_stays_within_keepalive(
    harness: DispatchHarness, stream: MemoryStream, monkeypatch: pytest.MonkeyPatch, seconds: float
) -> None:
    offset, scan = 0.0, PublisherSession.scan

    async def slow(session: PublisherSession, *, after: UUID, max_per_endpoint: int) -> ReadyScan:
        nonlocal offset
        offset += seconds
        return await scan(session, after=after, max_per_endpoint=max_per_endpoint)

    monkeypatch.setattr(PublisherSession, "scan", slow)
    runtime, wakeup = replace(real_runtime(), monotonic=lambda: time.monotonic() + offset), RecordingWakeup()
    await harness.events(3, await harness.endpoint(UNREACHABLE_URL))
    async with publishing(harness, stream, runtime=runtime, wakeup=wakeup, sweep=3_600.0):
        await harness.until(lambda: len(wakeup.timeouts) >= 5)
    assert (
        publisher.MAX_PAUSE_SECONDS
        < max(wakeup.timeouts)
        <= publisher.KEEPALIVE_SECONDS
        < LEADER_IDLE_TIMEOUT_SECONDS / 2
    )


async def test_idle_publisher_does_not_poll_broker(harness: DispatchHarness, stream: MemoryStream) -> None:
    async with publishing(harness, stream):
        await more_rounds(harness, 6)
    assert stream.calls == {"backlog": 1}


class CountingBroker(MemoryBroker):
    """A broker that counts announcements per delivery."""

    announced: Counter[UUID]

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        self.announced.update(delivery for batch in batches for delivery in batch)
        await super().announce(batches)


async def test_second_dispatcher_takes_over_publishing(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    brokers = [CountingBroker(stream, consumer=str(number), emit=harness.recorder) for number in range(2)]
    for broker in brokers:
        broker.announced = Counter()
    endpoint = await harness.endpoint(receiver.url("/ok"))
    first, second = brokers
    config = replace(TUNING, sweep_seconds=3_600.0)  # Disable the fallback poll.

    async def deliver_five():
        """Send one event at a time, because rebalancing a surplus would add announcements."""
        for _ in range(5):
            before = len(harness.emitted(AttemptsRecorded))
            await harness.event(endpoint)
            await harness.until(lambda before=before: len(harness.emitted(AttemptsRecorded)) > before)

    async with harness.dispatching(config, broker=first) as leader:
        await stream.wait_for_consumers()
        await deliver_five()
        async with harness.dispatching(config, broker=second):
            await stream.wait_for_consumers(2)
            await deliver_five()
            assert (first.announced.total(), second.announced.total()) == (10, 0)
            leader.stop.set()
            await leader.task
            await deliver_five()
            assert second.announced.total() == 5


async def test_blocked_endpoint_is_reported_in_broker_mode(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream
) -> None:
    await harness.event(await harness.endpoint(receiver.url("/ok")))
    await harness.execute("update endpoints set status = 'paused'")
    broker = MemoryBroker(stream, consumer="one", emit=harness.recorder)
    async with harness.dispatching(replace(TUNING, sweep_seconds=60.0), broker=broker):
        await harness.until(lambda: bool(harness.emitted(EndpointBlocked)))
