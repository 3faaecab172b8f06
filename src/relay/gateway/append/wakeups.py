"""Notify dispatchers that deliveries are due.

Notifications are sent after the append, one at a time. Under load they are spaced apart, like the claims that they
cause. A failed notification only delays deliveries until the next poll.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence
from uuid import UUID

from relay.domain.delivery.pacing import pause_after
from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.queue.wakeups import MAX_ENDPOINTS, WakeupSender

logger = logging.getLogger(__name__)


class DispatcherNotifier:
    """Sends this process's wakeup notifications to the dispatchers."""

    def __init__(self, sender: WakeupSender, runtime: Runtime) -> None:
        self._sender = sender
        self._runtime = runtime
        self._not_before = 0.0
        self._pending = 0
        # None means that the pending deliveries may be for any endpoint.
        self._endpoints: set[UUID] | None = set()
        self._sending: asyncio.Task[None] | None = None

    def notify(self, endpoints: Sequence[UUID] = ()) -> None:
        """Announce new deliveries, given the endpoint of each. Without endpoints, dispatchers scan the whole queue."""
        self._pending += len(endpoints) or 1
        if self._endpoints is not None and endpoints and len(self._endpoints) <= MAX_ENDPOINTS:
            self._endpoints.update(endpoints)
        else:
            self._endpoints = None
        if self._sending is None:
            self._sending = asyncio.create_task(self._send(), name="wake-ups")

    async def _send(self) -> None:
        try:
            while self._pending:
                if (remaining := self._not_before - self._runtime.monotonic()) > 0:
                    await self._runtime.sleep(remaining)
                self._not_before = self._runtime.monotonic() + pause_after(self._pending)
                endpoints, self._endpoints, self._pending = self._endpoints, set(), 0
                await self._sender.send(endpoints or ())
        except (StoreUnavailable, WriteRejected) as error:  # A write is rejected if the NOTIFY queue is full.
            logger.warning("wakeup_not_sent", extra={"fields": {"detail": str(error)}})
        finally:
            self._sending = None

    async def finish(self, timeout: float) -> None:
        """Wait up to `timeout` seconds for the notification in progress, then cancel it."""
        if self._sending is not None:
            _, unfinished = await asyncio.wait([self._sending], timeout=timeout)
            for task in unfinished:
                task.cancel()
                await asyncio.wait([task])
