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
from benchmarks.flat_cases import CASES, PLAIN, TIMEOUT_SECONDS, FlatCase, add_backlog, prepare
from relay.store.db.database import Database
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment, sink_url
from relay.tools.loadtest.measurement.cpu import POSTGRES
from relay.tools.loadtest.processes import ChildProcess, child_process
from relay.tools.loadtest.scenarios.bench import measure_client_baseline
from tests.docs.tree import ROOT
from tests.support.certificates import issue

WORKERS = 2
DRAIN_TIMEOUT_SECONDS = 300.0
HORIZON = "horizon"
MAX_PER_SECOND = 14_000
"""An upper bound on the delivery rate, used to size a backlog that lasts for the whole measurement."""
MARGIN = 0.15
"""Extra rows per round, as a fraction, so that neither the start nor the end of a drain is measured."""
TRUSTING = ROOT / "tests" / "support" / "trusting"
NOTE = (
    "ratio: CPU time relative to the plain case; for a case with its own client baseline, the plain case's "
    "fraction of its baseline divided by this case's"
)


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(frozen=True, slots=True)
class DrainResult:
    """A drain's deliveries per second, with the CPU microseconds and WAL bytes per delivery."""

    rate: float
    dispatcher_us: float
    postgres_us: float
    wal_bytes: float
    floor: float | None = None

    @property
    def cpu_us(self) -> float:
        """Return the combined CPU time of the dispatcher and PostgreSQL."""
        return self.dispatcher_us + self.postgres_us


@dataclass(frozen=True, slots=True)
class Round:
    """One drain of the plain case and one of the case under test."""

    plain: DrainResult
    case: DrainResult

    def ratio(self, case: FlatCase) -> float:
        """Return the CPU cost per delivery relative to the plain case.

        If the case has its own client baseline, compare the fractions of the baselines that were reached instead.
        """
        if case.own_baseline and self.case.floor and self.plain.floor:
            return (self.plain.rate / self.plain.floor) / (self.case.rate / self.case.floor)
        return self.case.cpu_us / self.plain.cpu_us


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
    max_ratio: float

    @property
    def met(self) -> bool:
        """Return whether the ratio is within the limit."""
        return self.ratio <= self.max_ratio

    def text(self) -> str:
        """Format the row."""
        costs = (self.dispatcher_us, self.postgres_us, self.wal_bytes, self.us_per_kib)
        numbers = "".join(f"{'-' if each is None else format(each, ',.1f'):>12}" for each in costs)
        verdict = f"{self.rate_ratio:10.2f}{self.ratio:10.2f}{self.max_ratio:10.2f}  {'met' if self.met else 'missed'}"
        return f"{self.name:{WIDTH}}{self.rate:12,.0f}{numbers}{verdict}"


WIDTH = 48
HEADER = (
    f"{'':{WIDTH}}{'per second':>12}{'dispatcher':>12}{'PostgreSQL':>12}{'WAL bytes':>12}{'per KiB':>12}"
    + "".join(f"{each:>10}" for each in ("vs. plain", "ratio", "limit"))
)


def rows(case: FlatCase, rounds: list[Round]) -> list[Row]:
    """Return the table rows of a case and of the plain drains that it is compared with."""

    def row(
        name: str, source: FlatCase, drained: list[DrainResult], rate_ratio: float, ratio: float, max_ratio: float
    ) -> Row:
        return Row(
            name,
            statistics.median(each.rate for each in drained),
            statistics.median(each.dispatcher_us for each in drained),
            statistics.median(each.postgres_us for each in drained),
            statistics.median(each.wal_bytes for each in drained),
            statistics.median(each.cpu_us for each in drained) / (source.payload_bytes / 1024),
            *(rate_ratio, ratio, max_ratio),
        )

    rate = statistics.median(each.case.rate / each.plain.rate for each in rounds)
    ratio = statistics.median(each.ratio(case) for each in rounds)
    return [
        row(f"plain, for {case.name}", PLAIN, [each.plain for each in rounds], 1.0, 1.0, 1.0),
        row(f"{case.name}: {case.title}", case, [each.case for each in rounds], rate, ratio, case.max_ratio),
    ]


@dataclass(frozen=True, slots=True)
class CaseEnvironment:
    """A case's environment and sink, with the sink's CA certificate if it uses TLS."""

    case: FlatCase
    env: BenchEnvironment
    database: Database
    sink: ChildProcess
    url: str
    ca_file: Path | None

    async def prepare(self) -> None:
        """Create the case's data, deliver once to each endpoint, and run a checkpoint to flush the setup's writes."""
        started = time.monotonic()
        await prepare(self.case, self.env, self.database, self.url)
        with self.env.dispatcher(WORKERS) as dispatcher:
            await self._wait_for_requests(self.case.endpoints, dispatcher)
        connection = await asyncpg.connect(self.env.superuser_dsn)
        await connection.execute("checkpoint", timeout=TIMEOUT_SECONDS)
        await connection.close()
        report(f"{self.case.name} is ready after {time.monotonic() - started:.0f} s")

    async def drain(self, *, floor: bool) -> DrainResult:
        """Drain the case's rows. With `floor`, first measure the HTTP client alone with as many requests."""
        bare = None
        if floor:
            bare = await measure_client_baseline(
                *(self.env, self.sink, self.url, self.case.rows, self.case.payload_bytes, WORKERS, self.ca_file)
            )
        await add_backlog(self.case, self.database, int(self.case.rows * (1 + MARGIN)))
        first = self.sink.request_counts()["requests"]
        with self.env.dispatcher(WORKERS) as dispatcher:
            start_count = await self._wait_for_requests(first + int(self.case.rows * MARGIN), dispatcher)
            before = await self.env.usage(dispatcher=dispatcher)
            end_count = await self._wait_for_requests(first + self.case.rows, dispatcher)
            usage = (await self.env.usage(dispatcher=dispatcher)).since(before)
        cost = usage.per_item(end_count - start_count)
        return DrainResult(
            rate=(end_count - start_count) / usage.seconds,
            dispatcher_us=cost.us["dispatcher"],
            postgres_us=cost.us[POSTGRES],
            wal_bytes=cost.wal_bytes,
            floor=None if bare is None else bare.rate,
        )

    async def _wait_for_requests(self, number: int, dispatcher: ChildProcess) -> int:
        """Wait until the sink has received at least `number` requests, and return its count."""
        deadline = time.monotonic() + DRAIN_TIMEOUT_SECONDS
        while (arrived := int(self.sink.request_counts()["requests"])) < number:
            if dispatcher.process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{self.case.name}: deliveries stopped after {arrived:,} of {number:,}")
            await asyncio.sleep(0.05)
        return arrived


@contextlib.asynccontextmanager
async def case_environment(case: FlatCase) -> AsyncIterator[CaseEnvironment]:
    """Start a temporary environment for the case."""
    with bench_environment(lambda _: None) as env, contextlib.ExitStack() as stack:
        ca_file = None
        if case.tls:
            issued = issue(env.directory, "127.0.0.1")
            ca_file = issued.ca_file
            stack.enter_context(trusting(ca_file))
            sink = stack.enter_context(child_process("benchmarks.tls_sink", str(issued.certificate), str(issued.key)))
            url = sink_url(sink).replace("http:", "https:")
        else:
            sink = stack.enter_context(child_process("relay.tools.loadtest.sink"))
            url = sink_url(sink)
        database = await Database.connect(env.dsn, name="relay-flat", size=2, timeout=TIMEOUT_SECONDS)
        try:
            yield CaseEnvironment(case, env, database, sink, url, ca_file)
        finally:
            await database.close()


def trusting(ca_file: Path) -> AbstractContextManager[object]:
    """Make Relay processes started in the block trust this certificate authority as if it were the system's."""
    return patch.dict(os.environ, {"TRUSTED_AUTHORITY": str(ca_file), "PYTHONPATH": str(TRUSTING)})


async def measure(case: FlatCase, plain: FlatCase, number: int) -> list[Row]:
    """Measure a case for `number` rounds and return its table rows."""
    async with case_environment(plain) as plain_env, case_environment(case) as case_env:
        await plain_env.prepare()
        await case_env.prepare()
        rounds = []
        for _ in range(number):
            plain_turn = await plain_env.drain(floor=case.own_baseline)
            case_turn = await case_env.drain(floor=case.own_baseline)
            rounds.append(Round(plain_turn, case_turn))
            report(f"{case.name}: plain {plain_turn}, case {case_turn}")
    return rows(case, rounds)


async def measure_horizon(share: float) -> list[Row]:
    """Run the old-snapshot benchmark and return its table row."""
    usual, pinned = 30.0 * share, 130.0 * share
    # Each of the three phases can overrun by one sample.
    seconds = horizon.WARM_UP_SECONDS + 2 * usual + pinned + 3 * horizon.SAMPLE_SECONDS
    plan = horizon.HorizonPlan(min(horizon.EVENTS, int(MAX_PER_SECOND * seconds)), 10, usual, pinned)
    with bench_environment(lambda _: None) as env:
        result = await horizon.measure(plan, env)
    title = f"{HORIZON}: a snapshot held for {plan.pinned_seconds:.0f} s"
    return [
        Row(
            title,
            result.pinned,
            None,
            None,
            None,
            None,
            result.share,
            1 / result.share,
            1 / horizon.MIN_THROUGHPUT_SHARE,
        )
    ]


def main() -> int:
    """Run the benchmark. Return 1 if a case exceeds its limit."""
    names = [*(case.name for case in CASES), HORIZON]
    parser = argparse.ArgumentParser(prog="python -m benchmarks.flat")
    parser.add_argument("--only", choices=names, action="append", help="case to run; repeatable")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--share", type=float, default=1.0, help="fraction of the rows to use, for a quick trial run")
    options = parser.parse_args()
    table: list[Row] = []
    try:
        for case in CASES:
            if case.name in (options.only or names):
                scaled, plain = case.scaled(options.share), PLAIN.scaled(options.share)
                table += asyncio.run(measure(scaled, plain, options.rounds))
        if HORIZON in (options.only or names):
            table += asyncio.run(measure_horizon(options.share))
    except RuntimeError as error:
        report(f"the measurement failed: {error}")
        return 1
    report("\n".join([HEADER, *(row.text() for row in table), NOTE]))
    return 0 if all(row.met for row in table) else 1


if __name__ == "__main__":
    sys.exit(main())
