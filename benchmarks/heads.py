"""Measure lock contention between appends: `make bench-scale`, or `python -m benchmarks.heads`.

Like a gateway, each appender has one append in progress at a time. An append locks its partitions' heads until its
commit is on disk, which keeps positions gapless and in commit order.
"""

from __future__ import annotations

import asyncio
import statistics
import sys
import time
from collections import Counter
from dataclasses import dataclass, field

import asyncpg

from relay.store.db.database import Database
from relay.store.encryption.vault import Vault, new_key
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment
from tests.store.harness import Harness, event

APPENDERS = (1, 4, 16, 64)
SECONDS = 3.0
EVENTS = 4
"""Events per append."""
PARTITIONS = 16
_WAITS = """
select case when a.wait_event_type = 'Lock' then 'another append' else coalesce(a.wait_event_type, 'nothing') end
from pg_stat_activity a
where a.datname = current_database() and a.application_name = 'appends' and a.state = 'active'
"""


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(slots=True)
class AppendResults:
    """The duration of each append, and the sampled wait events."""

    durations_ms: list[float] = field(default_factory=list)
    waits: Counter[str] = field(default_factory=Counter)

    def row(self, appenders: int, title: str) -> str:
        """Format the table row."""
        percentiles = statistics.quantiles(self.durations_ms, n=100)
        samples = max(self.waits.total(), 1)
        return (
            f"| {appenders} | {title} | {len(self.durations_ms) / SECONDS:,.0f} |"
            f" {percentiles[49]:.0f} | {percentiles[98]:.0f} | {self.waits['another append'] / samples:.0%} |"
        )


async def run_appenders(env: BenchEnvironment, appenders: int, *, one_partition: bool) -> AppendResults:
    """Run concurrent appenders against one partition, or against all partitions round-robin."""
    run = AppendResults()
    database = await Database.connect(env.dsn, name="appends", size=appenders)
    monitor = await asyncpg.connect(env.dsn)
    store = Harness.for_database(database, vault=Vault([new_key()]))
    versions = await store.versions()
    deadline = time.monotonic() + SECONDS

    async def append(first: int) -> None:
        index = first
        while time.monotonic() < deadline:
            group = []
            for _ in range(EVENTS):
                index += 1
                group.append(event(partition=6 if one_partition else index % PARTITIONS))
            started = time.perf_counter()
            await store.journal.append(versions, group)
            run.durations_ms.append(1e3 * (time.perf_counter() - started))

    async def sample_waits() -> None:
        while time.monotonic() < deadline:
            run.waits.update(row[0] for row in await monitor.fetch(_WAITS))
            await asyncio.sleep(0.02)

    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(sample_waits())
            for number in range(appenders):
                group.create_task(append(number * 5))
    finally:
        await monitor.close()
        await database.close()
    return run


async def count() -> list[str]:
    """Run all cases and return the table rows."""
    rows = []
    with bench_environment(report) as env:
        await env.migrate()
        for appenders in APPENDERS:
            for title, one in (("all, round-robin", False), ("one", True)):
                rows.append((await run_appenders(env, appenders, one_partition=one)).row(appenders, title))
    return rows


def main() -> int:
    """Run the benchmark and print the table."""
    rows = asyncio.run(count())
    report("| appenders | partitions | appends/s | p50, ms | p99, ms | active appends waiting for another append |")
    report("|---|---|---|---|---|---|\n" + "\n".join(rows))
    return 0


if __name__ == "__main__":
    sys.exit(main())
