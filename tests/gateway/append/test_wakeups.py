"""Tests for the throttling of dispatcher wake-ups, on a fake clock."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field, replace
from typing import cast

import pytest

from relay.gateway.append.wakeups import MIN_INTERVAL_SECONDS, DispatcherNotifier
from relay.store.queue.wakeups import WakeupSender
from tests.support.runtime import real_runtime


@dataclass
class Clock:
    """A fake clock that also acts as the wake-up sender and records the send times."""

    now: float = 100.0
    sent_at: list[float] = field(default_factory=list)

    async def sleep(self, seconds: float) -> None:
        """Yield to other tasks, then advance the clock."""
        await asyncio.sleep(0)
        self.now += seconds

    async def send(self) -> None:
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
    clock.now += MIN_INTERVAL_SECONDS
    wakeups.notify()
    await wakeups.finish(10.0)
    assert clock.sent_at == [100.0, 100.0 + MIN_INTERVAL_SECONDS]


async def test_wakeups_within_interval_are_coalesced(wakeups: DispatcherNotifier, clock: Clock) -> None:
    wakeups.notify()
    await wakeups.finish(10.0)
    for _ in range(5):
        clock.now += MIN_INTERVAL_SECONDS / 10
        wakeups.notify()
    await wakeups.finish(10.0)
    assert clock.sent_at == [100.0, pytest.approx(100.0 + MIN_INTERVAL_SECONDS)]


async def test_pending_wakeup_absorbs_new_ones(wakeups: DispatcherNotifier, clock: Clock) -> None:
    wakeups.notify()
    await wakeups.finish(10.0)
    wakeups.notify()
    await asyncio.sleep(0)
    wakeups.notify()
    await wakeups.finish(10.0)
    assert len(clock.sent_at) == 2
