"""Measure appends while a long read blocks partition maintenance: `python -m benchmarks.blocked_maintenance`.

An append must not queue behind a dispatcher that waits for a table lock. Exits with 1 if appends exceed the limit.
"""

from __future__ import annotations

import asyncio
import sys
import time
from datetime import UTC, datetime, timedelta

import asyncpg

from relay.domain.telemetry.events import LoopHeldUp
from relay.store.db.database import Database
from relay.store.db.migrate import migrate
from tests.support.dispatching import DispatchHarness
from tests.support.partitions import DROP_FUTURE_PARTITIONS, create_partition
from tests.support.postgres import throwaway_server
from tests.support.receiver import Receiver
from tests.support.runtime import fast_runtime

APPENDS, INTERVAL_SECONDS = 200, 0.005
MAX_SECONDS = 0.4
"""The limit for the second slowest append. One that queued behind a lock request would wait for half a second."""


async def measure(house: DispatchHarness, receiver: Receiver) -> list[float]:
    """Return the sorted durations of appends while two dispatchers try to create and drop partitions."""
    for table in ("journal", "delivery_attempts"):
        await create_partition(house.database, table, datetime.now(UTC).date() - timedelta(days=100))
    await house.execute(DROP_FUTURE_PARTITIONS)
    endpoint = await house.endpoint(receiver.url("/ok"))
    runtime, durations = fast_runtime(0.3), []
    reader = await asyncpg.connect(house.dsn)
    try:
        await reader.execute("begin; select (select count(*) from journal), (select count(*) from delivery_attempts)")
        async with house.dispatching(runtime=runtime), house.dispatching(runtime=runtime):
            await house.until(lambda: bool(house.emitted(LoopHeldUp)))
            for _ in range(APPENDS):
                await asyncio.sleep(INTERVAL_SECONDS)
                started = time.monotonic()
                await house.event(endpoint)
                durations.append(time.monotonic() - started)
    finally:
        await reader.close()
    return sorted(durations)


async def run(dsn: str) -> list[float]:
    """Migrate the database and measure on it."""
    database = await Database.connect(dsn, name="benchmark", size=4)
    try:
        await migrate(database)
        with Receiver() as receiver:
            return await measure(DispatchHarness(dsn, database), receiver)
    finally:
        await database.close()


def main() -> int:
    """Print the measurement and compare it with the limit."""
    with throwaway_server() as server:
        durations = asyncio.run(run(server.dsn))
    median, second_slowest = durations[len(durations) // 2], durations[-2]
    print(f"median {median * 1000:.1f} ms, second slowest {second_slowest * 1000:.1f} ms (limit {MAX_SECONDS:g} s)")
    return int(second_slowest > MAX_SECONDS)


if __name__ == "__main__":
    sys.exit(main())
