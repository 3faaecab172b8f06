"""Return the space of pruned rows to a nearly full volume.

The journal has a partition for each day. A day is expired once it is past retention, but some of its events may remain.

Pruning normally copies an expired day's remaining events, which needs space for all of them. This module has two ways
to free space that need almost none:

- Packing stores each event again in the first free space of the same partition, and vacuums between batches. The gaps
  thus move to the end of the files, which vacuum then cuts off. Packing is safe to interrupt, and starts over.
- Rewriting replaces a nearly empty table with a compact copy.
"""

import math
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import date
from uuid import UUID

import asyncpg

from relay.domain.disk import DiskSpace
from relay.domain.runtime import Runtime
from relay.store.db.calls import on
from relay.store.db.database import Database, set_lock_timeout
from relay.store.db.errors import StoreBusy
from relay.store.maintenance.retention import STEP_BYTES, STEP_ROWS, STEP_TIMEOUT_SECONDS

MIN_SAVING = 256 * 1024
"""A day is packed only if that may free more than this many bytes."""
VACUUMS_PER_DAY = 64
"""The number of rounds into which the packing of one partition is divided, if space allows. Each has a vacuum.

More rounds pack more tightly, because a packed partition keeps gaps as large as the events of one round.
"""

SNAPSHOT_WAIT_SECONDS = 5.0
_POLL_SECONDS = 0.05

MAX_REWRITE_ROWS = 100_000
REWRITE_ROW_BYTES = 1024
REWRITE_SECONDS = 1.0
"""A rewrite blocks its table, so it is canceled after this time."""
REWRITE_RETRY_SECONDS = 900.0


@dataclass(frozen=True, slots=True)
class _ExpiredDay:
    """An expired day that still has `kept` events.

    `vacuum` is the SQL statement that vacuums its partition. `has_gaps` means that packing may free enough space to be
    worth it.
    """

    day: date
    kept: int
    kept_bytes: int
    vacuum: str
    has_gaps: bool


class SpaceReclaimer:
    """Frees space on the embedded database's volume. It does nothing for an external database.

    All methods can raise `StoreUnavailable` or its subclass `StoreBusy`.
    """

    def __init__(self, database: Database, runtime: Runtime, *, rewrite_seconds: float = REWRITE_SECONDS) -> None:
        self._database = database
        self._runtime = runtime
        self._rewrite_seconds = rewrite_seconds
        # For each table whose rewrite timed out, the monotonic time at which to try again.
        self._rewrite_after: dict[str, float] = {}

    async def pack_days(self) -> AsyncIterator[None]:
        """Pack expired days for as long as the volume is nearly full. Yield after each step."""
        if self._space_if_nearly_full() is None:
            return
        for day in await self._database.fetch("expired_days", MIN_SAVING, into=_ExpiredDay):
            if (space := self._space_if_nearly_full()) is None:
                return
            if day.has_gaps:
                async for _ in self._pack(day, space):
                    yield
            else:  # Readers may have kept an earlier vacuum from cutting off the files.
                await self._vacuum(day)
            yield

    async def rewrite_table(self) -> str | None:
        """If the volume is full, rewrite one table that is nearly empty, and return its name."""
        space = self._space_if_nearly_full()
        if space is None or space.available > 0:  # `available` excludes reserved space, which `free` includes.
            return None
        # The new copy may take a quarter of the free space, on all servers together.
        max_rows = min(space.free // (4 * space.servers * REWRITE_ROW_BYTES), MAX_REWRITE_ROWS)
        now = self._runtime.monotonic()
        skipped = [name for name, due_at in self._rewrite_after.items() if now < due_at]
        async with self._database.transaction(STEP_TIMEOUT_SECONDS) as connection:
            await set_lock_timeout(connection)
            sql = on(connection)
            table: str | None = await sql.fetch_value("lock_emptied_table", max_rows, REWRITE_ROW_BYTES, skipped)
            if table is not None:
                try:
                    await sql.execute("limit_statements", str(math.ceil(self._rewrite_seconds * 1000)))
                    await sql.execute("rewrite_table", table)
                except asyncpg.QueryCanceledError as error:
                    self._rewrite_after[table] = now + REWRITE_RETRY_SECONDS
                    raise StoreBusy(f"shrinking the table {table} would block it for too long") from error
        return table

    def _space_if_nearly_full(self) -> DiskSpace | None:
        space = None if self._database.disk is None else self._database.disk.measure()
        return space if space is not None and space.is_nearly_full else None

    async def _pack(self, day: _ExpiredDay, space: DiskSpace) -> AsyncIterator[None]:
        quarter_of_free = space.free // (4 * space.servers)
        # The bytes to move between two vacuums. If the partition has no gaps after all, it grows by this much.
        round_bytes = max(min(day.kept_bytes // VACUUMS_PER_DAY, quarter_of_free), 1)
        reached: UUID | None = UUID(int=0)  # The last receipt that was moved, or None at the end.
        while reached is not None:
            await self._wait_for_snapshots()
            await self._vacuum(day)
            remaining = round_bytes
            while reached is not None and remaining > 0:
                async with self._database.transaction(STEP_TIMEOUT_SECONDS) as connection:
                    await set_lock_timeout(connection)
                    ((reached, moved_bytes),) = await on(connection).fetch(
                        "pack_events", day.day, day.kept, reached, STEP_ROWS, min(round_bytes, STEP_BYTES)
                    )
                remaining -= moved_bytes
                yield
        await self._wait_for_snapshots()
        await self._vacuum(day)
        await self._database.execute("mark_day_packed", day.day, day.kept_bytes)

    async def _wait_for_snapshots(self) -> None:
        """Wait until vacuum can remove every row that is already deleted. Otherwise, packing would extend the files."""
        horizon = await self._database.fetch_value("next_transaction_id")
        for _ in range(round(SNAPSHOT_WAIT_SECONDS / _POLL_SECONDS)):
            if not await self._database.fetch_value("has_older_snapshot", horizon):
                return
            await self._runtime.sleep(_POLL_SECONDS)
        raise StoreBusy("a long transaction keeps pruning from returning disk space")

    async def _vacuum(self, day: _ExpiredDay) -> None:
        async with self._database.connection() as connection:
            await on(connection).execute("pace_vacuums")
            try:
                await connection.execute(day.vacuum)
            except asyncpg.UndefinedTableError as error:
                raise StoreBusy(f"another process has dropped the events of {day.day}") from error
