"""Measure how much retention slows down ingest: `make bench-retention`.

The same load runs three times. During the second run, retention drops thirty days that hold a million attempts, and
prunes one day of events with their receipts and deliveries.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import sys
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from relay.dispatcher.maintenance.partitions import PartitionMaintainer
from relay.dispatcher.maintenance.pruner import Pruner
from relay.domain.telemetry.events import LoopHeldUp
from relay.domain.telemetry.maintenance import DaysDropped
from relay.store.db.database import Database
from relay.store.maintenance.health import HealthStore
from relay.store.maintenance.retention import Retention, RetentionPeriods
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment
from relay.tools.loadtest.reports.latency import latency_header, latency_row
from relay.tools.loadtest.scenarios.steady import LoadSpec, measure
from tests.support import history
from tests.support.runtime import EventRecorder, real_runtime

MAX_RATIO = 1.5
"""Maximum ratio of the p99 ingest latency with retention running to the p99 without it."""
DAYS = 30
TIMEOUT_SECONDS = 120.0
START_DELAY_SECONDS = 3.0
"""How long the load runs before retention starts."""

_DEAD_ROWS = """
select coalesce(sum(n_dead_tup), 0)::integer from pg_stat_all_tables where relname like 'delivery_attempts%'
"""


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(slots=True)
class RetentionBench:
    """The expired data to remove during the load: `attempts` over thirty days and `events` in one day."""

    attempts: int
    events: int
    posting: asyncio.Event = field(default_factory=asyncio.Event)

    def on_progress(self, line: str) -> None:
        """Print a progress message, and detect the one that marks the start of the load."""
        report(line)
        if line.startswith("posting"):
            self.posting.set()

    async def fill(self, database: Database) -> None:
        """Create the expired data."""
        today = datetime.now(UTC).date()
        for days in range(31, 31 + DAYS):
            await history.attempts(database, today - timedelta(days=days + 1), self.attempts // DAYS)
        await history.events(database, today - timedelta(days=40), self.events)
        async with database.connection() as connection:
            await history.analyze(connection)

    async def run_retention(self, database: Database) -> None:
        """Remove the expired data, starting a few seconds into the load."""
        await self.posting.wait()
        await asyncio.sleep(START_DELAY_SECONDS)
        recorder, windows, runtime = EventRecorder(), RetentionPeriods(), real_runtime()
        maintainer = PartitionMaintainer(
            store=HealthStore(database),
            retention=Retention(database),
            attempts_days=windows.attempts_days,
            runtime=runtime,
            emit=recorder,
        )
        pruner = Pruner(store=Retention(database), windows=windows, runtime=runtime, emit=recorder)
        started = time.monotonic()
        async with asyncio.TaskGroup() as group:
            loops = [group.create_task(maintainer.run()), group.create_task(pruner.run())]
            await recorder.until(lambda: len(recorder.of_type(DaysDropped)) == DAYS + 1, TIMEOUT_SECONDS)
            report(
                f"dropped {self.attempts:,} attempts in {DAYS} days, and a day of events, in "
                f"{time.monotonic() - started:.1f} s"
            )
            while await self._days_remaining(database):
                await recorder.until(lambda: True)
                await asyncio.sleep(0.1)
            report(f"pruned {self.events:,} events with receipts and deliveries in {time.monotonic() - started:.1f} s")
            report(f"blocked maintenance rounds: {len(recorder.of_type(LoopHeldUp))}")
            for each in loops:
                each.cancel()

    async def _days_remaining(self, database: Database) -> int:
        async with database.connection() as connection:
            return int(await connection.fetchval("select count(*) from old_days where swept_at is null"))


async def run(bench: RetentionBench, load: LoadSpec, env: BenchEnvironment) -> bool:
    """Run the measurements and return whether retention stayed within its limits."""
    await env.subscribe(["http://127.0.0.1:1/none"])
    database = await Database.connect(env.dsn, name="relay retention", size=2, timeout=300.0)
    # Create the data before the first run, so that the server's follow-up work does not skew the comparison.
    await bench.fill(database)
    alone = await measure(load, env)
    bench.posting.clear()
    removing = asyncio.create_task(bench.run_retention(database))
    during = await measure(load, env)
    await removing
    after = await measure(load, env)
    async with database.connection() as connection:
        dead = await connection.fetchval(_DEAD_ROWS)
    await database.close()
    report(latency_header("ingest latency, ms"))
    for title, steady in (("alone", alone), ("during retention", during), ("alone again", after)):
        report(latency_row(title, steady.answered_ms) + f"  {steady.answers}")
    ratio = during.answered_ms["p99"] / max(alone.answered_ms["p99"], after.answered_ms["p99"])
    report(
        f"dead rows in delivery_attempts: {dead}; p99 during retention: {ratio:.2f} x the slower run alone, limit "
        f"{MAX_RATIO} x"
    )
    return ratio <= MAX_RATIO and dead == 0


def main() -> int:
    """Run the benchmark. Return 1 if retention exceeds its limits."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.retention")
    parser.add_argument("--attempts", type=int, default=1_000_000)
    parser.add_argument("--events", type=int, default=50_000)
    parser.add_argument("--rate", type=float, default=200.0)
    parser.add_argument("--seconds", type=float, default=30.0)
    options = parser.parse_args()
    # Stop the dispatchers from removing the expired data, because this process does that.
    os.environ |= {"RELAY_RETAIN_ATTEMPTS_DAYS": "3650", "RELAY_RETAIN_DELIVERED_DAYS": "3650"}
    os.environ["RELAY_RETAIN_DEAD_DAYS"] = "3650"
    bench = RetentionBench(options.attempts, options.events)
    load = LoadSpec(options.rate, options.seconds, 1, 500, 1, 1)
    with bench_environment(bench.on_progress) as env:
        return 0 if asyncio.run(run(bench, load, env)) else 1


if __name__ == "__main__":
    sys.exit(main())
