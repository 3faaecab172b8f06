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
from relay.tools.loadtest.installation import Installation, installation
from tests.store.world import World, event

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


def say(line: str) -> None:
    print(line, flush=True)


@dataclass(slots=True)
class Run:
    """The duration of each append, and the sampled wait events."""

    took_ms: list[float] = field(default_factory=list)
    waits: Counter[str] = field(default_factory=Counter)

    def row(self, appenders: int, title: str) -> str:
        """Format the table row."""
        cuts = statistics.quantiles(self.took_ms, n=100)
        seen = max(self.waits.total(), 1)
        return (
            f"| {appenders} | {title} | {len(self.took_ms) / SECONDS:,.0f} | {cuts[49]:.0f} | {cuts[98]:.0f} |"
            f" {self.waits['another append'] / seen:.0%} |"
        )


async def played(ground: Installation, appenders: int, *, one_partition: bool) -> Run:
    """Run concurrent appenders against one partition, or against all partitions round-robin."""
    run = Run()
    database = await Database.connect(ground.dsn, name="appends", size=appenders)
    looking = await asyncpg.connect(ground.dsn)
    world = World.over(database, vault=Vault([new_key()]))
    versions = await world.versions()
    ends = time.monotonic() + SECONDS

    async def append(first: int) -> None:
        place = first
        while time.monotonic() < ends:
            group = []
            for _ in range(EVENTS):
                place += 1
                group.append(event(partition=6 if one_partition else place % PARTITIONS))
            began = time.perf_counter()
            await world.journal.append(versions, group)
            run.took_ms.append(1e3 * (time.perf_counter() - began))

    async def look() -> None:
        while time.monotonic() < ends:
            run.waits.update(row[0] for row in await looking.fetch(_WAITS))
            await asyncio.sleep(0.02)

    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(look())
            for number in range(appenders):
                group.create_task(append(number * 5))
    finally:
        await looking.close()
        await database.close()
    return run


async def count() -> list[str]:
    """Run all cases and return the table rows."""
    rows = []
    with installation(say) as ground:
        await ground.migrate()
        for appenders in APPENDERS:
            for title, one in (("all, round-robin", False), ("one", True)):
                rows.append((await played(ground, appenders, one_partition=one)).row(appenders, title))
    return rows


def main() -> int:
    """Run the benchmark and print the table."""
    rows = asyncio.run(count())
    say("| appenders | partitions | appends/s | p50, ms | p99, ms | active appends waiting for another append |")
    say("|---|---|---|---|---|---|\n" + "\n".join(rows))
    return 0


if __name__ == "__main__":
    sys.exit(main())
