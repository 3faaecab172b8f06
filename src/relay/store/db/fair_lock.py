"""A lock that is fair across tenants."""

import asyncio
from collections import deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager


class FairLock:
    """A lock granted round-robin across tenants, and first in, first out within each tenant.

    The first task in a tenant's queue waits only for the current holder and at most one task from each other tenant.
    """

    def __init__(self) -> None:
        # Tenants are ordered by who gets the lock next.
        self._waiting: dict[str, deque[asyncio.Future[None]]] = {}
        self._is_locked = False

    @asynccontextmanager
    async def hold(self, tenant: str) -> AsyncIterator[None]:
        await self.acquire(tenant)
        try:
            yield
        finally:
            self.release()

    def try_acquire(self) -> bool:
        """Take the lock if it is free."""
        was_locked, self._is_locked = self._is_locked, True
        return not was_locked

    async def acquire(self, tenant: str) -> None:
        """Wait for the lock. The caller must call `release`."""
        if self.try_acquire():
            return
        waiter = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(tenant, deque()).append(waiter)
        try:
            await waiter
        except asyncio.CancelledError:
            if waiter.cancelled():
                self._remove_waiter(tenant, waiter)
            else:
                # The lock was granted just as the task was canceled.
                self.release()
            raise

    def release(self) -> None:
        while self._waiting:
            tenant = next(iter(self._waiting))
            queue = self._waiting.pop(tenant)
            next_waiter = queue.popleft()
            if queue:
                self._waiting[tenant] = queue
            if not next_waiter.done():
                next_waiter.set_result(None)
                return
        self._is_locked = False

    def _remove_waiter(self, tenant: str, waiter: asyncio.Future[None]) -> None:
        queue = self._waiting.get(tenant)
        if queue is not None and waiter in queue:
            queue.remove(waiter)
            if not queue:
                del self._waiting[tenant]
