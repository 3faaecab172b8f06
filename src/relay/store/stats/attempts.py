"""Store and read the rollups of delivery attempts.

Dispatchers append the counts of many endpoints to `recent_attempts` at once. They also add them to a row per top-level
tenant and minute in `attempt_stats`.

Every five minutes, the new counts are added to a row per endpoint and hour in `attempt_stats`. Only an endpoint's chart
by the minute therefore has to read much of `recent_attempts`, whose rows are deleted after an hour.

Minutes are merged into hours after an hour, hours into days after a day, and days are deleted after 30 days.
"""

from __future__ import annotations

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
        """Store at least one count of attempts, at the database's current time."""
        await self._database.execute("add_attempt_stats", *zip(*counts, strict=True), list(counts.values()))

    async def read(self, tenant: str, endpoint: UUID | None, period: Period) -> dict[datetime, AttemptCounts]:
        """Return the counts of an endpoint, or of a tenant and its customers, by the start of each interval."""
        async with self._database.connection() as connection:
            if endpoint is not None:
                endpoints = (endpoint, endpoint)
            elif await on(connection).fetch_value("is_customer", tenant):
                # Customers have few endpoints, so totals for each of them would nearly double the writes.
                endpoints = _ALL_ENDPOINTS
            else:
                endpoints = (TOTALS, TOTALS)
            rows = await on(connection).fetch(
                "read_attempt_stats", tenant, *endpoints, period.interval_seconds, period.intervals
            )
        counts = {}
        for at, failed, latencies in rows:
            if latencies is None:
                counts[at] = AttemptCounts()
            else:
                counts[at] = AttemptCounts(failed, [count or 0 for count in latencies])
        return counts


async def compact_attempt_stats(connection: Connection, batch: int) -> int:
    """Merge or delete up to `batch` old rows of each resolution, and return the largest number."""
    largest: int = await on(connection).fetch_value("merge_recent_attempts", batch)
    largest = max(largest, await on(connection).fetch_value("delete_recent_attempts", batch))
    # Each period's rows are merged into the next period's interval. The last period has none, so its rows are deleted.
    intervals = [period.interval_seconds for period in Period]
    for period, longer in zip_longest(Period, intervals[1:]):
        merged = await on(connection).fetch_value(
            "merge_attempt_stats", period.interval_seconds, period.seconds, longer, batch
        )
        largest = max(largest, merged)
    return largest
