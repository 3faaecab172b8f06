"""Notify dispatchers that deliveries are due.

Notifications are sent after the append, one at a time, and at most once per `MIN_INTERVAL_SECONDS`. A failed
notification only delays deliveries until the next poll.
"""

from __future__ import annotations

import asyncio
import logging

from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.queue.wakeups import WakeupSender

MIN_INTERVAL_SECONDS = 0.01
"""Minimum time between two notifications.

Sending more would be wasteful: each one wakes several processes, and a woken dispatcher checks for deliveries again
after this interval anyway.
"""

logger = logging.getLogger(__name__)


class DispatcherNotifier:
    """Sends this process's wakeup notifications to the dispatchers."""

    def __init__(self, sender: WakeupSender, runtime: Runtime) -> None:
        self._sender = sender
        self._runtime = runtime
        self._not_before = 0.0
        self._pending = False
        self._sending: asyncio.Task[None] | None = None

    def notify(self) -> None:
        self._pending = True
        if self._sending is None:
            self._sending = asyncio.create_task(self._send(), name="wake-ups")

    async def _send(self) -> None:
        try:
            while self._pending:
                await self._throttle()
                self._pending = False
                await self._sender.send()
        except (StoreUnavailable, WriteRejected) as error:  # A write is rejected if the NOTIFY queue is full.
            self._pending = False
            logger.warning("wakeup_not_sent", extra={"fields": {"detail": str(error)}})
        finally:
            self._sending = None

    async def _throttle(self) -> None:
        now = self._runtime.monotonic()
        if now < self._not_before:
            await self._runtime.sleep(self._not_before - now)
        self._not_before = max(now, self._not_before) + MIN_INTERVAL_SECONDS

    async def finish(self, timeout: float) -> None:
        """Wait up to `timeout` seconds for the notification in progress, then cancel it."""
        if self._sending is not None:
            _, unfinished = await asyncio.wait([self._sending], timeout=timeout)
            for task in unfinished:
                task.cancel()
                await asyncio.wait([task])
