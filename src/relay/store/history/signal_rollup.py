"""The days of the signals: what was normal of them.

Owns how minutes become days, and how both go. Invariant: a day is made of its minutes anew until it has all of them, so
that neither a process that ends in between nor a clock that is set back leaves it with too many or too few.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from datetime import UTC, date, datetime, time, timedelta

from relay.domain.telemetry import signals
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.history.signals import forget_tenant

STRETCH = timedelta(minutes=5)


class SignalDays:
    """The days of one database; any number of processes may be at them. All raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def condense(self) -> None:
        """Make the days that are over of their minutes, unless they have all of them already."""
        async with self._alone() as connection:
            if connection is not None:
                await connection.execute(statements.text("condense_dead_letters"), *signals.DAYS_RANGE)
        async with self._database.connection() as connection:
            days = [row["day"] for row in await connection.fetch(statements.text("days_to_condense"))]
        for day in days:
            await self._condense_commits(day)

    async def forget(self, *, batch: int) -> int:
        """Let go of minutes and days that nothing is made of any more, at most a batch of each kind, and of whatever is
        a removed tenant's; answers how many went of the kind of which most did, 0 where somebody else is at it."""
        async with self._alone() as connection:
            if connection is None:
                return 0
            gone: int = await connection.fetchval(statements.text("forget_signals"), signals.DAYS, batch)
            for (tenant,) in await connection.fetch(statements.text("lately_removed_tenants")):
                await forget_tenant(connection, tenant)
            return gone

    @asynccontextmanager
    async def _alone(self) -> AsyncIterator[Connection | None]:
        """A transaction that nobody else has one like; None where somebody has."""
        async with self._database.transaction() as connection:
            yield connection if await connection.fetchval(statements.text("try_signal_days")) else None

    async def _condense_commits(self, day: date) -> None:
        """An hour at a time: whoever else runs in this process need not wait for the whole."""
        midnight = datetime.combine(day, time(), UTC)
        slow, commits = list[float](), 0
        for hour in range(24):
            began = midnight + timedelta(hours=hour)
            async with self._database.connection() as connection:
                rows = await connection.fetch(statements.text("commits_between"), began, began + timedelta(hours=1))
            stretches: dict[int, list[Sequence[int]]] = {}
            for row in rows:
                stretches.setdefault((row["minute"] - began) // STRETCH, []).append(row["counts"])
                commits += row["commits"]
            for counted in map(signals.add_up, stretches.values()):
                slow += [p99] if (p99 := signals.percentile(counted, 0.99)) is not None else []
        if not slow:
            return
        low, high = (signals.share_of(slow, share) for share in signals.DAYS_RANGE)
        async with self._database.connection() as connection:
            await connection.execute(statements.text("keep_commit_day"), day, commits, low, high)
