"""Cache each tenant's health signals, and share one database query among concurrent callers.

Results of slow queries are cached longer, so that the query runs at most 5% of the time. No result is cached for more
than 30 seconds.
"""

import asyncio
from typing import Protocol

from relay.domain.runtime import Runtime
from relay.domain.telemetry.maintenance import poll_delay

MIN_CACHE_SECONDS, MAX_CACHE_SECONDS = 1.0, 30.0


class TenantReader[T](Protocol):
    """A query about one tenant."""

    async def read(self, tenant: str) -> T: ...


class SignalsCache[T]:
    """The signals cache of one process."""

    def __init__(self, signals: TenantReader[T], runtime: Runtime) -> None:
        self._signals = signals
        self._runtime = runtime
        self._queries: dict[str, asyncio.Task[T]] = {}  # Each tenant's latest query, running or finished.
        self._expires_at: dict[str, float] = {}

    async def get(self, tenant: str) -> T:
        """Return the tenant's health signals from the cache, or query them. Raises `StoreUnavailable`."""
        task = self._queries.get(tenant)
        if task is None or self._has_expired(tenant):
            self._evict()
            task = self._queries[tenant] = asyncio.create_task(self._read(tenant), name="read signals")
            task.add_done_callback(_retrieve_exception)
        return await asyncio.shield(task)

    async def _read(self, tenant: str) -> T:
        began = self._runtime.monotonic()
        signals = await self._signals.read(tenant)
        now = self._runtime.monotonic()
        self._expires_at[tenant] = now + poll_delay(now - began, interval=MIN_CACHE_SECONDS, maximum=MAX_CACHE_SECONDS)
        return signals

    def _has_expired(self, tenant: str) -> bool:
        """Return whether the tenant's query has finished, and either failed or has been cached long enough."""
        return self._queries[tenant].done() and self._runtime.monotonic() >= self._expires_at.get(tenant, 0.0)

    def _evict(self) -> None:
        expired = [tenant for tenant in self._queries if self._has_expired(tenant)]
        for tenant in expired:
            del self._queries[tenant]
            self._expires_at.pop(tenant, None)


def _retrieve_exception(task: asyncio.Task[object]) -> None:
    """Mark the exception as retrieved, so that asyncio does not log it if every caller was canceled."""
    if not task.cancelled():
        task.exception()
