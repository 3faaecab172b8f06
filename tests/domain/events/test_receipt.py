"""When a receipt closes, and how its timeline is built."""

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.events.receipt import (
    STAGE_BY_STEP,
    Boundary,
    ReceiptOutcome,
    TimelineEntry,
    TimelineEvent,
    TimelineWhat,
    after,
    timeline,
)
from tests.support.models.receipt import closing_outcome

RECEIVED = datetime(2026, 9, 14, 9, 41, 7, 214_000, tzinfo=UTC)


def timeline_event(what: TimelineWhat, ms: float, consumer: str | None = None) -> TimelineEvent:
    return TimelineEvent(what, RECEIVED + timedelta(milliseconds=ms), consumer)


def test_receipt_closes_on_last_ack() -> None:
    assert [closing_outcome(3, acked) for acked in range(4)] == [None, None, None, ReceiptOutcome.DELIVERED]


def test_redriven_receipt_closes_as_delivered_after_redrive() -> None:
    assert closing_outcome(3, 3, redriven=True) is ReceiptOutcome.DELIVERED_AFTER_REDRIVE
    assert closing_outcome(3, 2, redriven=True) is None


def test_discarded_delivery_closes_receipt_incomplete() -> None:
    assert closing_outcome(3, 2, discarded=1, redriven=True) is ReceiptOutcome.CLOSED_INCOMPLETE
    assert closing_outcome(3, 1, discarded=1) is None
    assert closing_outcome(1, 0, discarded=1) is ReceiptOutcome.CLOSED_INCOMPLETE


def test_unrouted_event_stays_open_until_discarded() -> None:
    assert closing_outcome(0, 0) is None
    assert closing_outcome(0, 0, discarded=1) is ReceiptOutcome.CLOSED_INCOMPLETE


PROGRESS = st.integers(0, 8).flatmap(
    lambda expected: st.integers(0, max(expected, 1)).flatmap(
        lambda acked: st.tuples(st.just(expected), st.just(acked), st.integers(0, max(expected, 1) - acked))
    )
)


@settings(max_examples=25)
@given(PROGRESS, st.booleans())
def test_receipt_closes_exactly_when_nothing_is_outstanding(progress: tuple[int, int, int], redriven: bool) -> None:
    expected, acked, discarded = progress
    outcome = closing_outcome(expected, acked, discarded=discarded, redriven=redriven)
    assert (outcome is not None) == (acked + discarded == max(expected, 1))
    assert (outcome is ReceiptOutcome.CLOSED_INCOMPLETE) == (outcome is not None and discarded > 0)
    assert outcome is not ReceiptOutcome.DELIVERED_AFTER_REDRIVE or redriven


@settings(max_examples=25)
@given(PROGRESS, st.booleans())
def test_redrive_reopens_receipt_and_next_ack_closes_it(progress: tuple[int, int, int], redriven: bool) -> None:
    """Re-driving an acked or discarded delivery makes it the only outstanding one, so its ack closes the receipt."""
    expected, acked, discarded = progress
    if closing_outcome(expected, acked, discarded=discarded, redriven=redriven) is None:
        return
    acked, discarded = (acked, discarded - 1) if discarded else (acked - 1, 0)
    assert closing_outcome(expected, acked, discarded=discarded, redriven=True) is None
    after_the_ack = closing_outcome(expected, acked + 1, discarded=discarded, redriven=True)
    assert after_the_ack is (ReceiptOutcome.CLOSED_INCOMPLETE if discarded else ReceiptOutcome.DELIVERED_AFTER_REDRIVE)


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
