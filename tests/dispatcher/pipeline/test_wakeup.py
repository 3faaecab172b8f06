"""A wakeup fires on time and never loses a notification."""

import asyncio
import time

import pytest

from relay.dispatcher.pipeline.wakeup import Wakeup


async def test_notify_before_wait_ends_it_immediately() -> None:
    wakeup = Wakeup(time.monotonic)
    wakeup.notify()
    async with asyncio.timeout(20):
        await wakeup.wait(60)


async def test_reset_discards_earlier_notifications() -> None:
    wakeup = Wakeup(time.monotonic)
    wakeup.notify()
    wakeup.reset()
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.05):
            await wakeup.wait(60)


async def test_earliest_scheduled_time_wins() -> None:
    wakeup = Wakeup(time.monotonic)
    wakeup.notify_after(60)
    wakeup.notify_after(0.01)
    wakeup.notify_after(30)
    async with asyncio.timeout(20):
        await wakeup.wait(60)


async def test_past_scheduled_time_ends_only_one_wait() -> None:
    now = [0.0]
    wakeup = Wakeup(lambda: now[0])
    wakeup.notify_after(1.0)
    now[0] = 2.0
    async with asyncio.timeout(20):
        await wakeup.wait(60)
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.05):
            await wakeup.wait(60)


async def test_wait_ends_at_timeout() -> None:
    async with asyncio.timeout(20):
        await Wakeup(time.monotonic).wait(0.01)


async def test_scheduled_time_ends_wait_in_progress() -> None:
    wakeup = Wakeup(time.monotonic)
    waiting = asyncio.create_task(wakeup.wait(60))
    await asyncio.wait([waiting], timeout=0.02)
    wakeup.notify_after(0.01)
    async with asyncio.timeout(20):
        await waiting
