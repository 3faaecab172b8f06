"""Detect a worker whose event loop has stopped running.

The loop sends heartbeats, so a worker that only waits for the database or a receiver keeps sending them. The parent
counts its own checks instead of reading a clock. If both processes are suspended, the pause therefore counts as only
one check.
"""

from collections.abc import Awaitable, Callable

HEARTBEAT_SECONDS = 1.0

FROZEN_SECONDS = 30.0
"""How long a worker may send no heartbeat before it is replaced."""


class Watchdog:
    """The time that one worker has left to send its next heartbeat."""

    def __init__(self, seconds: float, sleep: Callable[[float], Awaitable[None]]) -> None:
        self._remaining = seconds
        self._sleep = sleep

    def reset(self, seconds: float) -> None:
        self._remaining = seconds

    async def expired(self) -> None:
        """Wait until the time has run out."""
        while self._remaining > 0:
            self._remaining -= HEARTBEAT_SECONDS
            await self._sleep(HEARTBEAT_SECONDS)
