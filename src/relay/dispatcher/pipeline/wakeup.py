"""Wake the claimer when a notification arrives, a slot is freed or a delivery becomes due.

A notification that arrives while the claimer is not waiting is kept for its next wait.
"""

import asyncio
import math
from collections.abc import Callable


class Wakeup:
    """A signal that wakes a waiting loop, immediately or after a delay.

    Repeated notifications cause a single wakeup. They are also passed to `forward_to`, if given.
    """

    def __init__(self, monotonic: Callable[[], float], *, forward_to: Wakeup | None = None) -> None:
        self._monotonic = monotonic
        self._forward_to = forward_to
        self._notified = False
        self.scheduled_at = math.inf  # The monotonic time of the earliest scheduled wakeup, if there is one.
        self._waiter: asyncio.Future[None] | None = None

    def notify(self) -> None:
        """End the current wait, or make the next one return immediately."""
        self._notified = True
        self._interrupt()
        if self._forward_to is not None:
            self._forward_to.notify()

    def notify_after(self, seconds: float) -> None:
        """Schedule a wakeup in `seconds`. The wakeup also ends a wait that is already in progress."""
        self._notify_at(self._monotonic() + seconds)

    def _notify_at(self, at: float) -> None:
        if at < self.scheduled_at:
            self.scheduled_at = at
            self._interrupt()
        if self._forward_to is not None:
            self._forward_to._notify_at(at)

    def reset(self) -> None:
        """Clear earlier notifications. Call this just before checking for work."""
        self._notified = False

    def take(self) -> bool:
        """Return whether a wait would end immediately, and reset."""
        was_notified = self._notified
        self._notified = False
        return self._take_scheduled() or was_notified

    async def wait(self, timeout: float) -> None:
        """Wait for a notification, the scheduled time, or `timeout` seconds. Only one task may wait at a time."""
        loop = asyncio.get_running_loop()
        deadline = self._monotonic() + timeout
        while not self._notified and (remaining := min(deadline, self.scheduled_at) - self._monotonic()) > 0:
            self._waiter = loop.create_future()
            # uvloop rounds a shorter delay to zero, which would make this loop spin.
            timer = loop.call_later(max(remaining, 0.001), self._interrupt)
            try:
                await self._waiter
            finally:
                timer.cancel()
        self._take_scheduled()

    def _take_scheduled(self) -> bool:
        """Return whether the scheduled wakeup is due, and clear it if so."""
        is_due = self.scheduled_at <= self._monotonic()
        if is_due:
            self.scheduled_at = math.inf
        return is_due

    def _interrupt(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)
