"""Notify dispatchers that deliveries are due.

Notifications are sent after the append, one at a time, and coalesced over `MIN_INTERVAL_SECONDS`. Each one wakes
several processes, and a dispatcher that was just woken claims again after that interval anyway. A failed notification
only delays deliveries until the next poll.
"""

from __future__ import annotations

import asyncio
import logging

from relay.domain.runtime import Ambient
from relay.store.db.errors import StoreRefused, StoreUnavailable
from relay.store.queue.wakeups import WakeupSender

SPACING_SECONDS = 0.01
"""Minimum time between the starts of two notifications. It matches the dispatcher's claim pace."""

logger = logging.getLogger(__name__)


class Wakeups:
    """The sender of one process's dispatcher notifications."""

    def __init__(self, sender: WakeupSender, ambient: Ambient) -> None:
        self._sender = sender
        self._ambient = ambient
        self._not_before = 0.0
        self._wanted = False
        self._sending: asyncio.Task[None] | None = None

    def announce(self) -> None:
        """Schedule a notification."""
        self._wanted = True
        if self._sending is None:
            self._sending = asyncio.create_task(self._send(), name="wake-ups")

    async def _send(self) -> None:
        try:
            while self._wanted:
                await self._keep_apart()
                self._wanted = False
                await self._sender.send()
        except (StoreUnavailable, StoreRefused) as fault:  # A write is rejected if the NOTIFY queue is full.
            self._wanted = False
            logger.warning("wakeup_not_sent", extra={"fields": {"detail": str(fault)}})
        finally:
            self._sending = None

    async def _keep_apart(self) -> None:
        now = self._ambient.monotonic()
        if now < self._not_before:
            await self._ambient.sleep(self._not_before - now)
        self._not_before = max(now, self._not_before) + SPACING_SECONDS

    async def finish(self, within: float) -> None:
        """Wait up to `timeout` seconds for the notification in progress, then cancel it."""
        if self._sending is not None:
            _, unfinished = await asyncio.wait([self._sending], timeout=within)
            for task in unfinished:
                task.cancel()
                await asyncio.wait([task])
