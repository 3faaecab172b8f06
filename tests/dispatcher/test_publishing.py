"""The publisher announces due deliveries of unblocked endpoints once, within a bound, and repeats lost ones.

Nothing reads the stream unless a test does so explicitly.
"""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from uuid import UUID

import pytest

from relay.dispatcher.broker import publisher
from relay.dispatcher.broker.mode import Mode
from relay.dispatcher.broker.publisher import Publisher, Publishing
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import AttemptsRecorded, BrokerModeChanged, LaneFoundClosed, Loop, LoopSucceeded
from relay.store.db.database import Database
from relay.store.queue.announcements import SILENT_SECONDS, Announcing, Leadership, Look
from tests.support.dispatching import TUNING, House
from tests.support.memory_broker import MemoryBroker, MemoryStream
from tests.support.receiver import Receiver
from tests.support.variants import slow_after
from tests.support.world import hurried_ambient, real_ambient

SWEEP_SECONDS = 0.3
NOWHERE = "http://127.0.0.1:9/never"


async def tell_nobody(_: UUID) -> None:
    """Discard the report of a blocked endpoint."""


@pytest.fixture
def stream() -> MemoryStream:
    return MemoryStream()


@asynccontextmanager
async def publishing(
    house: House,
    stream: MemoryStream,
    *,
    stands_down: bool = True,
    most: int = 1000,
    sweep: float = SWEEP_SECONDS,
    mode: Mode | None = None,
    world: Ambient | None = None,
    alarm: Alarm | None = None,
) -> AsyncIterator[None]:
    """Run a publisher without a consumer for the duration of the block."""
    world = world or hurried_ambient(0.03)
    alarm = alarm or Alarm(world.monotonic)
    announces = await Database.connect(house.dsn, name="announces", size=1)
    running = Publisher(
        store=Announcing(announces),
        broker=MemoryBroker(stream, consumer="publishes", emit=house.ear),
        mark_closed=tell_nobody,
        mode=mode or Mode(alarm=alarm, clock=time.monotonic, emit=house.ear),
        alarm=alarm,
        tuning=Publishing(
            poll_seconds=0.03, sweep_seconds=sweep, stands_down=stands_down, most=most, standing_seconds=0.05
        ),
        ambient=world,
        emit=house.ear,
    )
    task = asyncio.create_task(running.run())
    try:
        yield
    finally:
        task.cancel()
        await asyncio.wait([task])
        await announces.close()


def unread(stream: MemoryStream) -> Counter[UUID]:
    """Return the number of times that each delivery appears in the stream."""
    return Counter(delivery for message in stream.announced for delivery in message)


def rounds(house: House, loop: Loop = Loop.PUBLISHER) -> int:
    return sum(each.loop is loop for each in house.heard(LoopSucceeded))


async def more_rounds(house: House, number: int, loop: Loop = Loop.PUBLISHER) -> None:
    """Wait for `number` more rounds of the loop."""
    before = rounds(house, loop)
    await house.until(lambda: rounds(house, loop) >= before + number)


async def test_what_is_due_is_announced_once(house: House, stream: MemoryStream) -> None:
    await house.events(120, await house.endpoint(NOWHERE, max_in_flight=200))
    async with publishing(house, stream):
        await house.until(lambda: len(unread(stream)) == 120)
        await more_rounds(house, 5)
    assert set(unread(stream).values()) == {1}
    assert max(map(len, stream.announced)) <= 50


async def test_what_is_delayed_is_not_in_the_broker(house: House, stream: MemoryStream) -> None:
    """A retry that is due in two hours stays in the database until then."""
    await house.events(5, await house.endpoint(NOWHERE))
    await house.execute("update deliveries set due_at = now() + interval '2 hours'")
    async with publishing(house, stream):
        await more_rounds(house, 5)
        assert stream.announced == []
        await house.pass_time(7_300)
        await house.until(lambda: len(unread(stream)) == 5)


async def test_a_closed_lane_is_not_announced_and_is_when_it_opens(house: House, stream: MemoryStream) -> None:
    await house.events(5, await house.endpoint(NOWHERE))
    await house.execute("update endpoints set status = 'paused'")
    async with publishing(house, stream):
        await more_rounds(house, 5)
        assert stream.announced == []
        await house.execute("update endpoints set status = 'active', revision = revision + 1")
        await house.until(lambda: len(unread(stream)) == 5)


async def test_a_lane_with_a_rate_and_a_deep_backlog_does_not_flood_the_stream(
    house: House, stream: MemoryStream
) -> None:
    slow = await house.endpoint(NOWHERE, rate_per_second=0.01, burst=7)
    await house.events(500, slow)
    async with publishing(house, stream):
        await house.until(lambda: len(unread(stream)) == 7)
        await more_rounds(house, 6)
    assert len(unread(stream)) == 7


async def test_what_is_announced_and_not_claimed_is_bounded(house: House, stream: MemoryStream) -> None:
    for _ in range(3):
        await house.events(200, await house.endpoint(NOWHERE, max_in_flight=200))
    async with publishing(house, stream, most=100):
        await more_rounds(house, 8)
    announced = sum(unread(stream).values())
    assert 25 <= announced <= 100, "the three endpoints' shares must stay within the bound"


async def test_the_sweep_stands_down_while_something_is_unread(house: House, stream: MemoryStream) -> None:
    await house.events(60, await house.endpoint(NOWHERE))
    async with publishing(house, stream):
        await house.until(lambda: len(unread(stream)) == 60)
        await more_rounds(house, 6, Loop.SWEEP)
    assert sum(unread(stream).values()) == 60


async def test_without_that_rule_the_sweep_feeds_itself(house: House, stream: MemoryStream) -> None:
    """This shows the feedback loop that `skip_unread` prevents: unread deliveries are announced repeatedly."""
    await house.events(60, await house.endpoint(NOWHERE))
    async with publishing(house, stream, stands_down=False):
        await house.until(lambda: sum(unread(stream).values()) >= 240)


async def test_what_was_read_and_not_claimed_is_announced_again_after_the_sweeps_time(
    house: House, stream: MemoryStream
) -> None:
    await house.events(10, await house.endpoint(NOWHERE))
    reader = MemoryBroker(stream, consumer="reads", emit=house.ear)
    async with publishing(house, stream):
        await house.until(lambda: len(unread(stream)) == 10)
        assert len(await reader.receive(count=10, wait_seconds=0)) == 1
        await house.until(lambda: len(unread(stream)) == 10)


async def test_what_was_read_and_dropped_is_announced_again_while_something_younger_is_unread(
    house: House, stream: MemoryStream
) -> None:
    """A saturated fleet always has unread messages."""
    reader = MemoryBroker(stream, consumer="reads", emit=house.ear)
    async with publishing(house, stream):
        await house.events(1, await house.endpoint(NOWHERE))
        await house.until(lambda: len(stream.announced) == 1)
        await house.events(1, await house.endpoint(NOWHERE))
        await house.until(lambda: len(stream.announced) == 2)
        (dropped,) = await reader.receive(count=1, wait_seconds=0)
        since = time.monotonic()
        await house.until(lambda: time.monotonic() > since + 2 * SWEEP_SECONDS)
        await house.events(1, await house.endpoint(NOWHERE))
        await house.until(lambda: len(stream.announced) == 2)
        (younger,) = stream.announced[1]
        await reader.receive(count=1, wait_seconds=0)
        await house.until(lambda: dropped.deliveries[0] in unread(stream))
    assert unread(stream)[younger] == 1


async def test_a_server_whose_clock_was_put_back_is_told_nothing_again(house: House, stream: MemoryStream) -> None:
    await house.events(10, await house.endpoint(NOWHERE))
    async with publishing(house, stream):
        await house.until(lambda: len(unread(stream)) == 10)
        stream.put_back(3_600.0)
        await more_rounds(house, 6, Loop.SWEEP)
    assert sum(unread(stream).values()) == 10


async def test_what_an_empty_broker_has_lost_is_announced_again_without_waiting_for_the_sweep(
    house: House, stream: MemoryStream
) -> None:
    await house.events(10, await house.endpoint(NOWHERE))
    async with publishing(house, stream, sweep=3_600.0):
        await house.until(lambda: len(unread(stream)) == 10)
        stream.flush()
        await house.until(lambda: len(unread(stream)) == 10)


async def test_a_new_leader_announces_nothing_before_all_is_read(house: House, stream: MemoryStream) -> None:
    await house.events(10, await house.endpoint(NOWHERE))
    async with publishing(house, stream):
        await house.until(lambda: len(unread(stream)) == 10)
    reader = MemoryBroker(stream, consumer="reads", emit=house.ear)
    async with publishing(house, stream):
        await more_rounds(house, 3, Loop.SWEEP)
        assert sum(unread(stream).values()) == 10
        await reader.receive(count=10, wait_seconds=0)
        await house.until(lambda: len(unread(stream)) == 10)


async def test_a_publisher_whose_broker_is_away_leaves_the_lock_to_another_one(
    house: House, stream: MemoryStream
) -> None:
    away = MemoryStream()
    away.is_away = True
    await house.events(10, await house.endpoint(NOWHERE))
    async with publishing(house, away):
        await house.until(lambda: bool(house.heard(BrokerModeChanged)))
        async with publishing(house, stream):
            await house.until(lambda: len(unread(stream)) == 10)


@pytest.fixture
def reads(house: House) -> Mode:
    """Return the mode of a process whose consumer is already using the broker."""
    mode = Mode(alarm=Alarm(time.monotonic), clock=time.monotonic, emit=house.ear, shortest_rest=0.05)
    mode.served(Loop.CLAIMER)
    return mode


def modes(house: House) -> list[bool]:
    return [told.active for told in house.heard(BrokerModeChanged)]


async def test_a_broker_that_takes_no_announcement_is_told_of_once(
    house: House, stream: MemoryStream, reads: Mode
) -> None:
    """The broker keeps serving reads, and deliveries are due throughout."""
    await house.events(10, await house.endpoint(NOWHERE))
    stream.demote()
    async with publishing(house, stream, mode=reads):
        await house.until(lambda: stream.calls.get("announce", 0) >= 10)
        assert modes(house) == [True, False]
        stream.promote()
        await house.until(lambda: modes(house) == [True, False, True])
        reader = MemoryBroker(stream, consumer="reads", emit=house.ear)
        assert len(await reader.receive(count=10, wait_seconds=0)) == 1, "expected the probe message"
        await house.until(lambda: len(unread(stream)) == 10)


async def test_a_broker_that_comes_back_with_something_unread_serves_at_once(
    house: House, stream: MemoryStream, reads: Mode
) -> None:
    """Waiting for the stream to be read would never end if this process is the only consumer."""
    await house.events(10, await house.endpoint(NOWHERE))
    async with publishing(house, stream, mode=reads):
        await house.until(lambda: len(unread(stream)) == 10)
        stream.go_away()
        await house.until(lambda: modes(house) == [True, False])
        stream.come_back()
        await house.until(lambda: modes(house) == [True, False, True])
    assert len(unread(stream)) == 10


class Rests(Alarm):
    """A wakeup that records each requested timeout and returns almost immediately."""

    def __init__(self) -> None:
        super().__init__(time.monotonic)
        self.asked: list[float] = []

    async def wait(self, limit: float) -> None:
        self.asked.append(limit)
        await super().wait(min(limit, 0.01))


@pytest.mark.parametrize("seconds", slow_after(1, [60.0, 0.1, 1.4]))
async def test_a_leader_whose_looks_are_slow_rests_no_longer_than_it_may_be_silent(
    house: House, stream: MemoryStream, monkeypatch: pytest.MonkeyPatch, seconds: float
) -> None:
    passed, look = 0.0, Leadership.look

    async def slow(lead: Leadership, *, after: UUID, most_of_a_lane: int) -> Look:
        nonlocal passed
        passed += seconds
        return await look(lead, after=after, most_of_a_lane=most_of_a_lane)

    monkeypatch.setattr(Leadership, "look", slow)
    world, rests = replace(real_ambient(), monotonic=lambda: time.monotonic() + passed), Rests()
    await house.events(3, await house.endpoint(NOWHERE))
    async with publishing(house, stream, world=world, alarm=rests, sweep=3_600.0):
        await house.until(lambda: len(rests.asked) >= 5)
    assert publisher.LONGEST_PAUSE_SECONDS < max(rests.asked) <= publisher.SPEAKS_SECONDS < SILENT_SECONDS / 2


async def test_an_idle_publisher_asks_the_broker_nothing(house: House, stream: MemoryStream) -> None:
    async with publishing(house, stream):
        await more_rounds(house, 6)
    assert stream.calls == {"standing": 1}


class Counting(MemoryBroker):
    """A broker that counts announcements per delivery."""

    told: Counter[UUID]

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        self.told.update(delivery for batch in batches for delivery in batch)
        await super().announce(batches)


async def test_of_two_dispatchers_one_announces_and_the_other_one_after_it(
    house: House, receiver: Receiver, stream: MemoryStream
) -> None:
    brokers = [Counting(stream, consumer=str(number), emit=house.ear) for number in range(2)]
    for broker in brokers:
        broker.told = Counter()
    endpoint = await house.endpoint(receiver.url("/ok"))
    first, second = brokers
    tuning = replace(TUNING, sweep_seconds=3_600.0)  # Disable the fallback poll.

    async def deliver_five():
        """Send one event at a time, because rebalancing a surplus would add announcements."""
        for _ in range(5):
            before = len(house.heard(AttemptsRecorded))
            await house.event(endpoint)
            await house.until(lambda before=before: len(house.heard(AttemptsRecorded)) > before)

    async with house.dispatching(tuning, broker=first) as leader:
        await stream.until_consumed()
        await deliver_five()
        async with house.dispatching(tuning, broker=second):
            await stream.until_consumed(2)
            await deliver_five()
            assert (first.told.total(), second.told.total()) == (10, 0)
            leader.stop.set()
            await leader.task
            await deliver_five()
            assert second.told.total() == 5


async def test_a_lane_that_is_closed_is_told_of_as_without_a_broker(
    house: House, receiver: Receiver, stream: MemoryStream
) -> None:
    await house.event(await house.endpoint(receiver.url("/ok")))
    await house.execute("update endpoints set status = 'paused'")
    broker = MemoryBroker(stream, consumer="one", emit=house.ear)
    async with house.dispatching(replace(TUNING, sweep_seconds=60.0), broker=broker):
        await house.until(lambda: bool(house.heard(LaneFoundClosed)))
