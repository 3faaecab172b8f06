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

from relay.store.db.database import Commits, Database
from relay.store.db.migrate import migrate
from relay.store.maintenance.health import Health
from relay.store.queue.deliveries import FIRST_LANE, Queue
from relay.tools.embedded import EmbeddedServer
from tests.store import bulk
from tests.store.world import new_id
from tests.support.database import Server
from tests.support.postgres import throwaway_server

BATCH = 300
CLAIMS = 60
WARM_UP = 5
ALLOWED = 1.5
"""Maximum cost per row relative to the small queue."""


@dataclass(frozen=True, slots=True)
class Shape:
    """A queue of due rows spread over endpoints. A paused endpoint has the oldest `paused_share` of the rows."""

    title: str
    rows: int
    lanes: int
    closed_share: float = 0.0


FILLING_SECONDS = 600.0

SMALL = Shape("10,000 rows, 100 endpoints", 10_000, 100)
SHAPES = (
    Shape("1,000,000 rows, 10,000 endpoints, half on one paused endpoint", 1_000_000, 10_000, 0.5),
    Shape("500,000 rows, one endpoint", 500_000, 1),
)


@asynccontextmanager
async def filled(server: EmbeddedServer, name: str, shape: Shape) -> AsyncIterator[tuple[Queue, Database]]:
    """Create a new database that contains a queue of this shape."""
    host = Server(server.superuser_dsn)
    await host.run(f"create database {name}")
    dsn = host.dsn(name)
    database = await Database.connect(dsn, name="costs", size=2, within=FILLING_SECONDS)
    claims = await Database.connect(dsn, name="costs", size=1, commits=Commits.LAZY)
    try:
        await migrate(database)
        async with database.connection() as connection:
            lanes = await bulk.add_lanes(connection, shape.lanes)
            await bulk.owe(connection, shape.rows, lanes, last_lanes_share=shape.closed_share)
            if shape.closed_share:
                await connection.execute("update endpoints set status = 'paused' where id = $1", lanes[-1])
            await bulk.analyze(connection)
        yield Queue(claims, database), database
    finally:
        await claims.close()
        await database.close()


async def cost(queue: Queue, *, batch: int = BATCH, claims: int = CLAIMS) -> tuple[float, float]:
    """Return the median microseconds per claimed row, and the average rows per claim."""
    after, costs, rows = FIRST_LANE, [], 0
    for place in range(claims + WARM_UP):
        began = time.perf_counter()
        claim = await queue.claim_due(after=after, batch=batch, token=new_id(), lease_seconds=600)
        spent = time.perf_counter() - began
        after = claim.resume_after
        if place >= WARM_UP and claim.deliveries:
            costs.append(1e6 * spent / len(claim.deliveries))
            rows += len(claim.deliveries)
    return statistics.median(costs), rows / len(costs)


async def measure(server: EmbeddedServer) -> bool:
    """Print the costs and return whether every ratio is within the limit."""
    fine = True
    smallest = float("inf")
    # Measure the small queue before and after each large one, so that the differences show the noise.
    for place, shape in enumerate((SMALL, SHAPES[0], SMALL, SHAPES[1], SMALL)):
        claims = 25 if shape is SMALL else CLAIMS
        async with filled(server, f"costs_{place}", shape) as (queue, database):
            row, claimed = await cost(queue, claims=claims)
            began = time.perf_counter()
            async with Health(database).reporting() as reporting:
                assert reporting is not None, "no other process holds the reporting lock"
                await reporting.measure()
            measured = 1e3 * (time.perf_counter() - began)
        if shape is SMALL:
            smallest = min(smallest, row)
        ratio = row / smallest
        fine = fine and ratio <= ALLOWED
        print(
            (
                f"{row:7.1f} µs/row  {ratio:5.2f} x  {claimed:5.0f} rows/claim  {shape.title}  (queue metrics: "
                f"{measured:.0f} ms)"
            ),
            flush=True,
        )
    return fine


def main() -> int:
    """Run the benchmark. Return 1 if a ratio exceeds the limit."""
    with throwaway_server(settings={}) as server:
        return 0 if asyncio.run(measure(server)) else 1


if __name__ == "__main__":
    sys.exit(main())
