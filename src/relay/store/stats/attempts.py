"""Store and read the rollups of delivery attempts.

The counts are in two tables:

- `recent_attempts` has the last hour. Dispatchers append to it, for many endpoints at once.
- `attempt_stats` has one row per top-level tenant and minute, which dispatchers update at the same time. It also has
  one row per endpoint and hour, to which the new counts in `recent_attempts` are added every five minutes.

An endpoint's per-minute chart is therefore the only one that has to read much of `recent_attempts`.

In `attempt_stats`, minutes are merged into hours after an hour, and hours into days after a day. Days are deleted after
30 days.
"""

from collections.abc import Mapping
from datetime import datetime
from itertools import zip_longest
from uuid import UUID

from relay.domain.telemetry.attempt_stats import AttemptCounts, AttemptKind, Period
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database

TOTALS = UUID(int=0)
"""The endpoint id of the rows that sum up a top-level tenant and its customers."""

_ALL_ENDPOINTS = (UUID(int=1), UUID(int=2**128 - 1))
"""The inclusive range of all endpoint ids, without `TOTALS`."""


class AttemptStatsStore:
    """Storage for the rollups. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def add(self, counts: Mapping[AttemptKind, int]) -> None:
        """Store counts of attempts at the database's current time. `counts` must not be empty."""
        key_columns = zip(*counts, strict=True)  # One array for each part of `AttemptKind`.
        await self._database.execute("add_attempt_stats", *key_columns, list(counts.values()))

    async def read(self, tenant: str, endpoint: UUID | None, period: Period) -> dict[datetime, AttemptCounts]:
        """Return the counts of an endpoint, or of a tenant and its customers, by the start of each interval."""
        async with self._database.connection() as connection:
            if endpoint is not None:
                id_range = (endpoint, endpoint)
            elif await on(connection).fetch_value("is_customer", tenant):
                # A customer has no `TOTALS` rows. It has few endpoints, so such rows would nearly double the writes.
                id_range = _ALL_ENDPOINTS
            else:
                id_range = (TOTALS, TOTALS)
            rows = await on(connection).fetch(
                "read_attempt_stats", tenant, *id_range, period.interval_seconds, period.intervals
            )
        counts = {}
        for at, failed, latencies in rows:
            if latencies is None:  # The interval has no attempts.
                counts[at] = AttemptCounts()
            else:
                counts[at] = AttemptCounts(failed, [count or 0 for count in latencies])
        return counts


async def compact_attempt_stats(connection: Connection, batch: int) -> int:
    """Merge or delete up to `batch` old rows of each resolution, and return the size of the largest batch."""
    largest: int = await on(connection).fetch_value("merge_recent_attempts", batch)
    largest = max(largest, await on(connection).fetch_value("delete_recent_attempts", batch))
    # The periods are an hour, a day and a month, with intervals of a minute, an hour and a day. A row older than
    # its period is merged into the next longer interval. For the month, that is None, and the row is deleted.
    intervals = [period.interval_seconds for period in Period]
    for period, longer_interval in zip_longest(Period, intervals[1:]):
        merged = await on(connection).fetch_value(
            "merge_attempt_stats", period.interval_seconds, period.seconds, longer_interval, batch
        )
        largest = max(largest, merged)
    return largest
