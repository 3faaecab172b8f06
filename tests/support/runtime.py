"""Runtimes for tests, and a recorder for telemetry events."""

import asyncio
import os
import random
import time
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import TelemetryEvent


def real_runtime() -> Runtime:
    """Return a runtime with real clocks and randomness, for tests against real servers."""
    return Runtime(
        now=lambda: datetime.now(UTC),
        monotonic=time.monotonic,
        entropy=os.urandom,
        draw=random.random,
        sleep=asyncio.sleep,
    )


def fast_runtime(max_sleep):
    """Return the real runtime with every sleep capped at `max_sleep`, so that periodic loops run that often."""
    return replace(real_runtime(), sleep=lambda seconds: asyncio.sleep(min(seconds, max_sleep)))


class EventRecorder:
    """Records telemetry events, so that tests can wait for one instead of sleeping."""

    def __init__(self) -> None:
        self.events: list[TelemetryEvent] = []
        self._changed = asyncio.Event()

    def __call__(self, event: TelemetryEvent) -> None:
        self.events.append(event)
        self._changed.set()

    def of_type[EventT](self, kind: type[EventT]) -> list[EventT]:
        """Return the recorded events of one type."""
        return [each for each in self.events if isinstance(each, kind)]

    async def until(self, condition: Callable[[], bool], timeout: float = 30.0) -> None:
        """Wait until the condition is true, checking after each event. Raises `TimeoutError`."""
        async with asyncio.timeout(timeout):
            while not condition():
                self._changed.clear()
                await self._changed.wait()


async def next_millisecond() -> None:
    """Wait until the clock has advanced, so that new IDs sort after the existing ones."""
    now = time.time_ns() // 1_000_000
    while time.time_ns() // 1_000_000 <= now:  # noqa: ASYNC110 - a clock has no event to wait for
        await asyncio.sleep(0)
