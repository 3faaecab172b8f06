"""Wake the claimer for a notification, a freed slot or a known due time.

A notification between two waits is not lost.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable


class Alarm:
    """A wakeup signal that coalesces notifications and keeps the earliest scheduled time.

    Notifications are also passed to `forward_to`, if given.
    """

    def __init__(self, monotonic: Callable[[], float], *, also: Alarm | None = None) -> None:
        self._monotonic = monotonic
        self._also = also
        self._rung = False
        self._expected: float | None = None
        self._news = asyncio.Event()

    def ring(self) -> None:
        """End the current wait, or make the next one return immediately."""
        self._rung = True
        self._news.set()
        if self._also is not None:
            self._also.ring()

    def expect(self, seconds: float) -> None:
        """Schedule a wakeup. It also applies to a wait in progress."""
        at = self._monotonic() + seconds
        if self._expected is None or at < self._expected:
            self._expected = at
            self._news.set()
        if self._also is not None:
            self._also.expect(seconds)

    def reset(self) -> None:
        """Clear earlier notifications. Call this just before checking for work."""
        self._rung = False

    async def wait(self, limit: float) -> None:
        """Wait for a notification, the scheduled time, or `timeout` seconds."""
        deadline = self._monotonic() + limit
        while not self._rung and (left := self._until(deadline)) > 0:
            self._news.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(left):
                    await self._news.wait()
        if self._expected is not None and self._expected <= self._monotonic():
            self._expected = None

    def _until(self, deadline: float) -> float:
        """Return the time until the deadline or the scheduled wakeup, whichever is first."""
        first = deadline if self._expected is None else min(deadline, self._expected)
        return first - self._monotonic()
