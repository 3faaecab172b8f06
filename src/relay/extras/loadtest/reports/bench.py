"""The report of `relay admin loadtest bench`: rates, costs, and how they compare with the targets.

The targets assume an idle two-core machine. The report says if the machine was busy or had a different number of cores.

The drain is the delivery of a prepared backlog. Its two baselines (floors) are the HTTP client alone and the queue
alone. The sink is the server that stands in for all endpoints.
"""

import json
from collections.abc import Iterator
from dataclasses import asdict, dataclass

from relay.domain.plurals import count_of
from relay.extras.loadtest.measurement.machine import MAX_IDLE_LOAD
from relay.extras.loadtest.reports.latency import latency_header, latency_row, status_counts
from relay.extras.loadtest.scenarios.bench import Baseline, BenchReport, SustainedResult

TARGET_DRAIN = 8_500.0
GOAL_DRAIN = 12_000.0
"""The target and the stretch goal for deliveries per second when draining a backlog."""

TARGET_US = 190.0
GOAL_US = 130.0
"""The target and the stretch goal for CPU time per delivery while draining a backlog.

Both are in microseconds, for the dispatcher and PostgreSQL combined.
"""

TARGET_RATE = 4_000.0
GOAL_RATE = 5_000.0
"""The target and the stretch goal for events per second, sustained without a growing backlog.

Each request carries one event.
"""

TARGET_P99_MS = 106.0
"""The target for the p99 latency from a request's scheduled time to delivery."""

CORES = 2
_WIDTH = 34
_COLUMNS = ("per second", "gateway", "dispatcher", "PostgreSQL", "sink", "load", "other", "WAL bytes", "commits")


@dataclass(frozen=True, slots=True)
class Target:
    """A performance target, its measured value, and whether it was met. `name` identifies it in the JSON output."""

    name: str
    measured: float
    wanted: str
    met: bool


def targets(report: BenchReport) -> list[Target]:
    """Evaluate the targets that this run measured."""
    drain = report.drain
    cpu_us = drain.dispatcher_us + drain.postgres_us
    results = [
        Target(
            "drain, deliveries/s",
            round(drain.rate),
            f"at least {TARGET_DRAIN:,.0f}, goal {GOAL_DRAIN:,.0f}",
            drain.rate >= TARGET_DRAIN,
        ),
        Target(
            "dispatcher + PostgreSQL, µs per delivery",
            round(cpu_us, 1),
            f"at most {TARGET_US:.0f}, goal {GOAL_US:.0f}",
            cpu_us <= TARGET_US,
        ),
    ]
    if report.sustained:
        results += _load_targets(report.sustained)
    lost = drain.lost + (report.sustained.steady.lost if report.sustained else 0)
    return [*results, Target("lost", lost, "0", lost == 0)]


def _load_targets(sustained: SustainedResult) -> Iterator[Target]:
    steady = sustained.steady
    rejected = sum(number for status, number in steady.answers.items() if status != "202")
    yield Target(
        "events/s that were all accepted",
        steady.load.rate,
        f"at least {TARGET_RATE:,.0f}, goal {GOAL_RATE:,.0f}",
        steady.load.rate >= TARGET_RATE and not rejected,
    )
    p99 = steady.arrived_ms["p99"]
    yield Target("p99 from due to arrived, ms", p99, f"at most {TARGET_P99_MS:.0f}", p99 <= TARGET_P99_MS)
    if steady.queue:
        yield Target("owed at the end", steady.queue.owed[-1], "no more than before", steady.queue.is_flat)


def is_reference_machine(report: BenchReport) -> bool:
    """Return whether the run used an idle machine with the number of cores that the targets assume."""
    return report.cores == CORES and report.busy <= MAX_IDLE_LOAD * report.cores


def text(report: BenchReport) -> str:
    shape, drain = report.plan.shape, report.drain
    dispatchers = count_of(report.plan.workers, "dispatcher process", "dispatcher processes")
    title = (
        f"{shape.deliveries:,} deliveries of {shape.payload_bytes} bytes to {count_of(shape.endpoints, 'endpoint')}"
        f" by {dispatchers}"
    )
    busy_cores = drain.rate * drain.machine_us / 1e6  # Seconds of CPU time per second.
    cpu_summary = (
        f"dispatcher + PostgreSQL: {drain.dispatcher_us + drain.postgres_us:.1f} µs of CPU time per delivery; "
        f"{busy_cores:.1f} of {report.cores} cores were busy while draining the backlog"
    )
    lines = [
        title,
        f"{'CPU time in µs per delivery':{_WIDTH}}" + "".join(f"{name:>12}" for name in _COLUMNS),
        *_table(report),
        cpu_summary,
        f"drain rate relative to the slower baseline: {report.ratio:.2f}",
        f"backlog drain: {drain.lost} deliveries lost, {drain.duplicates} duplicates",
        *(_load_lines(report.sustained) if report.sustained else ()),
        *_verdicts(report),
    ]
    return "\n".join(lines)


def _table(report: BenchReport) -> Iterator[str]:
    client, queue, drain = report.client_floor, report.queue_floor, report.drain
    yield _row("baseline: HTTP client only", client.rate, _baseline_components(client) | {"sink": client.sink_us})
    queue_components = _baseline_components(queue) | {"postgres": queue.postgres_us}
    yield _row("baseline: queue only", queue.rate, queue_components, wal_usage=queue)
    components = {"dispatcher": drain.dispatcher_us, "postgres": drain.postgres_us, "sink": drain.sink_us}
    components["machine"] = drain.machine_us
    yield _row("drain: claim, sign, send, record", drain.rate, components, wal_usage=drain)
    if report.sustained:
        steady, cost = report.sustained.steady, report.sustained.cost
        name = f"steady load for {steady.load.seconds:.0f} s"
        yield _row(name, steady.load.rate, dict(cost.us), wal_usage=cost)


def _baseline_components(floor: Baseline) -> dict[str, float]:
    """Return a baseline's CPU times by table column. The baseline process's time goes in the dispatcher column."""
    return {"dispatcher": floor.client_us, "machine": floor.machine_us}


def _row(name: str, rate: float, components: dict[str, float], wal_usage: object = None) -> str:
    """Format a table row. `wal_usage` provides the WAL bytes and commits, if they were measured.

    `components` has the CPU time of each column, and the whole machine's under "machine". The remainder is "other".
    """
    total = components.pop("machine")
    other = total - sum(components.values())
    values = [components.get(component) for component in ("gateway", "dispatcher", "postgres", "sink", "load")]
    cells = [f"{rate:12,.0f}", *(_cell(value, ".1f") for value in (*values, max(other, 0.0)))]
    cells += [_cell(getattr(wal_usage, "wal_bytes", None), ",.0f"), _cell(getattr(wal_usage, "commits", None), ".4f")]
    return f"{name:{_WIDTH}}" + "".join(cells)


def _cell(value: float | None, format_spec: str) -> str:
    return f"{'-' if value is None else format(value, format_spec):>12}"


def _load_lines(sustained: SustainedResult) -> Iterator[str]:
    steady = sustained.steady
    yield f"responses: {status_counts(steady.answers)}; lost {steady.lost}, duplicates {steady.duplicates}"
    yield latency_header("latency from scheduled time, ms")
    yield latency_row("accepted (202)", steady.answered_ms)
    yield latency_row("delivered", steady.arrived_ms)
    if steady.queue:
        backlog = ", ".join(f"{number:,}" for number in steady.queue.owed)
        yield f"backlog after each quarter of the load: {backlog}"


def _verdicts(report: BenchReport) -> Iterator[str]:
    yield f"targets (for an idle machine with {CORES} cores):"
    for target in targets(report):
        yield f"  {target.name}: {target.measured:,g}, target {target.wanted}: {'met' if target.met else 'missed'}"
    if not is_reference_machine(report):
        yield (
            f"  the targets may not apply to this machine: load average {report.busy:.1f} before the run, "
            f"{report.cores} cores"
        )


def as_json(report: BenchReport) -> str:
    results = {"targets": [asdict(target) for target in targets(report)], "quiet": is_reference_machine(report)}
    return json.dumps({**asdict(report), **results})
