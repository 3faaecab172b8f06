"""Measure Relay with a million endpoints: `make bench-scale`, or `python -m benchmarks.scale`.

See `docs/performance.md` for the method. It measures database blocks, bytes and CPU time, because other work on the
machine has little effect on them.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import resource
import sys
import time
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TypeVar

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.telemetry.events import Process
from relay.observability.metrics import Metrics
from relay.store.auth.snapshot import CredentialReader
from relay.store.db import statements
from relay.store.db.database import CommitMode, Database
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.maintenance.health import LAG_SCAN_SIZE
from relay.store.queue.claims import Claim
from relay.store.queue.deliveries import Queue
from relay.store.queue.scans import FIRST_ENDPOINT, SCAN_SIZE
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment
from relay.tools.loadtest.scenarios.floors import claims_of
from tests.store import bulk

TIMEOUT_SECONDS = 600.0
Result = TypeVar("Result")

PER_TENANT = 100
KEYS = 100_000
REPETITIONS = 5
MIN_CPU_SECONDS = 0.05
"""CPU times below this cannot be distinguished from zero."""
CLAIMS = 20
BATCH = 300

_TENANTS = """
insert into tenants (id, name, partition)
select 'acct_' || n, 'Tenant ' || n, get_byte(sha256(convert_to('acct_' || n, 'UTF8')), 0) % 16
from generate_series(1, $1::integer) n
"""
_ENDPOINTS = """
with secret as (
    insert into secrets (id, ciphertext) values (gen_random_uuid(), '') returning id
), made as (
    insert into endpoints (id, tenant, name, url, event_types, rate_per_second, burst, max_in_flight, secret_id)
    select gen_random_uuid(), 'acct_' || 1 + n / $2::integer, 'consumer-' || n, 'https://hooks.example.com/' || n,
           '{invoice.paid,order.*}', 1e5, 1e5, 32, s.id
    from generate_series(0, $1::integer - 1) n cross join secret s
    returning id
)
insert into endpoint_state (endpoint_id, answered_at) select m.id, now() from made m
"""
_CREDENTIALS = """
with made as (
    insert into tenants (id, name, partition)
    select 'acct_k' || n, 'Tenant ' || n, n % 16 from generate_series(1, $1::integer) n returning id
)
insert into keys (id, tenant, name, scopes, secret_sha256)
select gen_random_uuid(), m.id, 'own', '{admin}', sha256(convert_to(m.id, 'UTF8')) from made m
"""
# These statements run periodically or for a page, and are listed with typical arguments.
PERIODIC_QUERIES: tuple[tuple[str, str, tuple[object, ...]], ...] = (
    ("measure_queue", "queue gauges, every 5 s", (1800.0, 259_200.0, 300.0)),
    ("measure_lateness", "queue lag, every 5 s and per /readyz", (FIRST_ENDPOINT, LAG_SCAN_SIZE)),
    ("dead_letter_removed", "the reaper, every 5 s", (500,)),
    ("scan_queue", "a page of a scan, every poll", (FIRST_ENDPOINT, SCAN_SIZE, True)),
    ("list_endpoints", "a page of 50 endpoints", ("acct_1", uuid.UUID(int=(1 << 128) - 1), 51, None, None)),
    ("detach_endpoint_secrets", "expired secrets, every hour", (200, 3600.0)),
)


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(slots=True)
class Column:
    """The results for one endpoint count, in row order."""

    title: str
    cells: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class ScaleBench:
    """The measurements against one database of endpoints."""

    env: BenchEnvironment
    database: Database
    claims: Database
    column: Column

    def add_cell(self, row: str, cell: str) -> None:
        self.column.cells[row] = cell
        report(f"{self.column.title:>30}  {row}: {cell}")

    async def count(self) -> None:
        """Measure with an empty queue, then with a backlog on a few endpoints, then with a backlog on many."""
        await self.count_snapshot()
        await self.count_queries("empty queue")
        async with self.database.connection() as connection:
            endpoint_ids = [row[0] for row in await connection.fetch("select id from endpoints order by id")]
        await self.add_backlog(BATCH * (1 + CLAIMS), endpoint_ids[:BATCH])
        await self.count_claims(f"backlog on {BATCH} endpoints", CLAIMS)
        await self.count_queries(f"backlog on {BATCH} endpoints")
        if len(endpoint_ids) > 100_000:
            await self.add_backlog(200_000, endpoint_ids[: len(endpoint_ids) // 10])
            await self.count_claims("backlog on 10% of endpoints", CLAIMS)
            await self.count_queries("backlog on 10% of endpoints")
            await self.count_credentials()

    async def add_backlog(self, rows: int, endpoint_ids: list[uuid.UUID]) -> None:
        """Add `rows` pending deliveries."""
        async with self.database.connection() as connection:
            await bulk.enqueue(connection, rows, endpoint_ids)
            await bulk.analyze(connection)

    async def count_snapshot(self) -> None:
        """Measure the cost of a gateway's routing snapshot."""
        endpoints = EndpointStore(self.database, Vault([new_key()]))
        before = _memory()
        cpu_seconds, stall, snapshot = await _measure_stall(endpoints.snapshot)
        rules = sum(1 for _ in snapshot.rules.rules)
        self.add_cell(
            "a gateway loads all routing rules", f"{cpu_seconds:.1f} s of CPU, longest stall {1e3 * stall:.0f} ms"
        )
        self.add_cell("gateway memory", f"{(_memory() - before) / max(rules, 1):,.0f} bytes per endpoint")
        tenant = snapshot.rules.rules[0].tenant
        started = time.process_time()
        for index in range(1, 1001):
            snapshot.rules.route(tenant, f"order.paid.{index}")
        self.add_cell(f"routing an event to {PER_TENANT} endpoints", f"{1e3 * (time.process_time() - started):.0f} µs")
        spent = []
        for _ in range(REPETITIONS):
            await endpoints.create(
                tenant,
                uuid.uuid4(),
                EndpointConfig(name=uuid.uuid4().hex, url="https://hooks.example.com/"),
                secret_id=uuid.uuid4(),
                secret=Secret("whsec_x"),
            )
            known = snapshot
            started = time.process_time()
            snapshot = await endpoints.snapshot(known)
            spent.append(time.process_time() - started)
        self.add_cell("a gateway applies one change", f"{1e3 * min(spent):.1f} ms of CPU")

    async def count_credentials(self) -> None:
        """Measure the credential reload that every gateway performs after a key changes."""
        async with self.database.connection() as connection:
            await connection.execute(_CREDENTIALS, KEYS)
            for table in ("tenants", "keys"):
                await connection.execute(f"vacuum (analyze) {table}")
        reader = CredentialReader(self.database, Vault([new_key()]), monotonic=time.monotonic)
        before, spent = _memory(), self.env.postgres_seconds()
        cpu_seconds, stall, found = await _measure_stall(lambda: reader.read(None))
        spent = self.env.postgres_seconds() - spent
        assert found is not None, "the first read always returns credentials"
        self.add_cell(
            f"a gateway loads {KEYS:,} tenants with one key each",
            (
                f"{spent:.1f} s of database CPU, {cpu_seconds:.1f} s of gateway CPU, "
                f"longest stall {1e3 * stall:.0f} ms, {(_memory() - before) / KEYS:,.0f} bytes each"
            ),
        )

    async def count_queries(self, title: str) -> None:
        """Count the database blocks that each periodic statement reads."""
        for name, label, arguments in PERIODIC_QUERIES:
            started = self.env.postgres_seconds()
            async with self.database.connection() as connection, connection.transaction():
                text = await connection.fetchval(
                    f"explain (analyze, buffers, format json) {statements.text(name)}", *arguments
                )
            top = json.loads(text)[0]
            blocks = top["Plan"]["Shared Hit Blocks"] + top["Plan"]["Shared Read Blocks"]
            spent = self.env.postgres_seconds() - started
            self.add_cell(
                f"{label} ({title})",
                f"{blocks:,} blocks" + (f", {1e3 * spent:.0f} ms" if spent >= MIN_CPU_SECONDS else ""),
            )

    async def count_claims(self, title: str, claims: int) -> None:
        """Measure the database CPU time and row count of consecutive claims, after one that warms up."""
        queue = Queue(self.claims, self.database)
        turns, rows = claims_of(queue, BATCH), 0
        await anext(turns, None)
        started = self.env.postgres_seconds()
        for _ in range(claims):
            claim = await anext(turns, Claim())
            rows += len(claim.deliveries)
        spent = self.env.postgres_seconds() - started
        cell = f"{rows / claims:.0f} rows, {1e3 * spent / claims:.1f} ms of database CPU"
        self.add_cell(f"a claim ({title})", cell + (f", {1e6 * spent / rows:.0f} µs per row" if rows else ""))


async def _measure_stall(work: Callable[[], Awaitable[Result]]) -> tuple[float, float, Result]:
    """Run `work`, and return its CPU seconds, the longest time that it blocked the event loop, and its result."""
    longest, finished = 0.0, asyncio.Event()

    async def watch() -> None:
        nonlocal longest
        while not finished.is_set():
            started = time.process_time()
            await asyncio.sleep(0.002)
            longest = max(longest, time.process_time() - started)

    async with asyncio.TaskGroup() as group:
        group.create_task(watch())
        started = time.process_time()
        result = await work()
        cpu_seconds = time.process_time() - started
        finished.set()
    return cpu_seconds, longest, result


def _memory() -> int:
    """Return this process's resident memory in bytes."""
    return int(Path("/proc/self/statm").read_text(encoding="ascii").split()[1]) * resource.getpagesize()


@asynccontextmanager
async def filled(env: BenchEnvironment, endpoints: int, column: Column) -> AsyncIterator[ScaleBench]:
    """Fill the environment's database with endpoints."""
    await env.migrate()
    database = await Database.connect(env.dsn, name="scale", size=2, timeout=TIMEOUT_SECONDS)
    claims = await Database.connect(env.dsn, name="scale", size=1, commits=CommitMode.LAZY, timeout=TIMEOUT_SECONDS)
    try:
        async with database.connection() as connection:
            await connection.execute(_TENANTS, 1 + endpoints // PER_TENANT)
            await connection.execute(_ENDPOINTS, endpoints, PER_TENANT)
            await connection.execute("vacuum (analyze) tenants")
            await bulk.analyze(connection)
        yield ScaleBench(env, database, claims, column)
    finally:
        await claims.close()
        await database.close()


def exposition_bytes(consumers: int) -> tuple[int, int]:
    """Return the bytes and lines of a dispatcher's metrics after it has seen this many endpoints."""
    metrics = Metrics(Process.DISPATCHER)
    metrics.register_consumers(f"consumer-{n}" for n in range(consumers))
    text = metrics.exposition()[1]
    metrics.close()
    return len(text), text.count(b"\n")


def table(columns: list[Column]) -> str:
    """Format the columns as a Markdown table."""
    rows = dict.fromkeys(row for column in columns for row in column.cells)
    lines = ["| | " + " | ".join(column.title for column in columns) + " |", "|---" * (1 + len(columns)) + "|"]
    lines += [f"| {row} | " + " | ".join(column.cells.get(row, "") for column in columns) + " |" for row in rows]
    return "\n".join(lines)


def main() -> int:
    """Run the benchmark for each endpoint count and print the table."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.scale")
    parser.add_argument("--endpoints", type=int, nargs="+", default=[1_000, 1_000_000])
    options = parser.parse_args()
    columns = []

    async def count(env: BenchEnvironment, number: int) -> None:
        columns.append(Column(f"{number:,} endpoints"))
        async with filled(env, number, columns[-1]) as bench:
            await bench.count()
        size, lines = exposition_bytes(number)
        bench.add_cell("/metrics of a dispatcher", f"{size / 1024:,.0f} KiB in {lines:,} lines")

    for number in options.endpoints:
        with bench_environment(report) as env:
            asyncio.run(count(env, number))
    report(table(columns))
    return 0


if __name__ == "__main__":
    sys.exit(main())
