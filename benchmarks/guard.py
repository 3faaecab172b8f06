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

from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.measurement.cpu import POSTGRES
from relay.tools.loadtest.reports.bench import is_quiet, text
from relay.tools.loadtest.scenarios.bench import Plan, Report, Sustained, run
from relay.tools.loadtest.scenarios.steady import Load

BASELINE = Path(__file__).with_name("baseline.json")
RUNS = 3
BASELINE_RUNS = 9
MOST_APART = 0.33
"""A run that is further than this from the median was disturbed by other work on the machine."""

WORKERS = 2
PLAN = Plan(
    Shape(60_000, 1, 500),
    WORKERS,
    Load(4_000.0, 15.0, endpoints=1, payload_bytes=500, gateways=1, dispatchers=WORKERS, in_turn=True),
)


@dataclass(frozen=True, slots=True)
class Measure:
    """A value computed from a run, with its minimum tolerance. `name` is its key in `baseline.json`."""

    name: str
    of: Callable[[Report], float]
    least: float
    more_is_better: bool = False

    def worse_by(self, baseline: float, now: float) -> float:
        """Return the relative regression, which is negative for an improvement."""
        return (baseline - now) / baseline if self.more_is_better else (now - baseline) / baseline


def _sustained(report: Report) -> Sustained:
    assert report.sustained is not None, "the plan has a load"
    return report.sustained


def _load_to_floors(report: Report) -> float:
    """Return the CPU time per event under steady load, relative to both baselines, neither of which has a gateway."""
    spent = sum(_sustained(report).cost.us[party] for party in ("gateway", "dispatcher", POSTGRES))
    client, queue = report.client_floor, report.queue_floor
    return spent / (client.client_us + queue.client_us + queue.postgres_us)


TIMED = 0.1
WRITTEN = 0.03
COMMITTED = 0.1
"""The number of commits varies between runs, because batching depends on timing."""

MEASURES = (
    Measure("rate of the drain to the slower floor", lambda r: r.ratio, TIMED, more_is_better=True),
    Measure("dispatcher to the bare client", lambda r: r.drain.dispatcher_us / r.client_floor.client_us, TIMED),
    Measure("PostgreSQL to the queue alone", lambda r: r.drain.postgres_us / r.queue_floor.postgres_us, TIMED),
    Measure("an event posted to both floors", _load_to_floors, TIMED),
    Measure("log bytes per delivery of the drain", lambda r: r.drain.wal_bytes, WRITTEN),
    Measure("commits per delivery of the drain", lambda r: r.drain.commits, COMMITTED),
    Measure("log bytes per event posted", lambda r: _sustained(r).cost.wal_bytes, WRITTEN),
    Measure("commits per event posted", lambda r: _sustained(r).cost.commits, COMMITTED),
)


@dataclass(frozen=True, slots=True)
class Recorded:
    """A measure's recorded median and its relative tolerance."""

    middle: float
    tolerance: float


@dataclass(frozen=True, slots=True)
class Compared:
    """A measure's baseline and current value."""

    measure: Measure
    baseline: Recorded
    now: float

    @property
    def worse_by(self) -> float:
        """Return the regression as a fraction of the baseline."""
        return self.measure.worse_by(self.baseline.middle, self.now)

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
        numbers = f"{self.baseline.middle:10.4g} -> {self.now:10.4g}"
        return f"{self.measure.name:46}{numbers}  {change:>13}, allowed {self.baseline.tolerance:.0%}: {verdict}"


def middle(reports: Sequence[Report]) -> dict[str, float]:
    """Return each measure's median over the runs."""
    return {each.name: statistics.median(each.of(report) for report in reports) for each in MEASURES}


def record(reports: Sequence[Report]) -> dict[str, Recorded]:
    """Build a baseline from the runs. Raise `ValueError` if they vary too much."""
    made = {}
    for each in MEASURES:
        values = [each.of(report) for report in reports]
        among = statistics.median(values)
        apart = max(each.worse_by(among, value) for value in values)
        if apart > MOST_APART:
            raise ValueError(
                f"{each.name}: one run was {apart:.0%} worse than the median, so the machine was probably busy"
            )
        made[each.name] = Recorded(float(f"{among:.4g}"), round(max(apart, each.least), 3))
    return made


def compare(baseline: Mapping[str, Recorded], now: Mapping[str, float]) -> list[Compared]:
    """Compare each measure with its baseline. Raise `KeyError` if either lacks one."""
    return [Compared(each, baseline[each.name], now[each.name]) for each in MEASURES]


def say(line: str) -> None:
    print(line, flush=True)


def faults_of(report: Report) -> list[str]:
    """Return the reasons why a run is not comparable. Lost or rejected events would make it look cheaper."""
    steady = _sustained(report).steady
    found = steady.faults()
    if report.drain.lost:
        found.append(f"{report.drain.lost} backlog deliveries were lost")
    if refused := sum(number for answer, number in steady.answers.items() if answer != "202"):
        found.append(f"{refused} events were not accepted")
    return found


def measured(number: int) -> list[Report]:
    """Run the benchmark `number` times in new environments. Raise `RuntimeError` if a run is invalid."""
    reports = []
    for place in range(number):
        report = run(PLAN, lambda _: None)
        say(f"run {place + 1} of {number}")
        say("\n".join(f"  {name}: {value:.4g}" for name, value in middle([report]).items()))
        if faults := faults_of(report):
            say(text(report))
            raise RuntimeError(f"the run is invalid: {'; '.join(faults)}")
        reports.append(report)
    return reports


def write(baseline: Mapping[str, Recorded]) -> None:
    """Save the baseline."""
    text_of_it = json.dumps({name: asdict(each) for name, each in baseline.items()}, indent=2, ensure_ascii=False)
    BASELINE.write_text(text_of_it + "\n", encoding="utf-8")


def read() -> dict[str, Recorded]:
    """Load the baseline."""
    document = json.loads(BASELINE.read_text(encoding="utf-8"))
    return {name: Recorded(**each) for name, each in document.items()}


def main() -> int:
    """Return 1 if any measure has regressed. With `--write`, record a new baseline instead."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.guard")
    parser.add_argument("--write", action="store_true", help="record the results as the new baseline")
    parser.add_argument("--runs", type=int, help=f"number of runs; defaults to {RUNS}, or {BASELINE_RUNS} with --write")
    asked = parser.parse_args()
    try:
        reports = measured(asked.runs or (BASELINE_RUNS if asked.write else RUNS))
        if asked.write:
            write(record(reports))
            say(f"written to {BASELINE.name}")
            return 0
    except (RuntimeError, ValueError) as fault:
        say(f"the measurement failed: {fault}")
        return 1
    compared = compare(read(), middle(reports))
    say("\n".join(each.text() for each in compared))
    if not is_quiet(reports[0]):  # The load average of later runs includes the earlier runs.
        say("the machine was not idle, so small regressions may be noise")
    return 1 if any(each.is_worse for each in compared) else 0


if __name__ == "__main__":
    sys.exit(main())
