"""Measure what ordering costs: `make bench-ordering`.

Two installations drain backlogs in alternation. One drains unordered and ordered backlogs. The other drains unordered
backlogs while a million deliveries to another endpoint are parked.
"""

from __future__ import annotations

import argparse
import asyncio
import statistics
import sys
import time
from uuid import UUID

import asyncpg

from relay.tools.loadtest.backlog import TENANT, BacklogShape
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment, sink_url
from relay.tools.loadtest.measurement.cpu import tree_seconds
from relay.tools.loadtest.processes import ChildProcess, child_process

UNORDERED, BESIDE_PARKED, ORDERED = "unordered", "unordered beside parked rows", "ordered"
MIN_SHARES = {BESIDE_PARKED: 0.9, ORDERED: 0.6}
"""The fraction of the unordered rate that each case must reach. The first leaves room only for noise."""

KEYS = 1_000
PAYLOAD_BYTES = 300
WARM_UP_SHARE = 0.15
DRAIN_TIMEOUT_SECONDS = 120.0

_PARK = """
    with ordered as (update endpoints set ordering = 'key' where id = $1)
    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, order_key, order_no)
    select r.id, r.id, $1, $2, current_date, parked_at(), n % $4, n
    from generate_series(1, $3::integer) n, lateral (select lpad(to_hex(n), 32, '0')::uuid as id) r
"""


def report(line: str) -> None:
    print(line, flush=True)


async def park(env: BenchEnvironment, endpoint: UUID, rows: int) -> None:
    """Park deliveries to an endpoint. No key is marked, so they are never released and need no events."""
    report(f"parking {rows:,} deliveries")
    connection = await asyncpg.connect(env.dsn)
    try:
        await connection.execute(_PARK, endpoint, TENANT, rows, KEYS)
        await connection.execute("vacuum analyze deliveries")
    finally:
        await connection.close()


async def wait_for_requests(sink: ChildProcess, count: int) -> tuple[int, float]:
    """Wait until the sink has had `count` requests. Return the actual count and the time."""
    async with asyncio.timeout(DRAIN_TIMEOUT_SECONDS):
        while (arrived := sink.request_counts()["requests"]) < count:  # noqa: ASYNC110 - the sink is another process
            await asyncio.sleep(0.01)
    return arrived, time.monotonic()


async def drain(env: BenchEnvironment, endpoint: UUID, sink: ChildProcess, shape: BacklogShape) -> tuple[float, float]:
    """Drain a new backlog with one dispatcher. Return the deliveries per second and the CPU seconds of each."""
    await env.enqueue([endpoint], shape)
    first = sink.request_counts()["requests"]
    with env.dispatcher(1) as dispatcher:
        start_count, start = await wait_for_requests(sink, first + int(shape.events * WARM_UP_SHARE))
        cpu_before = tree_seconds(dispatcher.pid) + env.postgres_seconds()
        end_count, end = await wait_for_requests(sink, first + shape.events)
        cpu = tree_seconds(dispatcher.pid) + env.postgres_seconds() - cpu_before
    return (end_count - start_count) / (end - start), cpu / (end_count - start_count)


async def measure(plain: BenchEnvironment, crowded: BenchEnvironment, options: argparse.Namespace) -> bool:
    """Print the rates and return whether every target is met."""
    with child_process("relay.tools.loadtest.sink") as sink:
        url = sink_url(sink)
        unordered, ordered = await plain.subscribe([url, url])
        async with plain.database() as database, database.connection() as connection:
            await connection.execute("update endpoints set ordering = 'key' where id = $1", ordered)
        beside_parked, blocked = await crowded.subscribe([url, url])
        await park(crowded, blocked, options.parked)
        cases = {
            UNORDERED: (plain, unordered, 0),
            BESIDE_PARKED: (crowded, beside_parked, 0),
            ORDERED: (plain, ordered, KEYS),
        }
        rates: dict[str, list[float]] = {name: [] for name in cases}
        for _ in range(options.rounds):
            for name, (env, endpoint, keys) in cases.items():
                shape = BacklogShape(options.events, 1, PAYLOAD_BYTES, ordering_keys=keys)
                rate, cpu = await drain(env, endpoint, sink, shape)
                rates[name].append(rate)
                report(f"{name:>30} {rate:8,.0f} deliveries/s {cpu * 1e6:6,.0f} µs of CPU time each")
    shares = {name: statistics.median(rates[name]) / statistics.median(rates[UNORDERED]) for name in MIN_SHARES}
    for name, share in shares.items():
        report(f"{name}: {share:.0%} of the unordered rate; target: {MIN_SHARES[name]:.0%}")
    return all(share >= MIN_SHARES[name] for name, share in shares.items())


def main() -> int:
    """Run the benchmark. Return 1 if a rate is below its target."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.ordering")
    parser.add_argument("--events", type=int, default=20_000, help="deliveries per backlog")
    parser.add_argument("--parked", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    with bench_environment(report) as plain, bench_environment(report) as crowded:
        return 0 if asyncio.run(measure(plain, crowded, options)) else 1


if __name__ == "__main__":
    sys.exit(main())
