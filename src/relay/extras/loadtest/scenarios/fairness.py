"""`relay admin loadtest fairness`: measure how much failing endpoints delay deliveries to healthy endpoints.

One run measures the latency both with and without failing endpoints. Timings vary between machines, so compare the
ratios. No test depends on the result.
"""

import asyncio
import contextlib
import json
import os
import socket
import statistics
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict, dataclass

from relay.extras.loadtest.installation import BenchEnvironment, ProgressCallback, bench_environment
from relay.extras.loadtest.reports.latency import latency_header, latency_row, status_counts
from relay.extras.loadtest.scenarios.steady import BacklogSpec, LoadSpec, SteadyResult, measure, refusing_url

TARGET_RATIO = 1.5
"""The target: failing endpoints may increase the healthy endpoints' p99 latency by at most this factor."""

LOOPBACK = "127.0.0.1"
LISTEN_BACKLOG = 4096
"""The listen queue size of the hanging endpoint, which lets clients connect but never reads their requests."""


@dataclass(frozen=True, slots=True)
class FairnessPlan:
    """The parameters of a fairness test.

    Each round runs the same load three times: with healthy endpoints only, with a hanging endpoint added, and with
    unreachable endpoints added.
    """

    rate: float
    """Events per second, spread over the healthy endpoints."""
    seconds: float
    healthy: int
    """The number of healthy endpoints."""
    owed: int
    """The size of the hanging endpoint's backlog, and of the unreachable endpoints' combined backlog."""
    dead: int
    """The number of unreachable endpoints."""
    rounds: int
    payload_bytes: int


@dataclass(frozen=True, slots=True)
class FairnessRound:
    """The results of the same load with healthy endpoints alone, with a hanging endpoint, and with unreachable ones."""

    alone: SteadyResult
    hanging: SteadyResult
    dead: SteadyResult


@dataclass(frozen=True, slots=True)
class FairnessReport:
    """The results of one run. `busy` is the one-minute load average before the run."""

    plan: FairnessPlan
    busy: float
    cores: int
    rounds: tuple[FairnessRound, ...]

    def ratios(self) -> dict[str, dict[str, float]]:
        """Return how many times slower (p50 and p99) the healthy endpoints were with each kind of failing endpoint."""
        return {
            case: {percentile: self._ratio(case, percentile) for percentile in ("p50", "p99")}
            for case in ("hanging", "dead")
        }

    def _ratio(self, case: str, percentile: str) -> float:
        """Return the median ratio over the rounds. `case` names a field of `FairnessRound`."""
        by_round: list[float] = [
            getattr(measured, case).arrived_ms[percentile] / max(measured.alone.arrived_ms[percentile], 0.001)
            for measured in self.rounds
        ]
        return round(statistics.median(by_round), 2)

    @property
    def worst(self) -> float:
        """Return the highest p99 ratio, which is compared with the target."""
        return max(ratio["p99"] for ratio in self.ratios().values())

    @property
    def met(self) -> bool:
        return self.worst <= TARGET_RATIO


def run(plan: FairnessPlan, on_progress: ProgressCallback) -> FairnessReport:
    """Measure all cases in each round. Raise `RuntimeError` if a child process fails."""
    busy = os.getloadavg()[0]
    with (
        bench_environment(on_progress) as env,
        _hanging() as hanging,
        refusing_url() as refused,
        _blackhole() as blackhole,
    ):
        dead_urls = []
        for index in range(plan.dead):
            # The endpoints take turns among three kinds of failure. The DNS library, c-ares, reports `.onion` hostnames
            # as nonexistent without querying a server (RFC 7686).
            choices = (refused, blackhole, f"http://dead-{index}.onion/")
            dead_urls.append(choices[index % len(choices)])
        events_per_dead_endpoint = max(1, plan.owed // max(1, plan.dead))
        dead_backlog = BacklogSpec(tuple(dead_urls), events_per_dead_endpoint)
        hanging_backlog = BacklogSpec((hanging,), plan.owed)
        rounds = tuple(asyncio.run(_round(plan, env, hanging_backlog, dead_backlog)) for _ in range(plan.rounds))
    return FairnessReport(plan, busy, os.cpu_count() or 1, rounds)


async def _round(plan: FairnessPlan, env: BenchEnvironment, hanging: BacklogSpec, dead: BacklogSpec) -> FairnessRound:
    load = LoadSpec(plan.rate, plan.seconds, plan.healthy, plan.payload_bytes, gateways=1, dispatchers=1, in_turn=True)
    env.report("healthy endpoints alone")
    alone = await measure(load, env)
    env.report(f"with a hanging endpoint that has {plan.owed:,} pending deliveries")
    beside_hanging = await measure(load, env, other_backlog=hanging)
    env.report(f"with {plan.dead} unreachable endpoints")
    beside_dead = await measure(load, env, other_backlog=dead)
    return FairnessRound(alone, beside_hanging, beside_dead)


@contextlib.contextmanager
def _hanging() -> Iterator[str]:
    """Yield a URL that accepts connections but never reads from them."""
    with socket.create_server((LOOPBACK, 0), backlog=LISTEN_BACKLOG) as listener:
        yield _url(listener)


@contextlib.contextmanager
def _blackhole() -> Iterator[str]:
    """Yield a URL where connection attempts hang, because its listen queue is full."""
    with socket.create_server((LOOPBACK, 0), backlog=0) as listener, contextlib.ExitStack() as stack:
        for _ in range(8):
            filler = stack.enter_context(socket.socket())
            filler.setblocking(False)
            filler.connect_ex(listener.getsockname())
        yield _url(listener)


def _url(bound_socket: socket.socket) -> str:
    return f"http://{LOOPBACK}:{bound_socket.getsockname()[1]}/"


def text(report: FairnessReport) -> str:
    plan, ratios = report.plan, report.ratios()
    title = (
        f"{plan.rate:,.0f} events/s for {plan.seconds:.0f} s to {plan.healthy} healthy endpoints round-robin, "
        f"{plan.payload_bytes} bytes each; backlog of {plan.owed:,} events for the failing endpoints"
    )
    lines = [title, latency_header("delivery latency, ms")]
    for number, measured in enumerate(report.rounds, 1):
        cases = (
            ("alone", measured.alone),
            ("one hanging", measured.hanging),
            (f"{plan.dead} unreachable", measured.dead),
        )
        lines += [latency_row(f"round {number}: {name}", steady.arrived_ms) for name, steady in cases]
    lines.append(_describe_totals(report))
    for name, key in (("the hanging endpoint", "hanging"), ("the unreachable endpoints", "dead")):
        lines.append(
            f"latency with {name}, relative to healthy endpoints alone: p50 {ratios[key]['p50']}, p99 "
            f"{ratios[key]['p99']}"
        )
    lines.append(_verdict(report))
    return "\n".join(lines)


def _describe_totals(report: FairnessReport) -> str:
    results: list[SteadyResult] = []
    for test_round in report.rounds:
        results += (test_round.alone, test_round.hanging, test_round.dead)
    statuses = sum((Counter(steady.answers) for steady in results), Counter[str]())
    lost, duplicates = sum(steady.lost for steady in results), sum(steady.duplicates for steady in results)
    return f"{status_counts(statuses)}; lost {lost}, duplicates {duplicates}"


def _verdict(report: FairnessReport) -> str:
    verdict = "met" if report.met else "missed"
    busy = f"load average {report.busy:.1f} on {report.cores} cores before the run"
    return (
        f"target: p99 latency at most {TARGET_RATIO} x the p99 without failing endpoints; measured "
        f"{report.worst} x, {verdict} ({busy})"
    )


def as_json(report: FairnessReport) -> str:
    evaluation = {
        "ratios": report.ratios(),
        "target": {"p99_ratio": report.worst, "wanted_ratio": TARGET_RATIO, "met": report.met},
    }
    return json.dumps({**asdict(report), **evaluation})
