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
from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.installation import Installation, installation, sink_url
from relay.tools.loadtest.processes import child
from relay.tools.loadtest.scenarios.steady import Load, measure

EVENTS, ENDPOINTS, PAYLOAD_BYTES = 20_000, 20, 300
RATE, STEADY_SECONDS = 200.0, 10.0
DISPATCHERS = (1, 8)
"""Dispatcher worker counts. Their startup cost is included."""
LISTENERS = (1, 50)
NOTICES = 500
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


def say(line: str) -> None:
    print(line, flush=True)


@dataclass(slots=True)
class Counted:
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
async def counting(ground: Installation, looking: asyncpg.Connection) -> AsyncIterator[Counted]:
    """Measure the database's usage inside the block."""
    counted = Counted()
    # Other backends publish their statistics within a second.
    await asyncio.sleep(1.5)
    before, spent = await looking.fetchrow(_NOW), ground.postgres_seconds()
    yield counted
    await asyncio.sleep(1.5)
    after = await looking.fetchrow(_NOW)
    assert before is not None, "each database has a row"
    assert after is not None, "each database has a row"
    counted.log, counted.transactions = (int(after[each] - before[each]) for each in ("log", "transactions"))
    counted.seconds = ground.postgres_seconds() - spent


async def drained(ground: Installation, looking: asyncpg.Connection) -> int:
    """Wait until the backlog is empty, and return the dispatcher's peak connection count."""
    most, ends = 0, time.monotonic() + 120.0
    while await ground.owed():
        most = max(most, await looking.fetchval(_CONNECTIONS, "relay dispatcher%"))
        if time.monotonic() > ends:
            raise RuntimeError("the backlog was not drained within two minutes")
        await asyncio.sleep(0.2)
    return most


async def flow(ground: Installation) -> list[str]:
    """Return the table rows for batched appends, a drain and steady loads."""
    looking = await asyncpg.connect(ground.dsn)
    try:
        await ground.migrate()
        rows = []
        with child("relay.tools.loadtest.sink") as sink:
            async with counting(ground, looking) as appended:
                await ground.fill(sink_url(sink), Shape(EVENTS, ENDPOINTS, PAYLOAD_BYTES))
            rows.append(appended.row("an event appended in batches of 500", EVENTS))
            async with counting(ground, looking) as sent:
                with ground.dispatcher(1):
                    connections = await drained(ground, looking)
            rows.append(sent.row("a backlog delivery: claim, send, record", EVENTS))
        say(f"peak connections per dispatcher: {connections}")
        for table in await looking.fetch(_VERSIONS):
            each, hot = table["updated"] / EVENTS, table["hot"] / max(table["updated"], 1)
            say(f"{table['relname']}: {each:.2f} updates per delivery, {hot:.0%} of them HOT")
        for dispatchers in DISPATCHERS:
            async with counting(ground, looking) as steady:
                await measure(Load(RATE, STEADY_SECONDS, 1, PAYLOAD_BYTES, 1, dispatchers), ground)
            title = f"an event at {RATE:.0f}/s from ingest to ack, dispatchers: {dispatchers}"
            rows.append(steady.row(title, int(RATE * STEADY_SECONDS)))
        return rows
    finally:
        await looking.close()


async def wakeups(ground: Installation) -> list[str]:
    """Return the table rows for the cost of a wakeup by the number of listeners."""
    rows = []
    for listeners in LISTENERS:
        heard = [await asyncpg.connect(ground.dsn) for _ in range(listeners)]
        teller = await asyncpg.connect(ground.dsn)
        try:
            for each in heard:
                await each.add_listener(CHANNEL, lambda *_: None)
            before = ground.postgres_seconds()
            for _ in range(NOTICES):
                await teller.execute("select pg_notify($1, '')", CHANNEL)
                await asyncio.sleep(0.002)
            spent = ground.postgres_seconds() - before
        finally:
            for each in (*heard, teller):
                await each.close()
        rows.append(f"| a wakeup, listeners: {listeners} | | 1 | {1e6 * spent / NOTICES:.0f} |")
    return rows


async def count() -> list[str]:
    """Run all measurements and return the table rows."""
    with installation(say) as ground:
        return [*await flow(ground), *await wakeups(ground)]


def main() -> int:
    """Run the benchmark and print the table."""
    rows = asyncio.run(count())
    say("| | WAL bytes | transactions | database CPU, µs |\n|---|---|---|---|")
    say("\n".join(rows))
    return 0


if __name__ == "__main__":
    sys.exit(main())
