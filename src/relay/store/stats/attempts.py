"""Store and read the rollups of delivery attempts.

Dispatchers add to a row per endpoint and minute. Minutes are merged into hours after an hour, hours into days after a
day, and days are deleted after 30 days. An endpoint therefore has at most about 180 rows, whatever its traffic, and a
chart of any period reads no more than those.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from itertools import zip_longest
from uuid import UUID

from relay.domain.telemetry.attempt_stats import AttemptCounts, Period
from relay.store.db import statements
from relay.store.db.database import Connection, Database

TOTALS = UUID(int=0)
"""The endpoint id of the rows that sum up a top-level tenant and its customers."""

_ALL_ENDPOINTS = (UUID(int=1), UUID(int=2**128 - 1))


class AttemptStatsStore:
    """Storage for the rollups. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def add(self, counts: Mapping[tuple[str, UUID], AttemptCounts]) -> None:
        """Add counts, keyed by tenant and endpoint, to the current minute."""
        async with self._database.connection() as connection:
            await connection.execute(
                statements.text("add_attempt_stats"),
                [tenant for tenant, _ in counts],
                [endpoint for _, endpoint in counts],
                [each.attempts for each in counts.values()],
                [each.failed for each in counts.values()],
                [_array_literal(each.latencies) for each in counts.values()],
            )

    async def read(self, tenant: str, endpoint: UUID | None, period: Period) -> dict[datetime, AttemptCounts]:
        """Return the counts of an endpoint, or of a tenant and its customers, by the start of each interval."""
        async with self._database.connection() as connection:
            if endpoint is not None:
                endpoints = (endpoint, endpoint)
            elif await connection.fetchval(statements.text("is_customer"), tenant):
                # Customers have few endpoints, so totals for each of them would nearly double the writes.
                endpoints = _ALL_ENDPOINTS
            else:
                endpoints = (TOTALS, TOTALS)
            rows = await connection.fetch(
                statements.text("read_attempt_stats"), tenant, *endpoints, period.interval_seconds, period.intervals
            )
        return {
            at: AttemptCounts() if latencies is None else AttemptCounts(failed, [each or 0 for each in latencies])
            for at, failed, latencies in rows
        }


async def compact_attempt_stats(connection: Connection, batch: int) -> int:
    """Merge or delete up to `batch` old rows of each resolution, and return the largest number."""
    largest = 0
    for period, longer in zip_longest(Period, [each.interval_seconds for each in Period][1:]):
        merge = statements.text("merge_attempt_stats")
        largest = max(largest, await connection.fetchval(merge, period.interval_seconds, period.seconds, longer, batch))
    return largest


def _array_literal(counts: list[int]) -> str:
    return "{" + ",".join([str(each) if each else "null" for each in counts]) + "}"
