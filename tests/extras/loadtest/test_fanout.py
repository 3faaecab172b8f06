"""Tests for the fan-out report's ratios and verdict."""

import json

import pytest

from relay.extras.loadtest.backlog import BacklogShape
from relay.extras.loadtest.scenarios.fanout import AckCost, FanOutPlan, FanOutReport, FanOutRound, as_json, text
from tests.extras.loadtest.texts import has_line_with, wording

PLAN = FanOutPlan(endpoints=1_000, events=20, workers=4, rounds=3)


def report(*shared: tuple[float, float]) -> FanOutReport:
    """Build a report from each round's (wall time, CPU time) for shared receipts. Unshared ones take 100 of each."""
    own = AckCost(100.0, 60.0, 40.0)
    return FanOutReport(
        PLAN, tuple(FanOutRound(own, AckCost(clock, 60.0, processor - 60.0)) for clock, processor in shared)
    )


def test_ratio_is_median_of_rounds() -> None:
    assert report((110, 100), (900, 130), (120, 120)).ratios() == {"clock": 1.2, "processor": 1.2}


@pytest.mark.parametrize(("clock", "processor", "met"), [(150, 150, True), (151, 100, False), (100, 151, False)])
def test_wall_time_and_cpu_time_must_both_meet_target(clock: float, processor: float, met: bool) -> None:
    assert report((clock, processor)).met is met


def test_text_shows_verdict() -> None:
    assert has_line_with(text(report((110, 120))), 1.5, 1.1, 1.2)
    assert wording(text(report((110, 120)))) != wording(text(report((110, 160))))


def test_json_includes_verdict() -> None:
    assert json.loads(as_json(report((110, 120))))["target"] == {"ratio": 1.2, "wanted_ratio": 1.5, "met": True}


def test_backlog_counts_one_delivery_per_subscriber() -> None:
    assert (
        BacklogShape(20, 1_000, 500, fan_out=1_000).deliveries == BacklogShape(20_000, 1_000, 500).deliveries == 20_000
    )
