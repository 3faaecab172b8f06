"""Tests for the steps of a delivery's timeline, with and without clock skew."""

from collections.abc import Sequence
from datetime import timedelta
from itertools import pairwise
from typing import Any

from relay.wording.timeline import Interval, Milestone, Step, steps, waits
from tests.support.receipts import RECEIVED, attempt, delivery, receipt, timeline_entry


def marked_steps(view: Any, *attempts: Any, now: float = 60.0) -> Sequence[Step]:
    """Return the steps that have a mark."""
    (delivery,) = view["deliveries"]
    return [each for each in steps(view, delivery, attempts, RECEIVED + timedelta(seconds=now)) if each.mark]


def delivered(ms: float) -> Any:
    return receipt(delivery(status="delivered", attempts=1), entries=(timeline_entry("B4", "acked", ms, "ledger"),))


def test_attempt_spans_claim_to_end() -> None:
    """The API reports when the request was sent and how long after the claim that was."""
    (received, _) = marked_steps(receipt(delivery()), attempt(1, 2.0, "success", wait_ms=300.0, total_ms=40.0))
    assert (received.start, received.end) == (1700.0, 2040.0)


def test_attempt_ending_after_its_ack_is_clamped() -> None:
    timings = {"wait_ms": 35.0, "total_ms": 30.0}
    received, acked = marked_steps(delivered(46.0), attempt(1, 0.025, "success", **timings))
    assert (received.mark, received.start, received.end) == (Milestone.RECEIVED, 7.0, 46.0)
    assert (acked.mark, acked.start) == (Milestone.ACKED, 46.0)


def test_attempt_starting_after_its_ack_is_clamped() -> None:
    received, acked = marked_steps(delivered(20.0), attempt(1, 0.025, "success"))
    assert (received.start, received.end, acked.end) == (20.0, 20.0, 20.0)


def test_ack_during_attempt_precedes_response() -> None:
    acked, received = marked_steps(delivered(50.0), attempt(1, 0.02, "success", wait_ms=0.0, total_ms=4000.0))
    assert (acked.mark, received.mark) == (Milestone.ACKED, Milestone.RECEIVED)
    assert (acked.end, received.end) == (50.0, 4020.0)


def test_attempts_stay_within_their_generation() -> None:
    again = receipt(
        delivery(status="delivered", attempts=2, generation=1),
        entries=(
            timeline_entry("B3", "dead_lettered", 30.0, "ledger"),
            timeline_entry("B4", "redriven", 40.0, "ledger"),
            timeline_entry("B4", "acked", 70.0, "ledger"),
        ),
    )
    result = marked_steps(
        again, attempt(1, 0.01, total_ms=25.0), attempt(2, 0.045, "success", generation=1, total_ms=20.0)
    )
    assert [(each.mark, each.end) for each in result] == [
        (Milestone.FAILED, 30.0),
        (Milestone.DEAD, 30.0),
        (Milestone.REDRIVEN, 40.0),
        (Milestone.RECEIVED, 65.0),
        (Milestone.ACKED, 70.0),
    ]


def test_steps_never_go_backward() -> None:
    result = marked_steps(delivered(8.0), attempt(1, -5.0, "success"), attempt(2, 0.001), now=-9.0)
    assert all(before.end <= after.start for before, after in pairwise(result))


def test_gap_is_backoff_between_attempts_and_empty_after_ack() -> None:
    pending = receipt(delivery(attempts=2, waiting_for="retry"))
    result = steps(pending, pending["deliveries"][0], [attempt(1, 0.01), attempt(2, 2.0)], RECEIVED)
    assert [why for _, gap, why in waits(result) if why] == ["backoff"]
    assert marked_steps(delivered(30.0), attempt(1, 0.01, "success"))[-1].then is Interval.NOTHING


def test_simultaneous_steps_follow_the_order_of_redrives() -> None:
    history = ("dead_lettered", "redriven", "dead_lettered", "redriven", "acked")
    again = receipt(
        delivery(status="delivered", attempts=3, generation=2),
        entries=tuple(timeline_entry("B4", what, 500.0, "ledger") for what in history),
    )
    instant = {"wait_ms": 0.0, "total_ms": 0.0}
    result = marked_steps(
        again,
        attempt(1, 0.5, **instant),
        attempt(2, 0.5, generation=1, **instant),
        attempt(3, 0.5, "success", generation=2, **instant),
    )
    failed_then_redriven = [Milestone.FAILED, Milestone.DEAD, Milestone.REDRIVEN]
    assert [each.mark for each in result] == [*failed_then_redriven * 2, Milestone.RECEIVED, Milestone.ACKED]
