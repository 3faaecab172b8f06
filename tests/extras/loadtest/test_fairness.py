"""Tests for the fairness report's ratios and verdict."""

import json

import pytest

from relay.extras.loadtest.scenarios.fairness import (
    TARGET_RATIO,
    FairnessPlan,
    FairnessReport,
    FairnessRound,
    as_json,
    text,
)
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult
from tests.extras.loadtest.texts import has_line_with, wording

PLAN = FairnessPlan(rate=200, seconds=10, healthy=100, owed=10_000, dead=90, rounds=3, payload_bytes=500)
LOAD = LoadSpec(200, 10, 100, 500, gateways=1, dispatchers=1, in_turn=True)


def steady(p99: float) -> SteadyResult:
    times = {"p50": p99 / 2, "p95": p99, "p99": p99, "max": p99}
    return SteadyResult(LOAD, {"202": 2_000}, times, times, 1, 2, 100, 200, 300)


def report(*hanging: float, dead: float = 10.0) -> FairnessReport:
    return FairnessReport(
        PLAN, 0.5, 2, tuple(FairnessRound(steady(10.0), steady(each), steady(dead)) for each in hanging)
    )


def test_ratio_is_median_of_rounds() -> None:
    assert report(11.0, 90.0, 12.0).ratios()["hanging"] == {"p50": 1.2, "p99": 1.2}


def test_each_round_uses_its_own_baseline() -> None:
    slow = FairnessRound(steady(100.0), steady(110.0), steady(100.0))
    assert FairnessReport(PLAN, 0.5, 2, (slow,)).ratios()["hanging"]["p99"] == 1.1


def test_worst_scenario_decides() -> None:
    assert report(11.0, dead=13.0).worst == 1.3


@pytest.mark.parametrize(("p99", "met"), [(10 * TARGET_RATIO, True), (10 * TARGET_RATIO + 0.1, False)])
def test_target_is_inclusive(p99: float, met: bool) -> None:
    assert report(p99).met is met


def test_text_shows_verdict_and_machine_load() -> None:
    assert has_line_with(text(report(12.0)), TARGET_RATIO, 1.2, 0.5, 2)
    assert wording(text(report(12.0))) != wording(text(report(16.0)))


def test_responses_losses_and_duplicates_are_summed() -> None:
    assert has_line_with(text(report(12.0)), 6_000, 202, 3, 6)


def test_json_includes_measurements_and_verdict() -> None:
    read = json.loads(as_json(report(12.0)))
    assert read["target"] == {"p99_ratio": 1.2, "wanted_ratio": 1.5, "met": True}
    assert read["rounds"][0]["alone"]["load"]["in_turn"] is True
