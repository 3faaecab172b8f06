"""Tests for the throttling of dispatcher wake-ups, on a fake clock."""

import asyncio
from dataclasses import dataclass, field, replace
from typing import cast
from uuid import UUID

import pytest

from relay.domain.delivery.pacing import MAX_PAUSE_SECONDS, SECONDS_PER_ITEM
from relay.gateway.ingest.append.wakeups import DispatcherNotifier
from relay.store.queue.wakeups import WakeupSender
from tests.support.runtime import real_runtime


@dataclass
class Clock:
    """A fake clock that also acts as the wake-up sender and records the send times."""

    now: float = 100.0
    sent_at: list[float] = field(default_factory=list)
    sent: list[set[UUID]] = field(default_factory=list)

    async def sleep(self, seconds: float) -> None:
        """Yield to other tasks, then advance the clock."""
        await asyncio.sleep(0)
        self.now += seconds

    async def send(self, endpoints) -> None:
        self.sent.append(set(endpoints))
        self.sent_at.append(self.now)


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def wakeups(clock: Clock) -> DispatcherNotifier:
    return DispatcherNotifier(
        cast("WakeupSender", clock), replace(real_runtime(), monotonic=lambda: clock.now, sleep=clock.sleep)
    )


async def test_idle_wakeup_is_sent_immediately(wakeups: DispatcherNotifier, clock: Clock) -> None:
    wakeups.notify()
    await wakeups.finish(10.0)
    clock.now += SECONDS_PER_ITEM
    wakeups.notify()
    await wakeups.finish(10.0)
    assert clock.sent_at == [100.0, 100.0 + SECONDS_PER_ITEM]


async def test_wakeups_within_interval_are_coalesced(wakeups: DispatcherNotifier, clock: Clock) -> None:
    wakeups.notify()
    await wakeups.finish(10.0)
    for _ in range(5):
        clock.now += SECONDS_PER_ITEM / 10
        wakeups.notify()
    await wakeups.finish(10.0)
    assert clock.sent_at == [100.0, pytest.approx(100.0 + SECONDS_PER_ITEM)]


async def test_pending_wakeup_absorbs_new_ones(wakeups: DispatcherNotifier, clock: Clock) -> None:
    wakeups.notify()
    await wakeups.finish(10.0)
    wakeups.notify()
    await asyncio.sleep(0)
    wakeups.notify()
    await wakeups.finish(10.0)
    assert len(clock.sent_at) == 2


async def test_wakeup_lists_the_endpoints_since_the_last_one(wakeups: DispatcherNotifier, clock: Clock) -> None:
    a, b, c = (UUID(int=number) for number in range(3))
    for announcements in ([[a], [b, a]], [[c]], [[a], [], [b]]):
        for endpoints in announcements:
            wakeups.notify(endpoints)
        await wakeups.finish(10.0)
    assert clock.sent == [{a, b}, {c}, {a, b}, set()]


@pytest.mark.parametrize("fan_out", [200, 2_000])
async def test_large_fan_out_does_not_hide_a_small_one(wakeups, clock, fan_out):
    wakeups.notify([UUID(int=number) for number in range(fan_out)])
    wakeups.notify([UUID(int=fan_out)])
    await wakeups.finish(10.0)
    named, scan = clock.sent
    assert (UUID(int=fan_out) in named, scan) == (True, set())


@pytest.mark.parametrize(("endpoints", "events"), [(100, 1), (1, 100)])
async def test_many_deliveries_lengthen_the_interval(wakeups, clock, endpoints, events) -> None:
    for _ in range(2):
        wakeups.notify([UUID(int=1)] * endpoints, events=events)
        await wakeups.finish(10.0)
    assert clock.sent_at == [100.0, pytest.approx(100.0 + MAX_PAUSE_SECONDS)]
