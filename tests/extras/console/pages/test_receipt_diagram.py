"""Test the geometry of the receipt diagram for arbitrary event histories."""

from collections.abc import Mapping
from datetime import timedelta
from itertools import pairwise
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.extras.ui.timeline.diagram import MARKER_WIDTH, MIN_WIDTH, Swimlane, scale_for, stage_summaries, swimlane
from relay.extras.ui.timeline.time_scale import LEFT, RIGHT, TimeScale, fit_scale
from relay.wording.timeline import steps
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
def diagrams(draw_value: st.DrawFn) -> list[Swimlane]:
    """Generate the swimlanes of a receipt in an arbitrary state."""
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
) -> list[Swimlane]:
    rendered_at = RECEIVED + timedelta(seconds=now)
    histories = [steps(document, each, attempt_log[each["id"]], rendered_at) for each in document["deliveries"]]
    return [swimlane(each, scale_for(document, histories)) for each in histories]


@settings(max_examples=80)
@given(diagrams())
def test_shapes_are_within_their_swimlane_and_in_time_order(swimlanes: list[Swimlane]) -> None:
    for drawn in swimlanes:
        assert all(LEFT <= each.x < each.end <= RIGHT for each in drawn.segments)
        assert all(LEFT <= each.x <= RIGHT for each in drawn.markers)
        assert all(before.x <= after.x for before, after in pairwise(drawn.segments))
        assert all(before.x <= after.x for before, after in pairwise(drawn.markers))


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
    assert all(after.x - before.x >= 12 for before, after in pairwise(ticks))


@pytest.mark.parametrize(("last", "is_linear"), [(64.6, True), (5_000.0, False)])
def test_long_durations_use_logarithmic_scale(last: float, is_linear: bool) -> None:
    scale = fit_scale(8.9, last)
    assert scale.is_linear is is_linear


def test_linear_scale_gives_equal_durations_equal_width() -> None:
    scale = TimeScale(100.0, is_linear=True)
    assert scale.x(50) - scale.x(25) == pytest.approx(scale.x(25) - scale.x(0), abs=0.02)


def test_many_attempts_are_thinned_out() -> None:
    attempt_log = [attempt(number, number * 9.0) for number in range(1, 1001)]
    (drawn,) = diagram_for(receipt(delivery(status="dead", attempts=1000)), {delivery()["id"]: attempt_log})
    assert len(drawn.segments) <= 2 * 100 / MIN_WIDTH
    assert all(after.x - before.x >= MARKER_WIDTH - 0.02 for before, after in pairwise(drawn.markers))


def test_each_resend_is_marked() -> None:
    again = tuple(timeline_entry("B4", "redriven", when, "ledger") for when in (5_000.0, 9_000.0))
    (drawn,) = diagram_for(receipt(delivery(), entries=again), {delivery()["id"]: []})
    assert [each.kind for each in drawn.markers].count("redriven") == 2


@pytest.mark.parametrize(
    ("document", "sent", "confirmed"),
    [
        (receipt(delivery(status="dead", reason="exhausted")), "stopped", "ahead"),
        (receipt(delivery(status="dead", reason="exhausted", boundary="B4")), "passed", "stopped"),
        (receipt(delivery(status="pending")), "ahead", "ahead"),
        (receipt(reason="no_route"), "stopped", "ahead"),
    ],
)
def test_stages_show_where_an_event_is(document: Mapping[str, Any], sent: str, confirmed: str) -> None:
    found = {each.stage.code: each.status for each in stage_summaries(document)}
    assert found == {"B1": "passed", "B2": "passed", "B3": sent, "B4": confirmed}


@pytest.mark.parametrize(("reason", "kind"), [("exhausted", "went"), ("endpoint_removed", "backoff")])
def test_final_segment_of_dead_letter_depends_on_reason(reason: str, kind: str) -> None:
    died = (timeline_entry("B3", "dead_lettered", 900.0, "ledger"),)
    dead = receipt(delivery(status="dead", reason=reason), entries=died)
    (drawn,) = diagram_for(dead, {delivery()["id"]: [attempt(1, 0.01)]})
    assert drawn.segments[-1].kind == kind
