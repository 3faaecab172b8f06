"""Keep recently used script revisions in memory."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from uuid import UUID
from weakref import WeakValueDictionary

from relay.domain.endpoints.destination import Destination
from relay.domain.transformations.script import Script

MAX_CACHED_SCRIPTS = 1000

MAX_LOADS = 2
"""How many database connections the loads can use. The others stay free for recording outcomes."""


class ScriptCache:
    """A cache whose hits never wait. Tenants take turns to load, and each loads one script at a time."""

    def __init__(self, load: Callable[[UUID, int], Awaitable[Script | None]]) -> None:
        self._load = load
        self._connections = asyncio.Semaphore(MAX_LOADS)
        self._tenant_locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        # Maps (endpoint, revision) to the script and the endpoint configuration for which it was loaded.
        self._scripts: OrderedDict[tuple[UUID, int], tuple[Destination, Script]] = OrderedDict()

    async def get(self, destination: Destination, revision: int) -> Script | None:
        """Return a revision, or None if it is no longer stored."""
        if script := self._find(destination, revision):
            return script
        async with self.turn(destination.tenant):
            return self._find(destination, revision) or await self._add(destination, revision)

    @asynccontextmanager
    async def turn(self, tenant: str) -> AsyncIterator[None]:
        """Wait for the tenant's turn at the database. At most one query of each other tenant goes first."""
        lock = self._tenant_locks.setdefault(tenant, asyncio.Lock())
        async with lock, self._connections:
            yield

    def _find(self, destination: Destination, revision: int) -> Script | None:
        key = destination.endpoint_id, revision
        loaded_for, script = self._scripts.pop(key, (None, None))
        # An entry is stale once its endpoint has been reloaded. A change can delete the revision, and a failover can
        # reuse its number.
        if script is None or loaded_for is not destination:
            return None
        self._scripts[key] = destination, script  # Reinsert it as the most recently used entry.
        return script

    async def _add(self, destination: Destination, revision: int) -> Script | None:
        if script := await self._load(destination.endpoint_id, revision):
            self._scripts[destination.endpoint_id, revision] = destination, script
        if len(self._scripts) > MAX_CACHED_SCRIPTS:
            self._scripts.popitem(last=False)
        return script
