"""Test the geometry of the receipt diagram for arbitrary event histories."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from itertools import pairwise
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.console.pages.receipts.diagram import LANE_HEIGHT, LANES_Y, PHASES, WIDTH, Drawing, Told, draw
from relay.console.pages.receipts.time_scale import LEFT, RIGHT, Scale, fitting
from relay.web.story.timeline import steps
from tests.support.receipts import RECEIVED, at, attempt, delivery, moment, receipt, wait

STATES = [
    ("pending", "retry"),
    ("pending", "rate_limit"),
    ("pending", "paused"),
    ("pending", None),
    ("in_flight", None),
    ("in_flight", "ack"),
    ("delivered", None),
    ("dead", None),
]

seconds = st.floats(-5.0, 400_000.0, allow_nan=False)


@st.composite
def attempts(drawn: st.DrawFn) -> list[dict[str, Any]]:
    """Generate attempts and deferrals with arbitrary times and durations."""
    made = []
    for number, when in enumerate(sorted(drawn(st.lists(seconds, max_size=10))), 1):
        kind = drawn(st.sampled_from(["retryable", "success", "permanent", "wait"]))
        took = drawn(st.floats(0.0, 30_000.0))
        phases = {"wait_ms": took / 7, "connect_ms": took / 5, "first_byte_ms": took / 3, "total_ms": took}
        made.append(wait(took / 100, when, "breaker") if kind == "wait" else attempt(number, when, kind, **phases))
    return made


@st.composite
def pictures(drawn: st.DrawFn) -> Drawing:
    """Generate the diagram of a receipt in an arbitrary state."""
    now = drawn(seconds)
    deliveries, tried = [], {}
    moments = [moment("B3", what, drawn(st.floats(7.0, 4e8)), "c0") for what in drawn(st.lists(_WHATS, max_size=12))]
    for number in range(drawn(st.integers(0, 2))):
        status, waits = drawn(st.sampled_from(STATES))
        due = at(drawn(seconds)) if status == "pending" and waits != "paused" else None
        name = f"c{number}" * drawn(st.sampled_from([1, 40]))
        made = delivery(id=str(number), consumer=name, status=status, waiting_for=waits, next_attempt_at=due)
        deliveries.append(made)
        tried[made["id"]] = drawn(attempts())
    return picture(receipt(*deliveries, moments=tuple(sorted(moments, key=lambda each: each["at_ms"]))), tried, now)


_WHATS = st.sampled_from(["acked", "dead_lettered", "redriven"])


def picture(shown: Mapping[str, Any], tried: Mapping[str, list[dict[str, Any]]], now: float = 60.0) -> Drawing:
    full = {"source": "billing", "journal_pos": "p07:1", "rules_version": 1, **shown}
    looked_at = RECEIVED + timedelta(seconds=now)
    told = [Told(each, steps(full, each, tried[each["id"]], looked_at), "waits") for each in full["deliveries"]]
    return draw(full, told, now * 1000)


@settings(max_examples=40)
@given(pictures())
def test_everything_lies_inside_of_the_picture(shown: Drawing) -> None:
    places = [*(tick.x for tick in shown.ticks), *(station.at_x for station in shown.stations)]
    places += [shown.routed_x, shown.accepted_x, shown.trunk_x, shown.closed_x, shown.now_x]
    places += [place for swimlane in shown.swimlanes for piece in swimlane.segments for place in (piece.x, piece.end)]
    places += [sign.x for swimlane in shown.swimlanes for sign in swimlane.markers]
    assert all(LEFT - 0.01 <= place <= RIGHT + 0.01 for place in places if place is not None)
    assert RIGHT < WIDTH
    assert shown.swimlanes_end < shown.height


@settings(max_examples=40)
@given(pictures())
def test_lanes_lie_below_each_other_and_what_is_theirs_lies_inside(shown: Drawing) -> None:
    assert [swimlane.top for swimlane in shown.swimlanes] == [
        LANES_Y + LANE_HEIGHT * number for number in range(len(shown.swimlanes))
    ]
    for swimlane in shown.swimlanes:
        highest = max((piece.height for piece in swimlane.segments), default=0.0)
        assert swimlane.top < swimlane.y - highest / 2
        assert swimlane.y + highest / 2 < swimlane.top + LANE_HEIGHT


@settings(max_examples=40)
@given(pictures())
def test_time_never_runs_back_in_a_lane(shown: Drawing) -> None:
    for swimlane in shown.swimlanes:
        assert all(before.x <= after.x for before, after in pairwise(swimlane.segments))
        assert all(before.x <= after.x for before, after in pairwise(swimlane.markers))
        assert all(piece.width > 0 for piece in swimlane.segments)


@settings(max_examples=40)
@given(pictures())
def test_there_are_four_boundaries_whatever_happened(shown: Drawing) -> None:
    assert [station.name[:2] for station in shown.stations] == ["B1", "B2", "B3", "B4"]


@given(st.floats(0.0, 1e6), st.floats(0.0, 1e10), st.lists(st.floats(-1e3, 1e11), min_size=2))
def test_a_scale_never_runs_back(begin: float, last: float, moments: list[float]) -> None:
    scale = fitting(begin, last)
    places = [scale.x(each) for each in sorted(moments)]
    assert places == sorted(places)
    assert all(LEFT <= place <= RIGHT for place in places)


@given(st.floats(0.0, 1e6), st.floats(0.0, 1e10))
def test_ticks_are_few_and_do_not_run_into_each_other(begin: float, last: float) -> None:
    ticks = fitting(begin, last).ticks()
    assert 1 <= len(ticks) <= 16
    assert all(after.x - before.x >= 60 for before, after in pairwise(ticks))


@pytest.mark.parametrize(("last", "is_linear"), [(64.6, True), (5_000.0, False)])
def test_what_takes_long_is_drawn_logarithmic_and_says_so(last: float, is_linear: bool) -> None:
    scale = fitting(8.9, last)
    assert scale.is_linear is is_linear
    assert scale.label != Scale(last, is_linear=not is_linear).label


def test_a_linear_scale_gives_equal_times_equal_room() -> None:
    scale = Scale(100.0, is_linear=True)
    assert scale.x(50) - scale.x(25) == pytest.approx(scale.x(25) - scale.x(0), abs=0.02)


def test_two_hundred_attempts_are_no_more_than_can_be_seen() -> None:
    tried = [attempt(number, number * 9.0) for number in range(1, 1001)]
    shown = picture(receipt(delivery(status="dead", attempts=1000)), {delivery()["id"]: tried})
    (swimlane,) = shown.swimlanes
    assert len(swimlane.segments) < 500
    assert len(swimlane.markers) < 120
    assert all(after.x - before.x >= 8.99 for before, after in pairwise(swimlane.markers))


def test_the_phases_of_an_attempt_are_told_apart_by_their_height() -> None:
    tried = [attempt(1, 0.01, "success", status_code=200)]
    (swimlane,) = picture(receipt(delivery(status="delivered")), {delivery()["id"]: tried}, 0.03).swimlanes
    heights = {piece.kind: piece.height for piece in swimlane.segments if piece.kind in {kind for kind, *_ in PHASES}}
    assert sorted(heights.values()) == sorted(set(heights.values()))
    assert list(heights) == ["wait", "connect", "send", "first-byte"]


def test_what_was_sent_again_loops_back_once_for_each_time() -> None:
    again = tuple(moment("B4", "redriven", when, "ledger") for when in (5_000.0, 9_000.0))
    assert picture(receipt(delivery(), moments=again), {delivery()["id"]: []}).redriven == 2


def test_a_dead_letter_stops_at_b3_though_the_event_has_come_there() -> None:
    shown = picture(receipt(delivery(status="dead", reason="exhausted")), {delivery()["id"]: []})
    assert [(each.reached, each.passage) for each in shown.stations][2] == ("passed", "stopped")


@pytest.mark.parametrize(("reason", "kind"), [("exhausted", "stopped"), ("endpoint_removed", "backoff")])
def test_from_a_last_failure_to_its_dead_letter_nothing_is_drawn_as_going_on(reason: str, kind: str) -> None:
    died = (moment("B3", "dead_lettered", 900.0, "ledger"),)
    dead = receipt(delivery(status="dead", reason=reason), moments=died)
    (swimlane,) = picture(dead, {delivery()["id"]: [attempt(1, 0.01)]}).swimlanes
    assert swimlane.segments[-1].kind == kind


def test_what_nobody_wanted_does_not_come_to_b3() -> None:
    shown = picture(receipt(reason="no_route"), {})
    assert [(each.reached, each.passage) for each in shown.stations][2] == ("stopped", "stopped")
