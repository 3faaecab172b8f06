"""Tests for the quorum report's ratios and verdict."""

import json
from dataclasses import replace

import pytest

from relay.extras.loadtest.scenarios.quorum import GOAL_MS, TARGET_MS, QuorumPlan, QuorumReport, as_json, text
from relay.extras.loadtest.scenarios.quorum_floor import QuorumBaseline
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult
from tests.extras.loadtest.texts import has_line_with, wording


def times(p50: float, p99: float) -> dict[str, float]:
    return {"p50": p50, "p95": p99, "p99": p99, "max": p99}


def steady(quorum: int, p50: float, p99: float) -> SteadyResult:
    load = LoadSpec(500, 30, endpoints=1, payload_bytes=500, gateways=1, dispatchers=1, quorum=quorum)
    return SteadyResult(load, {"202": 14_990, "503": 10}, times(p50, p99), times(p50, p99), 3, 4, 100, 200, 300)


def report(p99: float = 20.0, *, busy: float = 0.1) -> QuorumReport:
    floor = QuorumBaseline(times(2, 10), times(1, 2), times(1, 5), times(0.3, 1), 9_000)
    return QuorumReport(QuorumPlan(500, 30, 500), busy, 2, floor, steady(1, 2.5, 4), steady(2, 5, p99))


def test_quorum_latency_is_compared_with_single_server_and_baseline() -> None:
    assert report().ratios() == {"to_one_machine": {"p50": 2.0, "p99": 5.0}, "to_floor": {"p50": 2.5, "p99": 2.0}}


def test_zero_baseline_does_not_divide_by_zero() -> None:
    original = report()
    zeroed = replace(original, floor=replace(original.floor, proven_ms=times(0, 0)))
    assert zeroed.ratios()["to_floor"]["p99"] == 20_000.0


@pytest.mark.parametrize(("p99", "met"), [(TARGET_MS, True), (TARGET_MS + 0.1, False)])
def test_target_is_inclusive(p99: float, met: bool) -> None:
    assert report(p99).met is met


def test_text_shows_target_and_verdict() -> None:
    assert has_line_with(text(report(20.0)), TARGET_MS, GOAL_MS, 20)
    assert wording(text(report(20.0))) != wording(text(report(45.0)))


def test_text_warns_about_busy_machine() -> None:
    assert has_line_with(text(report(45.0, busy=3.5)), 3.5, 2)
    assert wording(text(report(45.0, busy=3.5))) != wording(text(report(45.0)))


def test_text_shows_responses_losses_and_duplicates_of_both_loads() -> None:
    assert sum(has_line_with(line, 14_990, 202, 10, 503, 3, 4) for line in text(report()).splitlines()) == 2


def test_json_includes_measurements_and_verdict() -> None:
    read = json.loads(as_json(report(20.0)))
    assert read["target"] == {"p99_ms": 20.0, "wanted_ms": TARGET_MS, "goal_ms": GOAL_MS, "met": True}
    assert read["quorum"]["answered_ms"]["p99"] == 20.0
    assert read["floor"]["barriers"] == 9_000
    assert read["quiet"] is True
