"""Helpers for testing timeouts without depending on the machine's speed."""

import asyncio
from contextlib import contextmanager, suppress

from relay.store.db.errors import StoreUnavailable
from relay.store.replication.barrier import QuorumBarrier

DEADLINE = 30.0
SHORT_SECONDS = 0.1


async def until_available(operation):
    """Retry an operation that has a short timeout until it succeeds, and return its result."""
    async with asyncio.timeout(DEADLINE):
        while True:
            with suppress(StoreUnavailable):
                return await operation()


class AdjustableBarrier(QuorumBarrier):
    """A barrier that waits a long time for the quorum, except where a test expects the wait to time out."""

    def __init__(self, database, **options):
        super().__init__(database, seconds=DEADLINE, **options)
        self.requests = 0

    async def confirmed(self, timeline=None, *, now=False):
        self.requests += 1
        return await super().confirmed(timeline, now=now)

    @contextmanager
    def short_timeout(self):
        self._seconds = SHORT_SECONDS
        try:
            yield
        finally:
            self._seconds = DEADLINE
