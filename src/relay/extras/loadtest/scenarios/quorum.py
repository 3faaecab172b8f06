"""`relay admin loadtest quorum`: measure ingest latency when two of three database servers must store each event.

The same run measures two references: Relay waiting for only one server, and replicated commits without Relay. Timings
vary between machines, so compare the ratios. No test depends on the result.
"""

import asyncio
import json
import os
from dataclasses import asdict, dataclass

import msgspec

from relay.domain.plurals import count_of
from relay.extras.loadtest.installation import BenchEnvironment, ProgressCallback, bench_environment
from relay.extras.loadtest.measurement.machine import MAX_IDLE_LOAD
from relay.extras.loadtest.processes import child_process
from relay.extras.loadtest.reports.latency import latency_header, latency_row, status_counts
from relay.extras.loadtest.scenarios.quorum_floor import QuorumBaseline
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult, measure

SERVERS = 3
QUORUM = 2

TARGET_MS = 30.0
"""The required p99 latency of the 202 response on an idle machine."""

GOAL_MS = 12.0
"""The stretch goal for the p99 latency of the 202 response."""


@dataclass(frozen=True, slots=True)
class QuorumPlan:
    """The parameters of a quorum test."""

    rate: float
    seconds: float
    payload_bytes: int


@dataclass(frozen=True, slots=True)
class QuorumReport:
    """The results of one run of the quorum benchmark."""

    plan: QuorumPlan
    busy: float
    """The one-minute load average before the run."""
    cores: int
    floor: QuorumBaseline
    """The baseline: replicated commits without Relay."""
    alone: SteadyResult
    """The results when one server must store each event."""
    quorum: SteadyResult
    """The results when two servers must store each event."""

    @property
    def p99_ms(self) -> float:
        """Return the p99 ingest latency with a quorum, which is compared with the target."""
        return self.quorum.answered_ms["p99"]

    @property
    def met(self) -> bool:
        return self.p99_ms <= TARGET_MS

    @property
    def is_idle(self) -> bool:
        return self.busy <= MAX_IDLE_LOAD * self.cores

    def ratios(self) -> dict[str, dict[str, float]]:
        """Return the two-server ingest latency divided by the one-server latency, and by the baseline's latency."""
        references = {"to_one_machine": self.alone.answered_ms, "to_floor": self.floor.proven_ms}
        return {
            name: {
                percentile: round(self.quorum.answered_ms[percentile] / max(times[percentile], 0.001), 2)
                for percentile in ("p50", "p99")
            }
            for name, times in references.items()
        }


def run(plan: QuorumPlan, on_progress: ProgressCallback) -> QuorumReport:
    """Measure all three cases. Raise `RuntimeError` if a child process fails."""
    load_average = os.getloadavg()[0]
    with bench_environment(on_progress, servers=SERVERS, quorum=QUORUM) as env:
        on_progress("baseline: replicated commits without Relay")
        floor = asyncio.run(_measure_baseline(plan, env))
        on_progress("sending events that must be stored on one server")
        alone = asyncio.run(measure(_load(plan, quorum=1), env))
        on_progress(f"sending events that must be stored on {QUORUM} of {SERVERS} servers")
        quorum = asyncio.run(measure(_load(plan, quorum=QUORUM), env))
    return QuorumReport(plan, busy=load_average, cores=os.cpu_count() or 1, floor=floor, alone=alone, quorum=quorum)


def _load(plan: QuorumPlan, quorum: int) -> LoadSpec:
    return LoadSpec(
        plan.rate,
        plan.seconds,
        endpoints=1,
        payload_bytes=plan.payload_bytes,
        gateways=1,
        dispatchers=1,
        quorum=quorum,
    )


async def _measure_baseline(plan: QuorumPlan, env: BenchEnvironment) -> QuorumBaseline:
    await env.migrate()
    commit_count = int(plan.rate * plan.seconds)
    arguments = ("--rate", str(plan.rate), "--number", str(commit_count), "--quorum", str(QUORUM))
    with child_process(
        "relay.extras.loadtest.scenarios.quorum_floor", *arguments, environ={"DATABASE_URL": env.dsn}
    ) as running:
        return msgspec.convert(await asyncio.to_thread(running.read_json), QuorumBaseline)


def text(report: QuorumReport) -> str:
    plan, floor, alone, quorum = report.plan, report.floor, report.alone, report.quorum
    ratios = report.ratios()
    title = (
        f"{plan.rate:,.0f} events/s for {plan.seconds:.0f} s, {plan.payload_bytes} bytes each, to one endpoint;"
        f" {SERVERS} servers on this machine"
    )
    lines = [
        title,
        latency_header("latency from scheduled time, ms"),
        latency_row("baseline: confirmed", floor.proven_ms),
        latency_row("1 server: accepted (202)", alone.answered_ms),
        latency_row("1 server: delivered", alone.arrived_ms),
        latency_row(f"{QUORUM} servers: accepted (202)", quorum.answered_ms),
        latency_row(f"{QUORUM} servers: delivered", quorum.arrived_ms),
        latency_header("baseline latency by step, ms"),
        latency_row("local commit", floor.commit_ms),
        # The barrier is a second commit that waits for the standbys. See `quorum_floor`.
        latency_row("barrier", floor.barrier_ms),
        latency_row("confirmation", floor.proof_ms),
        _outcome(alone),
        _outcome(quorum),
        _comparison("1 server", ratios["to_one_machine"]),
        _comparison("the baseline", ratios["to_floor"]),
        _verdict(report),
    ]
    return "\n".join(lines)


def _comparison(reference: str, ratios: dict[str, float]) -> str:
    return f"ingest latency with {QUORUM} servers, relative to {reference}: p50 {ratios['p50']}, p99 {ratios['p99']}"


def _outcome(steady: SteadyResult) -> str:
    servers = count_of(steady.load.quorum, "server")
    costs = (
        f"gateway {steady.gateway_us:.0f}, dispatcher {steady.dispatcher_us:.0f}, PostgreSQL {steady.postgres_us:.0f}"
    )
    return (
        f"{servers}: {status_counts(steady.answers)}; lost {steady.lost}, duplicates {steady.duplicates}; "
        f"CPU time per event in µs: {costs}"
    )


def _verdict(report: QuorumReport) -> str:
    target = f"target: p99 ingest latency at most {TARGET_MS:.0f} ms (goal {GOAL_MS:.0f} ms)"
    verdict = f"{target}: {report.p99_ms:.1f} ms, {'met' if report.met else 'missed'}"
    if report.is_idle:
        return verdict
    return f"{verdict}; the machine was not idle (load average {report.busy:.1f} on {report.cores} cores)"


def as_json(report: QuorumReport) -> str:
    evaluation = {
        "ratios": report.ratios(),
        "target": {"p99_ms": report.p99_ms, "wanted_ms": TARGET_MS, "goal_ms": GOAL_MS, "met": report.met},
        "quiet": report.is_idle,
    }
    return json.dumps({**asdict(report), **evaluation})
