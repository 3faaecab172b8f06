"""Compare the per-row cost of claims in large and small queues: `python -m benchmarks.claim_costs`.

All cases run on one server with durable commits, because only ratios are comparable between machines.
"""

from __future__ import annotations

import asyncio
import statistics
import sys
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass

from relay.store.db.database import CommitMode, Database
from relay.store.db.migrate import migrate
from relay.store.maintenance.health import HealthStore
from relay.store.queue.claims import Claim
from relay.store.queue.deliveries import Queue
from relay.tools.embedded.server import EmbeddedServer
from relay.tools.loadtest.scenarios.floors import claims_of
from tests.store import bulk
from tests.support.database import Server
from tests.support.postgres import throwaway_server

BATCH = 300
CLAIMS = 60
WARM_UP = 5
MAX_RATIO = 1.5
"""Maximum cost per row relative to the small queue."""


@dataclass(frozen=True, slots=True)
class QueueShape:
    """A queue of due rows spread over endpoints. A paused endpoint has the oldest `paused_share` of the rows."""

    title: str
    rows: int
    endpoints: int
    paused_share: float = 0.0


FILL_TIMEOUT_SECONDS = 600.0

SMALL = QueueShape("10,000 rows, 100 endpoints", 10_000, 100)
SHAPES = (
    QueueShape("1,000,000 rows, 10,000 endpoints, half on one paused endpoint", 1_000_000, 10_000, 0.5),
    QueueShape("500,000 rows, one endpoint", 500_000, 1),
)


@asynccontextmanager
async def filled_queue(server: EmbeddedServer, name: str, shape: QueueShape) -> AsyncIterator[tuple[Queue, Database]]:
    """Create a new database that contains a queue of this shape."""
    host = Server(server.superuser_dsn)
    await host.run(f"create database {name}")
    dsn = host.dsn(name)
    database = await Database.connect(dsn, name="costs", size=2, timeout=FILL_TIMEOUT_SECONDS)
    claims = await Database.connect(dsn, name="costs", size=1, commits=CommitMode.LAZY)
    try:
        await migrate(database)
        async with database.connection() as connection:
            endpoints = await bulk.add_endpoints(connection, shape.endpoints)
            await bulk.enqueue(connection, shape.rows, endpoints, last_endpoint_share=shape.paused_share)
            if shape.paused_share:
                await connection.execute("update endpoints set status = 'paused' where id = $1", endpoints[-1])
            await bulk.analyze(connection)
        yield Queue(claims, database), database
    finally:
        await claims.close()
        await database.close()


async def cost(queue: Queue, *, batch: int = BATCH, claims: int = CLAIMS) -> tuple[float, float]:
    """Return the median microseconds per claimed row, and the average rows per claim."""
    turns, costs, rows = claims_of(queue, batch), [], 0
    for index in range(claims + WARM_UP):
        started = time.perf_counter()
        claim = await anext(turns, Claim())
        elapsed = time.perf_counter() - started
        if index >= WARM_UP and claim.deliveries:
            costs.append(1e6 * elapsed / len(claim.deliveries))
            rows += len(claim.deliveries)
    return statistics.median(costs), rows / len(costs)


async def measure(server: EmbeddedServer) -> bool:
    """Print the costs and return whether every ratio is within the limit."""
    passed = True
    smallest = float("inf")
    # Measure the small queue before and after each large one, so that the differences show the noise.
    for index, shape in enumerate((SMALL, SHAPES[0], SMALL, SHAPES[1], SMALL)):
        claims = 25 if shape is SMALL else CLAIMS
        async with filled_queue(server, f"costs_{index}", shape) as (queue, database):
            row, claimed = await cost(queue, claims=claims)
            started = time.perf_counter()
            async with HealthStore(database).reporting() as reporting:
                assert reporting is not None, "no other process holds the reporting lock"
                await reporting.measure()
            measured = 1e3 * (time.perf_counter() - started)
        if shape is SMALL:
            smallest = min(smallest, row)
        ratio = row / smallest
        passed = passed and ratio <= MAX_RATIO
        print(
            (
                f"{row:7.1f} µs/row  {ratio:5.2f} x  {claimed:5.0f} rows/claim  {shape.title}  (queue metrics: "
                f"{measured:.0f} ms)"
            ),
            flush=True,
        )
    return passed


def main() -> int:
    """Run the benchmark. Return 1 if a ratio exceeds the limit."""
    with throwaway_server(settings={}) as server:
        return 0 if asyncio.run(measure(server)) else 1


if __name__ == "__main__":
    sys.exit(main())
