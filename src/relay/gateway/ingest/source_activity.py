"""Record each source's activity.

A vendor's is its last event, its last duplicate, its last rejection, its event types and a count of its rejections.
An application's is only its last event, and only if its silence is reported.

A request only replaces a value in memory. A background task writes the values of all sources in one statement, at most
once per interval, and keeps each until it has been written.
"""

import asyncio
import logging
from contextlib import suppress
from dataclasses import replace
from uuid import UUID

from relay.domain.auth.vendor_sources import Activity, RequestCount, SeenTypes
from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreUnavailable
from relay.store.replication.barrier import cancel_and_wait
from relay.store.sources.sources import SourceStore

INTERVAL_SECONDS = 1.0
RETRY_SECONDS = 0.05

logger = logging.getLogger(__name__)


class ActivityRecorder:
    """One process's unwritten activity, by source ID."""

    def __init__(self, store: SourceStore, runtime: Runtime) -> None:
        self._store = store
        self._runtime = runtime
        self._unwritten: dict[tuple[UUID, type], Activity] = {}  # One value for each source and kind of activity.
        self._writing: asyncio.Task[None] | None = None
        self._write_lock = asyncio.Lock()

    def record(self, source_id: UUID, activity: Activity) -> None:
        """Replace the source's unwritten activity of this kind. Event types and counts accumulate instead."""
        earlier = self._unwritten.get((source_id, type(activity)))
        if isinstance(activity, SeenTypes) and isinstance(earlier, SeenTypes):
            activity = earlier.plus(activity)
        if isinstance(activity, RequestCount) and isinstance(earlier, RequestCount):
            activity = earlier.plus(activity)
        self._unwritten[source_id, type(activity)] = activity
        if self._writing is None or self._writing.done():
            self._writing = asyncio.create_task(self._write_all(), name="recording source activity")

    async def finish(self, timeout: float) -> None:
        """Stop the background task, and write the remaining activity within `timeout` seconds."""
        deadline = self._runtime.monotonic() + timeout
        if self._writing is not None:
            # Cancel between writes if possible. A canceled write may still commit, and would then count twice.
            with suppress(TimeoutError):
                async with asyncio.timeout(timeout / 2), self._write_lock:
                    self._writing.cancel()
            await cancel_and_wait(self._writing)
        # Retry, because a write skips locked sources, and the canceled write may still hold its locks.
        while self._unwritten and await self._write(max(0.0, deadline - self._runtime.monotonic())):
            if self._unwritten:
                await self._runtime.sleep(RETRY_SECONDS)

    async def _write_all(self) -> None:
        while self._unwritten:
            async with self._write_lock:
                await self._write()
            await self._runtime.sleep(INTERVAL_SECONDS)

    async def _write(self, timeout: float | None = None) -> bool:
        """Write the activity of every source that is not locked. Return False after an error."""
        batch = dict(self._unwritten)
        try:
            async with asyncio.timeout(timeout):
                skipped = await self._store.record_activity(
                    [(source_id, activity) for (source_id, _), activity in batch.items()]
                )
        except Exception as error:
            bug = None if isinstance(error, StoreUnavailable | TimeoutError) else error
            fields = {"detail": str(error) or "timeout"}
            logger.warning("source_activity_not_recorded", exc_info=bug, extra={"fields": fields})
            return False
        # Forget what was written, but keep anything that was recorded during the write.
        for key, written in batch.items():
            source_id, _ = key
            if source_id in skipped:
                continue
            latest = self._unwritten[key]
            if latest is written:
                del self._unwritten[key]
            elif isinstance(latest, RequestCount) and isinstance(written, RequestCount):
                self._unwritten[key] = replace(latest, count=latest.count - written.count)
        return True
