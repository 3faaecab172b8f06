"""How a receipt's timeline is built."""

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.events.receipt import (
    STAGE_BY_STEP,
    Boundary,
    TimelineEntry,
    TimelineEvent,
    TimelineWhat,
    after,
    timeline,
)

RECEIVED = datetime(2026, 9, 14, 9, 41, 7, 214_000, tzinfo=UTC)


def timeline_event(what: TimelineWhat, ms: float, consumer: str | None = None) -> TimelineEvent:
    return TimelineEvent(what, RECEIVED + timedelta(milliseconds=ms), consumer)


def test_every_timeline_step_has_stage() -> None:
    assert set(STAGE_BY_STEP) == set(TimelineWhat)
    assert set(STAGE_BY_STEP.values()) == set(Boundary)


def test_timeline_orders_steps_from_check_to_close() -> None:
    entries = timeline(
        RECEIVED,
        [
            timeline_event(TimelineWhat.CLOSED, 64.125),
            timeline_event(TimelineWhat.ACKED, 64.125, "email"),
            timeline_event(TimelineWhat.ACKED, 31.0, "ledger"),
            timeline_event(TimelineWhat.ROUTED, 1.5),
            timeline_event(TimelineWhat.COMMITTED, 8.5),
            TimelineEvent(TimelineWhat.RECEIPT_ASSIGNED, after(RECEIVED, 2_125)),
            TimelineEvent(TimelineWhat.CHECKED, after(RECEIVED, 1_750)),
        ],
    )

    assert [(e.boundary.value, e.what.value, e.at_ms, e.consumer) for e in entries] == [
        ("B1", "checked", 1.75, None),
        ("B1", "receipt_assigned", 2.125, None),
        ("B2", "committed", 8.5, None),
        ("B3", "routed", 8.5, None),
        ("B4", "acked", 31.0, "ledger"),
        ("B4", "acked", 64.125, "email"),
        ("B4", "closed", 64.125, None),
    ]


def test_redrive_is_between_dead_letter_and_ack() -> None:
    entries = timeline(
        RECEIVED,
        [
            timeline_event(TimelineWhat.ACKED, 900, "email"),
            timeline_event(TimelineWhat.REDRIVEN, 800, "email"),
            timeline_event(TimelineWhat.DEAD_LETTERED, 700, "email"),
        ],
    )

    assert [e.what for e in entries] == [TimelineWhat.DEAD_LETTERED, TimelineWhat.REDRIVEN, TimelineWhat.ACKED]


def test_timeline_is_monotonic_despite_slow_database_clock() -> None:
    entries = timeline(
        RECEIVED,
        [
            timeline_event(TimelineWhat.COMMITTED, -990),
            timeline_event(TimelineWhat.CHECKED, 1.75),
            timeline_event(TimelineWhat.ACKED, -900),
        ],
    )

    assert entries == (
        TimelineEntry(Boundary.B1, TimelineWhat.CHECKED, 1.75),
        TimelineEntry(Boundary.B2, TimelineWhat.COMMITTED, 1.75),
        TimelineEntry(Boundary.B4, TimelineWhat.ACKED, 1.75),
    )


@pytest.mark.parametrize("shift", [-5000, 0, 5000])
def test_timeline_without_events_is_empty(shift: int) -> None:
    assert timeline(RECEIVED + timedelta(milliseconds=shift), []) == ()


@settings(max_examples=40)
@given(st.lists(st.builds(timeline_event, st.sampled_from(TimelineWhat), st.integers(-1000, 1000)), max_size=8))
def test_timeline_is_complete_and_monotonic(events: list[TimelineEvent]) -> None:
    entries = timeline(RECEIVED, events)

    times = [entry.at_ms for entry in entries]
    assert sorted(e.what for e in entries) == sorted(m.what for m in events)
    assert times == sorted(times)
    assert all(at_ms >= 0 for at_ms in times)
