"""Test the geometry of the receipt diagram for arbitrary event histories."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from itertools import pairwise
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.ui.timeline.diagram import (
    PHASES,
    SWIMLANE_HEIGHT,
    SWIMLANES_Y,
    WIDTH,
    DeliveryTimeline,
    Diagram,
    draw,
)
from relay.ui.timeline.time_scale import LEFT, RIGHT, TimeScale, fit_scale
from relay.web.story.timeline import steps
from tests.support.receipts import RECEIVED, at, attempt, deferral, delivery, receipt, timeline_entry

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
def attempts(draw_value: st.DrawFn) -> list[dict[str, Any]]:
    """Generate attempts and deferrals with arbitrary times and durations."""
    generated = []
    for number, when in enumerate(sorted(draw_value(st.lists(seconds, max_size=10))), 1):
        kind = draw_value(st.sampled_from(["retryable", "success", "permanent", "wait"]))
        duration_ms = draw_value(st.floats(0.0, 30_000.0))
        phases = {
            "wait_ms": duration_ms / 7,
            "connect_ms": duration_ms / 5,
            "first_byte_ms": duration_ms / 3,
            "total_ms": duration_ms,
        }
        generated.append(
            deferral(duration_ms / 100, when, "breaker") if kind == "wait" else attempt(number, when, kind, **phases)
        )
    return generated


@st.composite
def diagrams(draw_value: st.DrawFn) -> Diagram:
    """Generate the diagram of a receipt in an arbitrary state."""
    now = draw_value(seconds)
    deliveries, attempt_log = [], {}
    moments = [
        timeline_entry("B3", what, draw_value(st.floats(7.0, 4e8)), "c0")
        for what in draw_value(st.lists(_MILESTONES, max_size=12))
    ]
    for number in range(draw_value(st.integers(0, 2))):
        status, waits = draw_value(st.sampled_from(STATES))
        due = at(draw_value(seconds)) if status == "pending" and waits != "paused" else None
        name = f"c{number}" * draw_value(st.sampled_from([1, 40]))
        generated = delivery(id=str(number), consumer=name, status=status, waiting_for=waits, next_attempt_at=due)
        deliveries.append(generated)
        attempt_log[generated["id"]] = draw_value(attempts())
    return diagram_for(
        receipt(*deliveries, entries=tuple(sorted(moments, key=lambda each: each["at_ms"]))), attempt_log, now
    )


_MILESTONES = st.sampled_from(["acked", "dead_lettered", "redriven"])


def diagram_for(
    document: Mapping[str, Any], attempt_log: Mapping[str, list[dict[str, Any]]], now: float = 60.0
) -> Diagram:
    full = {"source": "billing", "journal_pos": "p07:1", "rules_version": 1, **document}
    rendered_at = RECEIVED + timedelta(seconds=now)
    stories = [
        DeliveryTimeline(each, steps(full, each, attempt_log[each["id"]], rendered_at), "waits")
        for each in full["deliveries"]
    ]
    return draw(full, stories, now * 1000)


@settings(max_examples=40)
@given(diagrams())
def test_all_elements_are_within_bounds(drawing: Diagram) -> None:
    positions = [*(tick.x for tick in drawing.ticks), *(station.at_x for station in drawing.stations)]
    positions += [drawing.routed_x, drawing.trunk_x, drawing.closed_x, drawing.now_x]
    positions += [
        position
        for swimlane in drawing.swimlanes
        for segment in swimlane.segments
        for position in (segment.x, segment.end)
    ]
    positions += [marker.x for swimlane in drawing.swimlanes for marker in swimlane.markers]
    assert all(LEFT - 0.01 <= position <= RIGHT + 0.01 for position in positions if position is not None)
    assert RIGHT < WIDTH
    assert drawing.swimlanes_end < drawing.height


@settings(max_examples=40)
@given(diagrams())
def test_swimlanes_are_stacked_and_contain_their_segments(drawing: Diagram) -> None:
    assert [swimlane.top for swimlane in drawing.swimlanes] == [
        SWIMLANES_Y + SWIMLANE_HEIGHT * number for number in range(len(drawing.swimlanes))
    ]
    for swimlane in drawing.swimlanes:
        highest = max((segment.height for segment in swimlane.segments), default=0.0)
        assert swimlane.top < swimlane.y - highest / 2
        assert swimlane.y + highest / 2 < swimlane.top + SWIMLANE_HEIGHT


@settings(max_examples=40)
@given(diagrams())
def test_swimlane_elements_are_in_time_order(drawing: Diagram) -> None:
    for swimlane in drawing.swimlanes:
        assert all(before.x <= after.x for before, after in pairwise(swimlane.segments))
        assert all(before.x <= after.x for before, after in pairwise(swimlane.markers))
        assert all(segment.width > 0 for segment in swimlane.segments)


@settings(max_examples=40)
@given(diagrams())
def test_diagram_always_has_four_stages(drawing: Diagram) -> None:
    assert [station.name[:2] for station in drawing.stations] == ["B1", "B2", "B3", "B4"]


@given(st.floats(0.0, 1e6), st.floats(0.0, 1e10), st.lists(st.floats(-1e3, 1e11), min_size=2))
def test_scale_is_monotonic(begin: float, last: float, moments: list[float]) -> None:
    scale = fit_scale(begin, last)
    positions = [scale.x(each) for each in sorted(moments)]
    assert positions == sorted(positions)
    assert all(LEFT <= position <= RIGHT for position in positions)


@given(st.floats(0.0, 1e6), st.floats(0.0, 1e10))
def test_ticks_are_few_and_do_not_overlap(begin: float, last: float) -> None:
    ticks = fit_scale(begin, last).ticks()
    assert 1 <= len(ticks) <= 16
    assert all(after.x - before.x >= 60 for before, after in pairwise(ticks))


@pytest.mark.parametrize(("last", "is_linear"), [(64.6, True), (5_000.0, False)])
def test_long_durations_use_labeled_logarithmic_scale(last: float, is_linear: bool) -> None:
    scale = fit_scale(8.9, last)
    assert scale.is_linear is is_linear
    assert scale.label != TimeScale(last, is_linear=not is_linear).label


def test_linear_scale_gives_equal_durations_equal_width() -> None:
    scale = TimeScale(100.0, is_linear=True)
    assert scale.x(50) - scale.x(25) == pytest.approx(scale.x(25) - scale.x(0), abs=0.02)


def test_many_attempts_are_thinned_out() -> None:
    attempt_log = [attempt(number, number * 9.0) for number in range(1, 1001)]
    drawing = diagram_for(receipt(delivery(status="dead", attempts=1000)), {delivery()["id"]: attempt_log})
    (swimlane,) = drawing.swimlanes
    assert len(swimlane.segments) < 500
    assert len(swimlane.markers) < 120
    assert all(after.x - before.x >= 8.99 for before, after in pairwise(swimlane.markers))


def test_attempt_phases_have_distinct_heights() -> None:
    attempt_log = [attempt(1, 0.01, "success", status_code=200)]
    (swimlane,) = diagram_for(receipt(delivery(status="delivered")), {delivery()["id"]: attempt_log}, 0.03).swimlanes
    heights = {
        segment.kind: segment.height for segment in swimlane.segments if segment.kind in {kind for kind, *_ in PHASES}
    }
    assert sorted(heights.values()) == sorted(set(heights.values()))
    assert list(heights) == ["wait", "connect", "send", "first-byte"]


def test_each_redrive_is_counted() -> None:
    again = tuple(timeline_entry("B4", "redriven", when, "ledger") for when in (5_000.0, 9_000.0))
    assert diagram_for(receipt(delivery(), entries=again), {delivery()["id"]: []}).redriven == 2


def test_dead_letter_reaches_b3_and_stops() -> None:
    drawing = diagram_for(receipt(delivery(status="dead", reason="exhausted")), {delivery()["id"]: []})
    assert [(each.reached, each.passage) for each in drawing.stations][2] == ("passed", "stopped")


@pytest.mark.parametrize(("reason", "kind"), [("exhausted", "stopped"), ("endpoint_removed", "backoff")])
def test_final_segment_of_dead_letter_depends_on_reason(reason: str, kind: str) -> None:
    died = (timeline_entry("B3", "dead_lettered", 900.0, "ledger"),)
    dead = receipt(delivery(status="dead", reason=reason), entries=died)
    (swimlane,) = diagram_for(dead, {delivery()["id"]: [attempt(1, 0.01)]}).swimlanes
    assert swimlane.segments[-1].kind == kind


def test_unrouted_event_does_not_reach_b3() -> None:
    drawing = diagram_for(receipt(reason="no_route"), {})
    assert [(each.reached, each.passage) for each in drawing.stations][2] == ("stopped", "stopped")
