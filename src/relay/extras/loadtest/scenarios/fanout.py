"""`relay admin loadtest fan-out`: measure the cost per delivery when one event goes to many endpoints.

The benchmark compares two backlogs with the same number of deliveries. In the first, each event goes to one endpoint.
In the second, each event goes to all endpoints. Worker processes mark the deliveries as delivered without sending them,
so only the queue is measured.
"""

import asyncio
import contextlib
import json
import statistics
from dataclasses import asdict, dataclass

from relay.extras.loadtest.backlog import BacklogShape
from relay.extras.loadtest.installation import UNUSED_URL, BenchEnvironment, ProgressCallback, bench_environment
from relay.extras.loadtest.processes import child_process

TARGET_RATIO = 1.5
"""The highest acceptable cost of a fanned-out delivery, as a multiple of the cost with a single endpoint."""


@dataclass(frozen=True, slots=True)
class FanOutPlan:
    """The parameters of a fan-out test. `events` is the number of events that each endpoint receives."""

    endpoints: int
    events: int
    workers: int
    rounds: int
    payload_bytes: int = 500


@dataclass(frozen=True, slots=True)
class AckCost:
    """The cost of one delivery in microseconds: wall-clock time, and CPU time in the workers and PostgreSQL."""

    clock_us: float
    worker_us: float
    postgres_us: float

    @property
    def cpu_us(self) -> float:
        return self.worker_us + self.postgres_us


@dataclass(frozen=True, slots=True)
class FanOutRound:
    """The cost per delivery when each event goes to one endpoint (`own`) or to all endpoints (`shared`)."""

    own: AckCost
    shared: AckCost


@dataclass(frozen=True, slots=True)
class FanOutReport:
    """The results of a fan-out test."""

    plan: FanOutPlan
    rounds: tuple[FanOutRound, ...]

    def ratios(self) -> dict[str, float]:
        """Return the cost with fan-out divided by the cost without it, for wall-clock time and for CPU time.

        Each ratio is the median over all rounds.
        """
        clock = [pair.shared.clock_us / pair.own.clock_us for pair in self.rounds]
        cpu = [pair.shared.cpu_us / pair.own.cpu_us for pair in self.rounds]
        return {"clock": round(statistics.median(clock), 2), "processor": round(statistics.median(cpu), 2)}

    @property
    def met(self) -> bool:
        """Return whether the target was met for both wall-clock and CPU time."""
        return max(self.ratios().values()) <= TARGET_RATIO


def run(plan: FanOutPlan, on_progress: ProgressCallback) -> FanOutReport:
    """Measure the cost per delivery with and without fan-out.

    Raise `RuntimeError` if a process fails, or unless each event's receipt is reported as closed exactly once.
    """
    own = BacklogShape(plan.endpoints * plan.events, plan.endpoints, plan.payload_bytes)
    shared = BacklogShape(plan.events, plan.endpoints, plan.payload_bytes, fan_out=plan.endpoints)
    with bench_environment(on_progress) as env:
        rounds = tuple(
            FanOutRound(_measure_drain(plan, own, env), _measure_drain(plan, shared, env)) for _ in range(plan.rounds)
        )
    return FanOutReport(plan, rounds)


def _measure_drain(plan: FanOutPlan, shape: BacklogShape, env: BenchEnvironment) -> AckCost:
    """Measure the cost of claiming a backlog's deliveries and marking them as delivered."""
    asyncio.run(env.fill(UNUSED_URL, shape))
    env.report(f"marking deliveries as delivered with {plan.workers} processes, {shape.fan_out} deliveries per event")
    with contextlib.ExitStack() as stack:
        environ = {"DATABASE_URL": env.dsn}
        workers = [
            stack.enter_context(child_process("relay.extras.loadtest.scenarios.floors", "queue", environ=environ))
            for _ in range(plan.workers)
        ]
        before = env.postgres_seconds()
        results = [worker.read_json() for worker in workers]
        postgres_seconds = env.postgres_seconds() - before
    done = sum(int(result["done"]) for result in results)
    closed = sum(int(result["closed"]) for result in results)
    if (done, closed) != (shape.deliveries, shape.events):
        raise RuntimeError(
            f"unexpected totals: {done} of {shape.deliveries} deliveries were recorded, and {closed} of "
            f"{shape.events} receipts were closed"
        )
    clock_seconds = max(float(result["seconds"]) for result in results)
    cpu_seconds = sum(float(result["cpu_seconds"]) for result in results)
    return AckCost(*(round(seconds / done * 1e6, 1) for seconds in (clock_seconds, cpu_seconds, postgres_seconds)))


def text(report: FanOutReport) -> str:
    plan, ratios = report.plan, report.ratios()
    lines = [
        (
            f"{plan.events} events to each of {plan.endpoints:,} endpoints, marked as delivered by "
            f"{plan.workers} processes; times in µs per delivery"
        ),
        f"{'':34}{'clock':>10}{'Python':>10}{'PostgreSQL':>12}",
    ]
    for number, measured in enumerate(report.rounds, 1):
        cases = (("no fan-out", measured.own), (f"fan-out to {plan.endpoints:,}", measured.shared))
        lines += [
            f"{f'round {number}: {name}':34}{cost.clock_us:10.1f}{cost.worker_us:10.1f}{cost.postgres_us:12.1f}"
            for name, cost in cases
        ]
    verdict = "met" if report.met else "missed"
    lines.append("verified: each receipt was closed exactly once")
    lines.append(
        f"target: fan-out costs at most {TARGET_RATIO} x as much per delivery; measured {ratios['clock']} x "
        f"wall-clock time, {ratios['processor']} x CPU time, {verdict}"
    )
    return "\n".join(lines)


def as_json(report: FanOutReport) -> str:
    ratios = report.ratios()
    target = {"ratio": max(ratios.values()), "wanted_ratio": TARGET_RATIO, "met": report.met}
    return json.dumps({**asdict(report), "ratios": ratios, "target": target})
