"""Wake the claimer when a notification arrives, a slot is freed or a delivery becomes due.

A notification that arrives while the claimer is not waiting is kept for its next wait.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable


class Wakeup:
    """A signal that wakes a waiting loop, immediately or after a delay.

    Repeated notifications cause a single wakeup. They are also passed to `forward_to`, if given.
    """

    def __init__(self, monotonic: Callable[[], float], *, forward_to: Wakeup | None = None) -> None:
        self._monotonic = monotonic
        self._forward_to = forward_to
        self._notified = False
        self._scheduled_at: float | None = None
        self._changed = asyncio.Event()

    def notify(self) -> None:
        """End the current wait, or make the next one return immediately."""
        self._notified = True
        self._changed.set()
        if self._forward_to is not None:
            self._forward_to.notify()

    def notify_after(self, seconds: float) -> None:
        """Schedule a wakeup in `seconds`. The wakeup also ends a wait that is already in progress."""
        at = self._monotonic() + seconds
        if self._scheduled_at is None or at < self._scheduled_at:
            self._scheduled_at = at
            self._changed.set()
        if self._forward_to is not None:
            self._forward_to.notify_after(seconds)

    def reset(self) -> None:
        """Clear earlier notifications. Call this just before checking for work."""
        self._notified = False

    async def wait(self, timeout: float) -> None:
        """Wait for a notification, the scheduled time, or `timeout` seconds."""
        deadline = self._monotonic() + timeout
        while not self._notified and (remaining := self._seconds_until(deadline)) > 0:
            self._changed.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(remaining):
                    await self._changed.wait()
        if self._scheduled_at is not None and self._scheduled_at <= self._monotonic():
            self._scheduled_at = None

    def _seconds_until(self, deadline: float) -> float:
        first = deadline if self._scheduled_at is None else min(deadline, self._scheduled_at)
        return first - self._monotonic()
