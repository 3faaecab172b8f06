"""Tests for the performance regression guard and its baseline."""

from __future__ import annotations

from dataclasses import replace

import pytest

from benchmarks.guard import (
    COMMIT_TOLERANCE,
    MAX_DEVIATION,
    MEASURES,
    PLAN,
    TIMING_TOLERANCE,
    BaselineValue,
    Comparison,
    Measure,
    compare,
    middle,
    read,
    record,
    run_errors,
)
from relay.tools.loadtest.scenarios.bench import BenchReport
from tests.tools.loadtest.reports import COST, REPORT, with_cost, with_drain

BASELINE = record([REPORT])


def worse(report: BenchReport) -> list[str]:
    """Return the names of the measures that regressed from the baseline."""
    return [each.measure.name for each in compare(BASELINE, middle([report])) if each.is_worse]


def test_equal_report_is_not_a_regression() -> None:
    assert worse(REPORT) == []


@pytest.mark.parametrize(
    ("report", "name"),
    [
        (replace(REPORT, ratio=REPORT.ratio * 0.5), "rate of the drain to the slower floor"),
        (with_drain(dispatcher_us=REPORT.drain.dispatcher_us * 2), "dispatcher to the bare client"),
        (with_drain(postgres_us=REPORT.drain.postgres_us * 2), "PostgreSQL to the queue alone"),
        (with_drain(wal_bytes=REPORT.drain.wal_bytes * 1.5), "log bytes per delivery of the drain"),
        (with_drain(commits=REPORT.drain.commits * 4), "commits per delivery of the drain"),
        (with_cost(gateway=500.0), "an event posted to both floors"),
        (with_cost(wal_bytes=9_000.0), "log bytes per event posted"),
        (with_cost(commits=1.5), "commits per event posted"),
    ],
)
def test_only_the_regressed_measure_is_reported(report: BenchReport, name: str) -> None:
    assert worse(report) == [name]


def test_slower_machine_is_not_a_regression() -> None:
    """Everything takes twice as long, including the reference measurements."""
    client, queue, drain = REPORT.client_floor, REPORT.queue_floor, REPORT.drain
    slower = with_cost(**{party: 2.0 * us for party, us in COST.us.items()})
    slower = replace(
        slower,
        client_floor=replace(client, rate=client.rate / 2, client_us=client.client_us * 2),
        queue_floor=replace(
            queue, rate=queue.rate / 2, client_us=queue.client_us * 2, postgres_us=queue.postgres_us * 2
        ),
        drain=replace(
            drain, rate=drain.rate / 2, dispatcher_us=drain.dispatcher_us * 2, postgres_us=drain.postgres_us * 2
        ),
    )
    assert worse(slower) == []


def test_improvement_is_not_a_regression() -> None:
    assert worse(replace(with_drain(dispatcher_us=1.0, postgres_us=1.0, wal_bytes=1.0), ratio=2.0)) == []


def test_median_of_three_runs_is_compared() -> None:
    slow = with_drain(dispatcher_us=REPORT.drain.dispatcher_us * 3)
    assert middle([slow, REPORT, REPORT]) == middle([REPORT])
    assert middle([slow, REPORT, slow]) == middle([slow])


LOWER_IS_BETTER = Measure("less is better", lambda _: 0.0, min_tolerance=0.125)
AT_EIGHT = BaselineValue(8.0, 0.125)
HIGHER_IS_BETTER = Measure("more is better", lambda _: 0.0, min_tolerance=0.125, more_is_better=True)


@pytest.mark.parametrize(
    ("measure", "now", "is_worse"),
    [
        (LOWER_IS_BETTER, 9.0, False),
        (LOWER_IS_BETTER, 9.01, True),
        (LOWER_IS_BETTER, 1.0, False),
        (HIGHER_IS_BETTER, 7.0, False),
        (HIGHER_IS_BETTER, 6.99, True),
        (HIGHER_IS_BETTER, 99.0, False),
    ],
)
def test_change_within_tolerance_is_not_a_regression(measure: Measure, now: float, is_worse: bool) -> None:
    assert Comparison(measure, AT_EIGHT, now).is_worse is is_worse


def test_report_shows_change_and_tolerance():
    worse, better = (
        Comparison(LOWER_IS_BETTER, AT_EIGHT, 10.0).text(),
        Comparison(LOWER_IS_BETTER, AT_EIGHT, 4.0).text(),
    )
    assert ("25.0%" in worse, "12%" in worse) == (True, True)
    assert ("make bench-baseline" in better, "make bench-baseline" in worse) == (True, False)


def test_tolerance_is_the_spread_between_runs() -> None:
    outlier = with_drain(dispatcher_us=REPORT.drain.dispatcher_us * 1.25)
    recorded = record([REPORT, REPORT, outlier])
    assert recorded["dispatcher to the bare client"].tolerance == 0.25
    assert recorded["PostgreSQL to the queue alone"].tolerance == TIMING_TOLERANCE


def test_better_outlier_does_not_widen_tolerance() -> None:
    recorded = record([REPORT, REPORT, with_cost(commits=0.01)])
    assert recorded["commits per event posted"].tolerance == COMMIT_TOLERANCE


def test_much_worse_outlier_prevents_baseline() -> None:
    with pytest.raises(ValueError, match=r"\b50%"):
        record([REPORT, REPORT, with_drain(dispatcher_us=REPORT.drain.dispatcher_us * 1.5)])


def test_baseline_has_exactly_the_defined_measures() -> None:
    baseline = read()
    assert baseline.keys() == {each.name for each in MEASURES}
    assert all(each.middle > 0 and 0 < each.tolerance <= MAX_DEVIATION for each in baseline.values())


def test_guard_uses_the_target_load() -> None:
    assert PLAN.load is not None
    assert (PLAN.load.rate, PLAN.load.endpoints, PLAN.load.in_turn) == (4_000.0, 1, True)


def test_run_with_rejections_or_losses_is_invalid() -> None:
    assert REPORT.sustained is not None
    healthy = replace(REPORT.sustained.steady, deliveries=60_000, answers={"202": 60_000})
    valid = replace(REPORT, sustained=replace(REPORT.sustained, steady=healthy))
    overloaded = replace(REPORT.sustained, steady=replace(healthy, answers={"202": 59_000, "503": 1_000}))
    assert run_errors(valid) == []
    (rejected,) = run_errors(replace(valid, sustained=overloaded))
    (lost,) = run_errors(replace(valid, drain=replace(REPORT.drain, lost=3)))
    assert ("1000" in rejected.split(), "3" in lost.split()) == (True, True)
