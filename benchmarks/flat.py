"""Check that the cost per delivery stays flat at scale: `make bench-flat`. Use `--only NAME` to run one case.

Each case from `flat_cases` and the plain case get their own server and are drained alternately. Each ratio compares two
consecutive drains, and the median over all rounds is reported.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import os
import statistics
import sys
import time
from collections.abc import AsyncIterator
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import patch

import asyncpg

from benchmarks import horizon
from benchmarks.flat_cases import CASES, PLAIN, WITHIN_SECONDS, Case, owe, prepare
from relay.store.db.database import Database
from relay.tools.loadtest.installation import Installation, installation, sink_url
from relay.tools.loadtest.measurement.cpu import POSTGRES
from relay.tools.loadtest.processes import Child, child
from relay.tools.loadtest.scenarios.bench import bare_client
from tests.docs.tree import ROOT
from tests.support.certificates import issue

WORKERS = 2
LIMIT_SECONDS = 300.0
HORIZON = "horizon"
MOST_PER_SECOND = 14_000
"""An upper bound on the delivery rate, used to size a backlog that lasts for the whole measurement."""
REST = 0.15
"""Extra rows per round, as a fraction, so that neither the start nor the end of a drain is measured."""
TRUSTING = ROOT / "tests" / "support" / "trusting"
NOTE = (
    "ratio: CPU time relative to the plain case; for a case with its own client baseline, the plain case's "
    "fraction of its baseline divided by this case's"
)


def say(line: str) -> None:
    print(line, flush=True)


@dataclass(frozen=True, slots=True)
class Drained:
    """A drain's deliveries per second, with the CPU microseconds and WAL bytes per delivery."""

    rate: float
    dispatcher_us: float
    postgres_us: float
    wal_bytes: float
    floor: float | None = None

    @property
    def processor_us(self) -> float:
        """Return the combined CPU time of the dispatcher and PostgreSQL."""
        return self.dispatcher_us + self.postgres_us


@dataclass(frozen=True, slots=True)
class Round:
    """One drain of the plain case and one of the case under test."""

    plain: Drained
    case: Drained

    def ratio(self, case: Case) -> float:
        """Return the CPU cost per delivery relative to the plain case.

        If the case has its own client baseline, compare the fractions of the baselines that were reached instead.
        """
        if case.own_floor and self.case.floor and self.plain.floor:
            return (self.plain.rate / self.plain.floor) / (self.case.rate / self.case.floor)
        return self.case.processor_us / self.plain.processor_us


@dataclass(frozen=True, slots=True)
class Row:
    """A row of the results table."""

    name: str
    rate: float
    dispatcher_us: float | None
    postgres_us: float | None
    wal_bytes: float | None
    us_per_kib: float | None
    rate_ratio: float
    ratio: float
    wanted: float

    @property
    def met(self) -> bool:
        """Return whether the ratio is within the limit."""
        return self.ratio <= self.wanted

    def text(self) -> str:
        """Format the row."""
        costs = (self.dispatcher_us, self.postgres_us, self.wal_bytes, self.us_per_kib)
        numbers = "".join(f"{'-' if each is None else format(each, ',.1f'):>12}" for each in costs)
        judged = f"{self.rate_ratio:10.2f}{self.ratio:10.2f}{self.wanted:10.2f}  {'met' if self.met else 'missed'}"
        return f"{self.name:{WIDTH}}{self.rate:12,.0f}{numbers}{judged}"


WIDTH = 48
HEAD = f"{'':{WIDTH}}{'per second':>12}{'dispatcher':>12}{'PostgreSQL':>12}{'WAL bytes':>12}{'per KiB':>12}" + "".join(
    f"{each:>10}" for each in ("vs. plain", "ratio", "limit")
)


def rows(case: Case, rounds: list[Round]) -> list[Row]:
    """Return the table rows of a case and of the plain drains that it is compared with."""

    def row(name: str, of: Case, drained: list[Drained], rate_ratio: float, ratio: float, wanted: float) -> Row:
        return Row(
            name,
            statistics.median(each.rate for each in drained),
            statistics.median(each.dispatcher_us for each in drained),
            statistics.median(each.postgres_us for each in drained),
            statistics.median(each.wal_bytes for each in drained),
            statistics.median(each.processor_us for each in drained) / (of.payload_bytes / 1024),
            *(rate_ratio, ratio, wanted),
        )

    rate = statistics.median(each.case.rate / each.plain.rate for each in rounds)
    ratio = statistics.median(each.ratio(case) for each in rounds)
    return [
        row(f"plain, for {case.name}", PLAIN, [each.plain for each in rounds], 1.0, 1.0, 1.0),
        row(f"{case.name}: {case.title}", case, [each.case for each in rounds], rate, ratio, case.wanted),
    ]


@dataclass(frozen=True, slots=True)
class Side:
    """A case's environment and sink, with the sink's CA certificate if it uses TLS."""

    case: Case
    ground: Installation
    database: Database
    sink: Child
    url: str
    authority: Path | None

    async def prepare(self) -> None:
        """Create the case's data, deliver once to each endpoint, and run a checkpoint to flush the setup's writes."""
        began = time.monotonic()
        await prepare(self.case, self.ground, self.database, self.url)
        with self.ground.dispatcher(WORKERS) as dispatcher:
            await self._arrived(self.case.endpoints, dispatcher)
        connection = await asyncpg.connect(self.ground.superuser_dsn)
        await connection.execute("checkpoint", timeout=WITHIN_SECONDS)
        await connection.close()
        say(f"{self.case.name} is ready after {time.monotonic() - began:.0f} s")

    async def turn(self, *, floor: bool) -> Drained:
        """Drain the case's rows. With `floor`, first measure the HTTP client alone with as many requests."""
        bare = None
        if floor:
            bare = await bare_client(
                *(self.ground, self.sink, self.url, self.case.rows, self.case.payload_bytes, WORKERS, self.authority)
            )
        await owe(self.case, self.database, int(self.case.rows * (1 + REST)))
        first = self.sink.ask()["requests"]
        with self.ground.dispatcher(WORKERS) as dispatcher:
            had = await self._arrived(first + int(self.case.rows * REST), dispatcher)
            before = await self.ground.spent(dispatcher=dispatcher)
            has = await self._arrived(first + self.case.rows, dispatcher)
            spent = (await self.ground.spent(dispatcher=dispatcher)).since(before)
        cost = spent.each(has - had)
        return Drained(
            rate=(has - had) / spent.seconds,
            dispatcher_us=cost.us["dispatcher"],
            postgres_us=cost.us[POSTGRES],
            wal_bytes=cost.wal_bytes,
            floor=None if bare is None else bare.rate,
        )

    async def _arrived(self, number: int, dispatcher: Child) -> int:
        """Wait until the sink has received at least `number` requests, and return its count."""
        ends = time.monotonic() + LIMIT_SECONDS
        while (arrived := int(self.sink.ask()["requests"])) < number:
            if dispatcher.process.poll() is not None or time.monotonic() > ends:
                raise RuntimeError(f"{self.case.name}: deliveries stopped after {arrived:,} of {number:,}")
            await asyncio.sleep(0.05)
        return arrived


@contextlib.asynccontextmanager
async def side(case: Case) -> AsyncIterator[Side]:
    """Start a temporary environment for the case."""
    with installation(lambda _: None) as ground, contextlib.ExitStack() as stack:
        authority = None
        if case.tls:
            issued = issue(ground.folder, "127.0.0.1")
            authority = issued.authority
            stack.enter_context(trusting(authority))
            sink = stack.enter_context(child("benchmarks.tls_sink", str(issued.certificate), str(issued.key)))
            url = sink_url(sink).replace("http:", "https:")
        else:
            sink = stack.enter_context(child("relay.tools.loadtest.sink"))
            url = sink_url(sink)
        database = await Database.connect(ground.dsn, name="relay-flat", size=2, within=WITHIN_SECONDS)
        try:
            yield Side(case, ground, database, sink, url, authority)
        finally:
            await database.close()


def trusting(authority: Path) -> AbstractContextManager[object]:
    """Make Relay processes started in the block trust this certificate authority as if it were the system's."""
    return patch.dict(os.environ, {"TRUSTED_AUTHORITY": str(authority), "PYTHONPATH": str(TRUSTING)})


async def measure(case: Case, plain: Case, number: int) -> list[Row]:
    """Measure a case for `number` rounds and return its table rows."""
    async with side(plain) as beside, side(case) as special:
        await beside.prepare()
        await special.prepare()
        rounds = []
        for _ in range(number):
            plain_turn = await beside.turn(floor=case.own_floor)
            case_turn = await special.turn(floor=case.own_floor)
            rounds.append(Round(plain_turn, case_turn))
            say(f"{case.name}: plain {plain_turn}, case {case_turn}")
    return rows(case, rounds)


async def measure_horizon(share: float) -> list[Row]:
    """Run the old-snapshot benchmark and return its table row."""
    usual, pinned = 30.0 * share, 130.0 * share
    # Each of the three phases can overrun by one sample.
    seconds = horizon.WARM_UP_SECONDS + 2 * usual + pinned + 3 * horizon.SAMPLE_SECONDS
    plan = horizon.Plan(min(horizon.EVENTS, int(MOST_PER_SECOND * seconds)), 10, usual, pinned)
    with installation(lambda _: None) as ground:
        left = await horizon.measure(plan, ground)
    title = f"{HORIZON}: a snapshot held for {plan.pinned_seconds:.0f} s"
    return [Row(title, left.pinned, None, None, None, None, left.share, 1 / left.share, 1 / horizon.WANTED)]


def main() -> int:
    """Run the benchmark. Return 1 if a case exceeds its limit."""
    names = [*(case.name for case in CASES), HORIZON]
    parser = argparse.ArgumentParser(prog="python -m benchmarks.flat")
    parser.add_argument("--only", choices=names, action="append", help="case to run; repeatable")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--share", type=float, default=1.0, help="fraction of the rows to use, for a quick trial run")
    asked = parser.parse_args()
    table: list[Row] = []
    try:
        for case in CASES:
            if case.name in (asked.only or names):
                made, plain = case.smaller(asked.share), PLAIN.smaller(asked.share)
                table += asyncio.run(measure(made, plain, asked.rounds))
        if HORIZON in (asked.only or names):
            table += asyncio.run(measure_horizon(asked.share))
    except RuntimeError as fault:
        say(f"the measurement failed: {fault}")
        return 1
    say("\n".join([HEAD, *(row.text() for row in table), NOTE]))
    return 0 if all(row.met for row in table) else 1


if __name__ == "__main__":
    sys.exit(main())
