"""Detect performance regressions: `make bench-check`. `make bench-baseline` records `baseline.json`.

Absolute times vary between machines and over time, so this compares counts and ratios measured within one run. A check
uses each measure's median over three runs. A measure's tolerance is how much worse the worst baseline run was than the
median. No baseline is recorded if a run is more than a third worse.
"""

from __future__ import annotations

import argparse
import json
import statistics
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from relay.tools.loadtest.backlog import BacklogShape
from relay.tools.loadtest.measurement.cpu import POSTGRES
from relay.tools.loadtest.reports.bench import is_reference_machine, text
from relay.tools.loadtest.scenarios.bench import BenchPlan, BenchReport, SustainedResult, run
from relay.tools.loadtest.scenarios.steady import LoadSpec

BASELINE = Path(__file__).with_name("baseline.json")
RUNS = 3
BASELINE_RUNS = 9
MAX_DEVIATION = 0.33
"""A run that is further than this from the median was disturbed by other work on the machine."""

WORKERS = 2
PLAN = BenchPlan(
    BacklogShape(60_000, 1, 500),
    WORKERS,
    LoadSpec(4_000.0, 15.0, endpoints=1, payload_bytes=500, gateways=1, dispatchers=WORKERS, in_turn=True),
)


@dataclass(frozen=True, slots=True)
class Measure:
    """A value computed from a run, with its minimum tolerance. `name` is its key in `baseline.json`."""

    name: str
    compute: Callable[[BenchReport], float]
    min_tolerance: float
    more_is_better: bool = False

    def worse_by(self, baseline: float, current: float) -> float:
        """Return the relative regression, which is negative for an improvement."""
        return (baseline - current) / baseline if self.more_is_better else (current - baseline) / baseline


def _sustained(report: BenchReport) -> SustainedResult:
    assert report.sustained is not None, "the plan has a load"
    return report.sustained


def _load_to_baselines(report: BenchReport) -> float:
    """Return the CPU time per event under steady load, relative to both baselines, neither of which has a gateway."""
    cpu_us = sum(_sustained(report).cost.us[component] for component in ("gateway", "dispatcher", POSTGRES))
    client, queue = report.client_floor, report.queue_floor
    return cpu_us / (client.client_us + queue.client_us + queue.postgres_us)


TIMING_TOLERANCE = 0.1
WAL_TOLERANCE = 0.03
COMMIT_TOLERANCE = 0.1
"""The number of commits varies between runs, because batching depends on timing."""

MEASURES = (
    Measure("rate of the drain to the slower floor", lambda r: r.ratio, TIMING_TOLERANCE, more_is_better=True),
    Measure(
        "dispatcher to the bare client", lambda r: r.drain.dispatcher_us / r.client_floor.client_us, TIMING_TOLERANCE
    ),
    Measure(
        "PostgreSQL to the queue alone", lambda r: r.drain.postgres_us / r.queue_floor.postgres_us, TIMING_TOLERANCE
    ),
    Measure("an event posted to both floors", _load_to_baselines, TIMING_TOLERANCE),
    Measure("log bytes per delivery of the drain", lambda r: r.drain.wal_bytes, WAL_TOLERANCE),
    Measure("commits per delivery of the drain", lambda r: r.drain.commits, COMMIT_TOLERANCE),
    Measure("log bytes per event posted", lambda r: _sustained(r).cost.wal_bytes, WAL_TOLERANCE),
    Measure("commits per event posted", lambda r: _sustained(r).cost.commits, COMMIT_TOLERANCE),
)


@dataclass(frozen=True, slots=True)
class BaselineValue:
    """A measure's recorded median and its relative tolerance."""

    middle: float
    tolerance: float


@dataclass(frozen=True, slots=True)
class Comparison:
    """A measure's baseline and current value."""

    measure: Measure
    baseline: BaselineValue
    current: float

    @property
    def worse_by(self) -> float:
        """Return the regression as a fraction of the baseline."""
        return self.measure.worse_by(self.baseline.middle, self.current)

    @property
    def is_worse(self) -> bool:
        """Return whether the regression exceeds the tolerance."""
        return self.worse_by > self.baseline.tolerance

    def text(self) -> str:
        """Format the comparison as one line."""
        change = f"{abs(self.worse_by):.1%} {'worse' if self.worse_by > 0 else 'better'}"
        verdict = "WORSE" if self.is_worse else "unchanged"
        if self.worse_by < -self.baseline.tolerance:
            verdict = "better: record it with `make bench-baseline`"
        numbers = f"{self.baseline.middle:10.4g} -> {self.current:10.4g}"
        return f"{self.measure.name:46}{numbers}  {change:>13}, allowed {self.baseline.tolerance:.0%}: {verdict}"


def middle(reports: Sequence[BenchReport]) -> dict[str, float]:
    """Return each measure's median over the runs."""
    return {each.name: statistics.median(each.compute(report) for report in reports) for each in MEASURES}


def record(reports: Sequence[BenchReport]) -> dict[str, BaselineValue]:
    """Build a baseline from the runs. Raise `ValueError` if they vary too much."""
    values_by_name = {}
    for each in MEASURES:
        values = [each.compute(report) for report in reports]
        median = statistics.median(values)
        deviation = max(each.worse_by(median, value) for value in values)
        if deviation > MAX_DEVIATION:
            raise ValueError(
                f"{each.name}: one run was {deviation:.0%} worse than the median, so the machine was probably busy"
            )
        values_by_name[each.name] = BaselineValue(float(f"{median:.4g}"), round(max(deviation, each.min_tolerance), 3))
    return values_by_name


def compare(baseline: Mapping[str, BaselineValue], current: Mapping[str, float]) -> list[Comparison]:
    """Compare each measure with its baseline. Raise `KeyError` if either lacks one."""
    return [Comparison(each, baseline[each.name], current[each.name]) for each in MEASURES]


def report_line(line: str) -> None:
    print(line, flush=True)


def run_errors(report: BenchReport) -> list[str]:
    """Return the reasons why a run is not comparable. Lost or rejected events would make it look cheaper."""
    steady = _sustained(report).steady
    errors = steady.errors()
    if report.drain.lost:
        errors.append(f"{report.drain.lost} backlog deliveries were lost")
    if rejected := sum(number for status, number in steady.answers.items() if status != "202"):
        errors.append(f"{rejected} events were not accepted")
    return errors


def run_benchmarks(number: int) -> list[BenchReport]:
    """Run the benchmark `number` times in new environments. Raise `RuntimeError` if a run is invalid."""
    reports = []
    for index in range(number):
        report = run(PLAN, lambda _: None)
        report_line(f"run {index + 1} of {number}")
        report_line("\n".join(f"  {name}: {value:.4g}" for name, value in middle([report]).items()))
        if errors := run_errors(report):
            report_line(text(report))
            raise RuntimeError(f"the run is invalid: {'; '.join(errors)}")
        reports.append(report)
    return reports


def write(baseline: Mapping[str, BaselineValue]) -> None:
    """Save the baseline."""
    contents = json.dumps({name: asdict(each) for name, each in baseline.items()}, indent=2, ensure_ascii=False)
    BASELINE.write_text(contents + "\n", encoding="utf-8")


def read() -> dict[str, BaselineValue]:
    """Load the baseline."""
    document = json.loads(BASELINE.read_text(encoding="utf-8"))
    return {name: BaselineValue(**each) for name, each in document.items()}


def main() -> int:
    """Return 1 if any measure has regressed. With `--write`, record a new baseline instead."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.guard")
    parser.add_argument("--write", action="store_true", help="record the results as the new baseline")
    parser.add_argument("--runs", type=int, help=f"number of runs; defaults to {RUNS}, or {BASELINE_RUNS} with --write")
    options = parser.parse_args()
    try:
        reports = run_benchmarks(options.runs or (BASELINE_RUNS if options.write else RUNS))
        if options.write:
            write(record(reports))
            report_line(f"written to {BASELINE.name}")
            return 0
    except (RuntimeError, ValueError) as error:
        report_line(f"the measurement failed: {error}")
        return 1
    compared = compare(read(), middle(reports))
    report_line("\n".join(each.text() for each in compared))
    if not is_reference_machine(reports[0]):  # The load average of later runs includes the earlier runs.
        report_line("the machine was not idle, so small regressions may be noise")
    return 1 if any(each.is_worse for each in compared) else 0


if __name__ == "__main__":
    sys.exit(main())
