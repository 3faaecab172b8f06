"""Limit the share of a process that previews can take.

Customers share one queue, and all other callers another, so that customers cannot keep their organization waiting. Each
queue runs one preview at a time, which holds at most one database connection and one script sandbox. After a preview,
the queue rests for as long as the preview took, up to `MAX_REST_SECONDS`.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.domain.runtime import Runtime
from relay.store.catalog.schemas import SchemaCatalog
from relay.store.db.fair_lock import FairLock
from relay.web.errors import ProblemError, too_many_requests

WAIT_SECONDS = 10.0
MAX_REST_SECONDS = 1.0

_BUSY = too_many_requests("Too many previews are running. Try again shortly.", retry_after_seconds=5)


class PreviewTurns:
    """One process's queues of previews.

    `catalog` is the schema catalog that the last preview loaded, so that the next one loads only the changes.
    """

    def __init__(self, runtime: Runtime, wait_seconds: float = WAIT_SECONDS) -> None:
        self.catalog: SchemaCatalog | None = None
        self._runtime = runtime
        self._wait_seconds = wait_seconds
        self._for_customers, self._for_others = FairLock(), FairLock()

    @asynccontextmanager
    async def hold(self, tenant: str, *, by_customer: bool) -> AsyncIterator[None]:
        """Wait for the tenant's turn. Raise `ProblemError` (`rate_limited`) if it does not come in time."""
        lock = self._for_customers if by_customer else self._for_others
        try:
            async with asyncio.timeout(self._wait_seconds):
                await lock.acquire(tenant)
        except TimeoutError:
            raise ProblemError(_BUSY) from None
        started = self._runtime.monotonic()
        try:
            yield
        finally:
            rest = min(self._runtime.monotonic() - started, MAX_REST_SECONDS)
            asyncio.get_running_loop().call_later(rest, lock.release)
