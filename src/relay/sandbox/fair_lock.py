"""A lock that is fair across tenants."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager


class Turns:
    """A lock granted round-robin across tenants, and first in, first out within each tenant.

    A tenant's next waiter waits for the current holder and at most one waiter of each other tenant.
    """

    def __init__(self) -> None:
        # Tenants are ordered by who gets the lock next.
        self._waiting: dict[str, deque[asyncio.Future[None]]] = {}
        self._is_taken = False

    @asynccontextmanager
    async def turn(self, tenant: str) -> AsyncIterator[None]:
        """Hold the lock for the duration of the block."""
        await self.take(tenant)
        try:
            yield
        finally:
            self.give()

    async def take(self, tenant: str) -> None:
        """Wait for the lock. The caller must call `release`."""
        if not self._is_taken:
            self._is_taken = True
            return
        mine = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(tenant, deque()).append(mine)
        try:
            await mine
        except asyncio.CancelledError:
            if mine.cancelled():
                self._leave(tenant, mine)
            else:
                # The lock was granted just as the task was canceled.
                self.give()
            raise

    def give(self) -> None:
        """Pass the lock to the next waiter, if any."""
        while self._waiting:
            tenant = next(iter(self._waiting))
            line = self._waiting.pop(tenant)
            following = line.popleft()
            if line:
                self._waiting[tenant] = line
            if not following.done():
                following.set_result(None)
                return
        self._is_taken = False

    def _leave(self, tenant: str, mine: asyncio.Future[None]) -> None:
        line = self._waiting.get(tenant)
        if line is not None and mine in line:
            line.remove(mine)
            if not line:
                del self._waiting[tenant]
