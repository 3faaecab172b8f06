"""Runtimes for tests, and a recorder for telemetry events."""

from __future__ import annotations

import asyncio
import os
import random
import time
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from typing import TypeVar

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Happening

Kind = TypeVar("Kind")


def real_ambient() -> Ambient:
    """Return a runtime with real clocks and randomness, for tests against real servers."""
    return Ambient(
        now=lambda: datetime.now(UTC),
        monotonic=time.monotonic,
        entropy=os.urandom,
        draw=random.random,
        sleep=asyncio.sleep,
    )


def hurried_ambient(longest_sleep):
    """Return the real runtime with every sleep capped at `max_sleep`, so that periodic loops run that often."""
    return replace(real_ambient(), sleep=lambda seconds: asyncio.sleep(min(seconds, longest_sleep)))


class Ear:
    """Records telemetry events, so that tests can wait for one instead of sleeping."""

    def __init__(self) -> None:
        self.heard: list[Happening] = []
        self._changed = asyncio.Event()

    def __call__(self, happening: Happening) -> None:
        self.heard.append(happening)
        self._changed.set()

    def of(self, kind: type[Kind]) -> list[Kind]:
        """Return the recorded events of one type."""
        return [each for each in self.heard if isinstance(each, kind)]

    async def until(self, holds: Callable[[], bool], within: float = 30.0) -> None:
        """Wait until the condition is true, checking after each event. Raises `TimeoutError`."""
        async with asyncio.timeout(within):
            while not holds():
                self._changed.clear()
                await self._changed.wait()
