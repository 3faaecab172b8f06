"""Tests for the steps of a delivery's timeline, with and without clock skew."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import timedelta
from itertools import pairwise
from typing import Any

from relay.web.story.timeline import Line, Mark, Step, steps, waits
from tests.support.receipts import RECEIVED, attempt, delivery, moment, receipt


def told(shown: Any, *attempts: Any, now: float = 60.0) -> Sequence[Step]:
    """Return the steps that have a mark."""
    (owed,) = shown["deliveries"]
    return [each for each in steps(shown, owed, attempts, RECEIVED + timedelta(seconds=now)) if each.mark]


def delivered(ms: float) -> Any:
    return receipt(delivery(status="delivered", attempts=1), moments=(moment("B4", "acked", ms, "ledger"),))


def test_an_attempt_runs_from_its_claim_to_its_end() -> None:
    """The API reports when the request was sent and how long after the claim that was."""
    (received, _) = told(receipt(delivery()), attempt(1, 2.0, "success", wait_ms=300.0, total_ms=40.0))
    assert (received.start, received.end) == (1700.0, 2040.0)


def test_an_attempt_that_outlasts_its_own_ack_by_the_clocks_ends_with_it() -> None:
    took = {"wait_ms": 35.0, "total_ms": 30.0}
    received, acked = told(delivered(46.0), attempt(1, 0.025, "success", **took))
    assert (received.mark, received.start, received.end) == (Mark.RECEIVED, 7.0, 46.0)
    assert (acked.mark, acked.start) == (Mark.ACKED, 46.0)


def test_an_attempt_that_begins_after_its_own_ack_by_the_clocks_stands_where_that_is() -> None:
    received, acked = told(delivered(20.0), attempt(1, 0.025, "success"))
    assert (received.start, received.end, acked.end) == (20.0, 20.0, 20.0)


def test_an_ack_that_came_while_the_attempt_went_on_is_told_before_its_answer() -> None:
    acked, received = told(delivered(50.0), attempt(1, 0.02, "success", wait_ms=0.0, total_ms=4000.0))
    assert (acked.mark, received.mark) == (Mark.ACKED, Mark.RECEIVED)
    assert (acked.end, received.end) == (50.0, 4020.0)


def test_an_attempt_of_the_next_generation_is_not_the_one_that_ended_the_last() -> None:
    again = receipt(
        delivery(status="delivered", attempts=2, generation=1),
        moments=(
            moment("B3", "dead_lettered", 30.0, "ledger"),
            moment("B4", "redriven", 40.0, "ledger"),
            moment("B4", "acked", 70.0, "ledger"),
        ),
    )
    made = told(again, attempt(1, 0.01, total_ms=25.0), attempt(2, 0.045, "success", generation=1, total_ms=20.0))
    assert [(each.mark, each.end) for each in made] == [
        (Mark.FAILED, 30.0),
        (Mark.DEAD, 30.0),
        (Mark.REDRIVEN, 40.0),
        (Mark.RECEIVED, 65.0),
        (Mark.ACKED, 70.0),
    ]


def test_steps_never_run_back() -> None:
    made = told(delivered(8.0), attempt(1, -5.0, "success"), attempt(2, 0.001), now=-9.0)
    assert all(before.end <= after.start for before, after in pairwise(made))


def test_the_time_between_two_attempts_is_a_backoff_and_after_an_ack_nothing() -> None:
    pending = receipt(delivery(attempts=2, waiting_for="retry"))
    made = steps(pending, pending["deliveries"][0], [attempt(1, 0.01), attempt(2, 2.0)], RECEIVED)
    assert [why for _, gap, why in waits(made) if why] == ["backoff"]
    assert told(delivered(30.0), attempt(1, 0.01, "success"))[-1].then is Line.NOTHING
