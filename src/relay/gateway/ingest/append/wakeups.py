"""Notify dispatchers that deliveries are due.

Notifications are sent after the append, one at a time. Under load they are spaced apart, like the claims that they
cause. A failed notification only delays deliveries until the next poll.

If the endpoints do not fit in one notification, it lists those of the smallest fan-outs, and a second one requests a
scan. A quiet tenant's event therefore does not wait for the scan of another tenant's large fan-out.

A dispatcher in the same process is woken at once, in memory. A notification follows only if it asks for one.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence
from typing import Protocol
from uuid import UUID

from relay.domain.delivery.pacing import pause_after
from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.journal.append import NewEvent
from relay.store.queue.claims import LeaseOffer
from relay.store.queue.wakeups import MAX_ENDPOINTS, WakeupSender

logger = logging.getLogger(__name__)

MAX_PENDING_ENDPOINTS = 50 * MAX_ENDPOINTS


class LocalDispatcher(Protocol):
    """The dispatcher in this process."""

    def wake(self, endpoints: Sequence[UUID]) -> bool:
        """Announce new deliveries, and return whether that makes a notification unnecessary."""

    def offer_leases(self, endpoints: Sequence[UUID], payload_bytes: int) -> LeaseOffer | None:
        """Offer to send an event that is about to be appended."""


class DispatcherNotifier:
    """Sends this process's wakeup notifications to the dispatchers."""

    def __init__(self, sender: WakeupSender, runtime: Runtime, local_dispatcher: LocalDispatcher | None = None) -> None:
        self._sender = sender
        self._local_dispatcher = local_dispatcher
        self._runtime = runtime
        self._not_before = 0.0
        self._pending = 0
        # Maps each endpoint to the size of its event's fan-out.
        self._endpoints: dict[UUID, int] = {}
        self._needs_scan = False
        self._sending: asyncio.Task[None] | None = None

    def ask_for_offer(self, event: NewEvent) -> LeaseOffer | None:
        if self._local_dispatcher is None or not event.fan_out:
            return None
        endpoints = [endpoint for _, endpoint in event.fan_out]
        return self._local_dispatcher.offer_leases(endpoints, len(event.envelope.payload))

    def notify(self, endpoints: Sequence[UUID] = (), *, events: int = 1) -> None:
        """Announce the deliveries of events that have the same endpoints. Without any, dispatchers scan the queue."""
        local = self._local_dispatcher
        if local is not None and local.wake(endpoints if len(endpoints) <= MAX_ENDPOINTS else ()):
            return
        self._pending += events * len(endpoints) or 1
        if 0 < len(endpoints) <= MAX_ENDPOINTS and len(self._endpoints) < MAX_PENDING_ENDPOINTS:
            self._endpoints |= dict.fromkeys(endpoints, len(endpoints))
        else:
            self._needs_scan = True
        if self._sending is None:
            self._sending = asyncio.create_task(self._send(), name="wake-ups")

    async def _send(self) -> None:
        try:
            while self._pending:
                if (remaining := self._not_before - self._runtime.monotonic()) > 0:
                    await self._runtime.sleep(remaining)
                self._not_before = self._runtime.monotonic() + pause_after(self._pending)
                sizes, needs_scan = self._endpoints, self._needs_scan
                self._endpoints, self._needs_scan, self._pending = {}, False, 0
                if sizes:
                    await self._sender.send(sorted(sizes, key=sizes.__getitem__)[:MAX_ENDPOINTS])
                if needs_scan or len(sizes) > MAX_ENDPOINTS:
                    await self._sender.send(())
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
