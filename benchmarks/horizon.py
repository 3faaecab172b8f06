"""Measure how much a long-running transaction slows deliveries: `make bench-horizon`.

Dispatchers drain one backlog throughout. In the middle phase, a transaction holds a snapshot open, which prevents
vacuum from removing dead rows. That phase's rate is compared with the rates before and after it.
"""

from __future__ import annotations

import argparse
import asyncio
import sys
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from itertools import pairwise

import asyncpg

from relay.tools.loadtest.backlog import BacklogShape
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment, sink_url
from relay.tools.loadtest.measurement.cpu import tree_seconds
from relay.tools.loadtest.processes import ChildProcess, child_process

EVENTS = 2_500_000
MIN_THROUGHPUT_SHARE = 0.7
"""The fraction of normal throughput that must remain."""
SAMPLE_SECONDS = 10.0
WARM_UP_SECONDS = 10.0


@dataclass(frozen=True, slots=True)
class HorizonPlan:
    """The backlog size, and the durations of the phases without and with the snapshot."""

    events: int
    endpoints: int
    usual_seconds: float
    pinned_seconds: float


@dataclass(frozen=True, slots=True)
class PinnedThroughput:
    """Deliveries per second while the snapshot is held, and their fraction of the normal rate."""

    pinned: float
    share: float


def report(line: str) -> None:
    print(line, flush=True)


@asynccontextmanager
async def snapshot(dsn: str) -> AsyncIterator[None]:
    """Hold a snapshot open for the duration of the block."""
    connection = await asyncpg.connect(dsn)
    try:
        async with connection.transaction(isolation="repeatable_read"):
            await connection.execute("select count(*) from tenants")
            yield
    finally:
        await connection.close()


@dataclass(frozen=True, slots=True)
class RunningDrain:
    """A drain of `events` deliveries in progress."""

    env: BenchEnvironment
    dispatchers: ChildProcess
    sink: ChildProcess
    events: int

    def sample(self) -> tuple[float, int, float]:
        """Return the time, the delivery count, and the CPU seconds of the dispatchers and PostgreSQL so far.

        Raise `RuntimeError` if the backlog is empty.
        """
        arrived = self.sink.request_counts()["requests"]
        if arrived >= self.events:
            raise RuntimeError("The backlog ran out before the measurement ended. Increase --events.")
        return time.monotonic(), arrived, tree_seconds(self.dispatchers.pid) + self.env.postgres_seconds()

    async def rates(self, seconds: float, title: str) -> list[float]:
        """Return the deliveries per second of each sample. Raise `RuntimeError` if the backlog runs out."""
        samples = [self.sample()]
        while samples[-1][0] < samples[0][0] + seconds:
            await asyncio.sleep(SAMPLE_SECONDS)
            samples.append(self.sample())
            (start, start_count, start_cpu), (now, end_count, end_cpu) = samples[-2:]
            if end_count == start_count:
                raise RuntimeError("Deliveries have stopped. See dispatcher.log.")
            cost = (end_cpu - start_cpu) / (end_count - start_count) * 1e6
            report(
                f"{title:>20} {(end_count - start_count) / (now - start):8,.0f} deliveries/s "
                f"{cost:7,.0f} µs of CPU time each"
            )
        return [
            (end_count - start_count) / (now - start)
            for (start, start_count, _), (now, end_count, _) in pairwise(samples)
        ]


async def measure(plan: HorizonPlan, env: BenchEnvironment) -> PinnedThroughput:
    """Print the rates and return the throughput while the snapshot is held."""
    with child_process("relay.tools.loadtest.sink") as sink:
        await env.fill(sink_url(sink), BacklogShape(plan.events, plan.endpoints, 300))
        with env.dispatcher(2) as dispatchers:
            running = RunningDrain(env, dispatchers, sink, plan.events)
            await asyncio.sleep(WARM_UP_SECONDS)
            before = await running.rates(plan.usual_seconds, "before")
            async with snapshot(env.dsn):
                pinned = await running.rates(plan.pinned_seconds, "with an old snapshot")
            after = await running.rates(plan.usual_seconds, "after")
    usual = [mean(before), mean(after)]
    last = pinned[-max(len(pinned) // 3, 1) :]
    report(
        f"before {usual[0]:,.0f}/s, during {mean(pinned):,.0f}/s (last third {mean(last):,.0f}/s), after "
        f"{usual[1]:,.0f}/s"
    )
    result = PinnedThroughput(mean(pinned), mean(pinned) / mean(usual))
    report(
        f"throughput: {result.share:.0%} of normal, {mean(last) / mean(usual):.0%} in the last third; target: "
        f"{MIN_THROUGHPUT_SHARE:.0%}"
    )
    return result


def mean(values: list[float]) -> float:
    return sum(values) / len(values)


def main() -> int:
    """Run the benchmark. Return 1 if throughput falls below the target."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.horizon")
    parser.add_argument("--events", type=int, default=EVENTS)
    parser.add_argument("--endpoints", type=int, default=10)
    parser.add_argument("--usual-seconds", type=float, default=30.0)
    parser.add_argument("--pinned-seconds", type=float, default=130.0)
    options = parser.parse_args()
    plan = HorizonPlan(options.events, options.endpoints, options.usual_seconds, options.pinned_seconds)
    try:
        with bench_environment(report) as env:
            return 0 if asyncio.run(measure(plan, env)).share >= MIN_THROUGHPUT_SHARE else 1
    except RuntimeError as error:
        report(str(error))
        return 1


if __name__ == "__main__":
    sys.exit(main())
