"""Aggregate per-minute health measurements into daily baselines, and delete old measurements.

A day's totals are recomputed until they include all the data recorded for that day, so a crash or a clock change cannot
skew them.
"""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from datetime import UTC, date, datetime, time, timedelta

from relay.domain.telemetry import signals
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.signals.signals import delete_tenant_signals
from relay.store.stats.attempts import compact_attempt_stats

INTERVAL = timedelta(minutes=5)
"""The p99 commit latency is computed for each interval of this length. A day's baseline is the range of those."""


class SignalRollup:
    """The daily rollup, which is safe to run in several processes. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def roll_up(self) -> None:
        """Compute the daily totals of dead letters and commits for past days whose totals are missing or outdated."""
        async with self._try_lock() as connection:
            if connection is not None:
                await on(connection).execute("roll_up_dead_letters", *signals.DAILY_QUANTILES)
        days = [row["day"] for row in await self._database.fetch("days_to_roll_up")]
        for day in days:
            await self._roll_up_commits(day)

    async def prune(self, *, batch: int) -> int:
        """Delete up to `batch` expired rows from each table, and all rows of removed tenants.

        Return the largest count deleted from one table, or 0 if another process holds the lock.
        """
        async with self._try_lock() as connection:
            if connection is None:
                return 0
            deleted: int = await on(connection).fetch_value("prune_signals", signals.BASELINE_DAYS, batch)
            for (tenant,) in await on(connection).fetch("recently_removed_tenants"):
                await delete_tenant_signals(connection, tenant)
            return deleted

    async def compact_attempts(self, *, batch: int) -> int:
        """Merge or delete a batch of old attempt counts. Return its size, or 0 if another process holds the lock."""
        async with self._try_lock() as connection:
            return 0 if connection is None else await compact_attempt_stats(connection, batch)

    @asynccontextmanager
    async def _try_lock(self) -> AsyncIterator[Connection | None]:
        """Open a transaction that holds the rollup lock. Yield None if another process holds it."""
        async with self._database.transaction() as connection:
            yield connection if await on(connection).fetch_value("try_rollup_lock") else None

    async def _roll_up_commits(self, day: date) -> None:
        """Compute a day's range of p99 commit latencies. Read one hour at a time to avoid blocking the event loop."""
        midnight = datetime.combine(day, time(), UTC)
        p99s: list[float] = []
        commits = 0
        for hour in range(24):
            start = midnight + timedelta(hours=hour)
            rows = await self._database.fetch("commits_between", start, start + timedelta(hours=1))
            intervals: dict[int, list[Sequence[int]]] = {}
            for row in rows:
                intervals.setdefault((row["minute"] - start) // INTERVAL, []).append(row["counts"])
                commits += row["commits"]
            for histograms in intervals.values():
                p99 = signals.percentile(signals.merge_histograms(histograms), 0.99)
                if p99 is not None:
                    p99s.append(p99)
        if not p99s:
            return
        low, high = (signals.quantile(p99s, quantile) for quantile in signals.DAILY_QUANTILES)
        await self._database.execute("save_commit_day", day, commits, low, high)
