"""Measure the database cost of each stage of an event: `make bench-scale`, or `python -m benchmarks.flow`.

It counts WAL, transactions, connections and CPU time for batched appends, a drain and a steady load, and measures the
cost of a wakeup by the number of listeners.
"""

from __future__ import annotations

import asyncio
import contextlib
import sys
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass

import asyncpg

from relay.store.queue.wakeups import CHANNEL
from relay.tools.loadtest.backlog import BacklogShape
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment, sink_url
from relay.tools.loadtest.processes import child_process
from relay.tools.loadtest.scenarios.steady import LoadSpec, measure

EVENTS, ENDPOINTS, PAYLOAD_BYTES = 20_000, 20, 300
RATE, STEADY_SECONDS = 200.0, 10.0
DISPATCHERS = (1, 8)
"""Dispatcher worker counts. Their startup cost is included."""
LISTENERS = (1, 50)
NOTIFICATIONS = 500
_NOW = """
select pg_current_wal_lsn() - '0/0'::pg_lsn as log, d.xact_commit as transactions
from pg_stat_database d where d.datname = current_database()
"""
_VERSIONS = """
select relname, n_tup_upd as updated, n_tup_hot_upd as hot from pg_stat_user_tables
where relname in ('deliveries', 'receipts', 'endpoint_state') order by relname
"""
_CONNECTIONS = """
select count(*) from pg_stat_activity
where datname = current_database() and application_name like $1 and backend_type = 'client backend'
"""


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(slots=True)
class DatabaseUsage:
    """The WAL bytes, transactions and CPU seconds used inside a block."""

    log: int = 0
    transactions: int = 0
    seconds: float = 0.0

    def row(self, title: str, number: int) -> str:
        """Format a table row with the usage per item."""
        return (
            f"| {title} | {self.log / number:,.0f} | {self.transactions / number:.3f} |"
            f" {1e6 * self.seconds / number:.0f} |"
        )


@contextlib.asynccontextmanager
async def counting(env: BenchEnvironment, connection: asyncpg.Connection) -> AsyncIterator[DatabaseUsage]:
    """Measure the database's usage inside the block."""
    usage = DatabaseUsage()
    # Other backends publish their statistics within a second.
    await asyncio.sleep(1.5)
    before, cpu_seconds = await connection.fetchrow(_NOW), env.postgres_seconds()
    yield usage
    await asyncio.sleep(1.5)
    after = await connection.fetchrow(_NOW)
    assert before is not None, "each database has a row"
    assert after is not None, "each database has a row"
    usage.log, usage.transactions = (int(after[each] - before[each]) for each in ("log", "transactions"))
    usage.seconds = env.postgres_seconds() - cpu_seconds


async def wait_for_drain(env: BenchEnvironment, connection: asyncpg.Connection) -> int:
    """Wait until the backlog is empty, and return the dispatcher's peak connection count."""
    peak, deadline = 0, time.monotonic() + 120.0
    while await env.count_pending():
        peak = max(peak, await connection.fetchval(_CONNECTIONS, "relay dispatcher%"))
        if time.monotonic() > deadline:
            raise RuntimeError("the backlog was not drained within two minutes")
        await asyncio.sleep(0.2)
    return peak


async def flow(env: BenchEnvironment) -> list[str]:
    """Return the table rows for batched appends, a drain and steady loads."""
    connection = await asyncpg.connect(env.dsn)
    try:
        await env.migrate()
        rows = []
        with child_process("relay.tools.loadtest.sink") as sink:
            async with counting(env, connection) as appended:
                await env.fill(sink_url(sink), BacklogShape(EVENTS, ENDPOINTS, PAYLOAD_BYTES))
            rows.append(appended.row("an event appended in batches of 500", EVENTS))
            async with counting(env, connection) as sent:
                with env.dispatcher(1):
                    connections = await wait_for_drain(env, connection)
            rows.append(sent.row("a backlog delivery: claim, send, record", EVENTS))
        report(f"peak connections per dispatcher: {connections}")
        for table in await connection.fetch(_VERSIONS):
            each, hot = table["updated"] / EVENTS, table["hot"] / max(table["updated"], 1)
            report(f"{table['relname']}: {each:.2f} updates per delivery, {hot:.0%} of them HOT")
        for dispatchers in DISPATCHERS:
            async with counting(env, connection) as steady:
                await measure(LoadSpec(RATE, STEADY_SECONDS, 1, PAYLOAD_BYTES, 1, dispatchers), env)
            title = f"an event at {RATE:.0f}/s from ingest to ack, dispatchers: {dispatchers}"
            rows.append(steady.row(title, int(RATE * STEADY_SECONDS)))
        return rows
    finally:
        await connection.close()


async def wakeups(env: BenchEnvironment) -> list[str]:
    """Return the table rows for the cost of a wakeup by the number of listeners."""
    rows = []
    for listeners in LISTENERS:
        connections = [await asyncpg.connect(env.dsn) for _ in range(listeners)]
        notifier = await asyncpg.connect(env.dsn)
        try:
            for each in connections:
                await each.add_listener(CHANNEL, lambda *_: None)
            before = env.postgres_seconds()
            for _ in range(NOTIFICATIONS):
                await notifier.execute("select pg_notify($1, '')", CHANNEL)
                await asyncio.sleep(0.002)
            cpu_seconds = env.postgres_seconds() - before
        finally:
            for each in (*connections, notifier):
                await each.close()
        rows.append(f"| a wakeup, listeners: {listeners} | | 1 | {1e6 * cpu_seconds / NOTIFICATIONS:.0f} |")
    return rows


async def count() -> list[str]:
    """Run all measurements and return the table rows."""
    with bench_environment(report) as env:
        return [*await flow(env), *await wakeups(env)]


def main() -> int:
    """Run the benchmark and print the table."""
    rows = asyncio.run(count())
    report("| | WAL bytes | transactions | database CPU, µs |\n|---|---|---|---|")
    report("\n".join(rows))
    return 0


if __name__ == "__main__":
    sys.exit(main())
