"""`make bench-fan-out`: compare the cost of deliveries that share a receipt with deliveries that have their own.

Both backlogs have the same deliveries per endpoint, and several processes claim and record them without HTTP. The only
difference is how many acks close a receipt. The run fails unless every receipt is reported as closed exactly once.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import statistics
from dataclasses import asdict, dataclass

from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.installation import NOWHERE, Installation, Tell, installation
from relay.tools.loadtest.processes import child

WANTED_RATIO = 1.5
"""Maximum cost of a delivery with a shared receipt, relative to one with its own."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The parameters of a fan-out test. `events` is per endpoint."""

    endpoints: int
    events: int
    workers: int
    rounds: int
    payload_bytes: int = 500


@dataclass(frozen=True, slots=True)
class Cost:
    """The cost of one delivery in microseconds: wall-clock time, and CPU time in the workers and PostgreSQL."""

    clock_us: float
    worker_us: float
    postgres_us: float

    @property
    def processor_us(self) -> float:
        """Return the combined CPU time."""
        return self.worker_us + self.postgres_us


@dataclass(frozen=True, slots=True)
class Round:
    """The same deliveries measured with one receipt each, and with one receipt for all endpoints."""

    own: Cost
    shared: Cost


@dataclass(frozen=True, slots=True)
class Report:
    """The results of one run."""

    plan: Plan
    rounds: tuple[Round, ...]

    def ratios(self) -> dict[str, float]:
        """Return the median cost of a shared receipt relative to separate ones."""
        clock = [each.shared.clock_us / each.own.clock_us for each in self.rounds]
        processor = [each.shared.processor_us / each.own.processor_us for each in self.rounds]
        return {"clock": round(statistics.median(clock), 2), "processor": round(statistics.median(processor), 2)}

    @property
    def met(self) -> bool:
        """Return whether the target was met for both wall-clock and CPU time."""
        return max(self.ratios().values()) <= WANTED_RATIO


def run(plan: Plan, tell: Tell) -> Report:
    """Measure both cases. Raise `RuntimeError` if a receipt does not close exactly once or a process fails."""
    own = Shape(plan.endpoints * plan.events, plan.endpoints, plan.payload_bytes)
    shared = Shape(plan.events, plan.endpoints, plan.payload_bytes, fan_out=plan.endpoints)
    with installation(tell) as ground:
        rounds = tuple(Round(_drained(plan, own, ground), _drained(plan, shared, ground)) for _ in range(plan.rounds))
    return Report(plan, rounds)


def _drained(plan: Plan, shape: Shape, ground: Installation) -> Cost:
    """Measure the cost of claiming and recording a backlog."""
    asyncio.run(ground.fill(NOWHERE, shape))
    ground.tell(f"recording with {plan.workers} processes, {shape.fan_out} deliveries per receipt")
    with contextlib.ExitStack() as stack:
        environ = {"DATABASE_URL": ground.dsn}
        workers = [
            stack.enter_context(child("relay.tools.loadtest.scenarios.floors", "queue", environ=environ))
            for _ in range(plan.workers)
        ]
        before = ground.postgres_seconds()
        lines = [each.line() for each in workers]
        postgres = ground.postgres_seconds() - before
    done, closed = (sum(int(line[what]) for line in lines) for what in ("done", "closed"))
    if (done, closed) != (shape.deliveries, shape.events):
        raise RuntimeError(
            f"{done} of {shape.deliveries} deliveries recorded, {closed} of {shape.events} receipts closed"
        )
    clock = max(float(line["seconds"]) for line in lines)
    spent = sum(float(line["cpu_seconds"]) for line in lines)
    return Cost(*(round(each / done * 1e6, 1) for each in (clock, spent, postgres)))


def text(report: Report) -> str:
    """Format the report as text."""
    plan, ratios = report.plan, report.ratios()
    lines = [
        f"{plan.events} events to each of {plan.endpoints:,} endpoints, recorded by {plan.workers} processes; µs each",
        f"{'':34}{'clock':>10}{'Python':>10}{'PostgreSQL':>12}",
    ]
    for number, measured in enumerate(report.rounds, 1):
        cases = (("separate receipts", measured.own), (f"{plan.endpoints:,} per receipt", measured.shared))
        lines += [
            f"{f'round {number}: {name}':34}{cost.clock_us:10.1f}{cost.worker_us:10.1f}{cost.postgres_us:12.1f}"
            for name, cost in cases
        ]
    verdict = "met" if report.met else "missed"
    lines.append("each receipt closed once")
    lines.append(
        f"target: at most {WANTED_RATIO} x: {ratios['clock']} x wall-clock time, {ratios['processor']} x CPU "
        f"time, {verdict}"
    )
    return "\n".join(lines)


def as_json(report: Report) -> str:
    """Format the report as JSON."""
    ratios = report.ratios()
    target = {"ratio": max(ratios.values()), "wanted_ratio": WANTED_RATIO, "met": report.met}
    return json.dumps({**asdict(report), "ratios": ratios, "target": target})
