"""Endpoint health statistics: the time window, success rates, time buckets and failure groups."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from uuid import UUID

from hypothesis import given
from hypothesis import strategies as st

from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.endpoints.health import (
    SLOTS,
    RecentAttempt,
    failures,
    newest,
    rates,
    slots,
)

NOW = datetime(2026, 11, 30, 9, tzinfo=UTC)
HOUR = 3600.0


def attempt(
    seconds_ago: float,
    outcome_class: OutcomeClass = OutcomeClass.SUCCESS,
    *,
    reason: str | None = None,
    total_ms: float | None = 10.0,
    place: int = 0,
) -> RecentAttempt:
    at = NOW - timedelta(seconds=seconds_ago)
    return RecentAttempt(at, outcome_class, reason, None, None, total_ms, UUID(int=place), UUID(int=place + 1))


def test_few_attempts_are_all_there_were_in_the_time_that_was_asked_for() -> None:
    since = newest([attempt(1), attempt(2)], now=NOW, within_seconds=HOUR, most=3)
    assert since == NOW - timedelta(hours=1)


def test_many_attempts_are_all_there_were_since_the_last_of_the_first_ones() -> None:
    since = newest([attempt(1), attempt(2), attempt(3)], now=NOW, within_seconds=HOUR, most=2)
    assert since == NOW - timedelta(seconds=2)


def test_attempts_from_before_the_time_do_not_lengthen_it() -> None:
    since = newest([attempt(7200), attempt(7201)], now=NOW, within_seconds=HOUR, most=2)
    assert since == NOW - timedelta(hours=1)


def test_a_wait_at_a_gate_is_no_attempt() -> None:
    found = rates([attempt(1), attempt(2, OutcomeClass.DEFERRED)], since=NOW - timedelta(hours=1), until=NOW)
    assert (found.attempts, found.succeeded, found.success_rate) == (1, 1, 1.0)


def test_what_is_older_does_not_count() -> None:
    found = rates([attempt(1), attempt(60, OutcomeClass.RETRYABLE)], since=NOW - timedelta(seconds=30), until=NOW)
    assert (found.attempts, found.succeeded) == (1, 1)


def test_without_an_attempt_there_is_no_rate_and_no_time() -> None:
    found = rates([], since=NOW, until=NOW)
    assert (found.success_rate, found.p50_ms, found.p95_ms) == (None, None, None)


def test_an_attempt_without_a_time_counts_and_bends_no_quantile() -> None:
    lost = attempt(1, OutcomeClass.RETRYABLE, total_ms=None)
    found = rates([lost, attempt(2, total_ms=4.0)], since=NOW - timedelta(hours=1), until=NOW)
    assert (found.attempts, found.p50_ms, found.p95_ms) == (2, 4.0, 4.0)


@given(st.lists(st.tuples(st.floats(0, HOUR), st.sampled_from(OutcomeClass))))
def test_every_attempt_of_the_stretch_lies_in_one_slot(made: list[tuple[float, OutcomeClass]]) -> None:
    attempts = [attempt(seconds, kind) for seconds, kind in made]
    parts = slots(attempts, since=NOW - timedelta(hours=1), until=NOW)
    assert len(parts) == SLOTS
    for kind in OutcomeClass:
        assert sum(part.counts[kind] for part in parts) == sum(each.outcome_class is kind for each in attempts)


def test_an_attempt_lies_in_the_slot_of_its_time() -> None:
    parts = slots([attempt(HOUR), attempt(0), attempt(2 * HOUR)], since=NOW - timedelta(hours=1), until=NOW)
    assert [place for place, part in enumerate(parts) if part.counts[OutcomeClass.SUCCESS]] == [0, SLOTS - 1]


def test_a_stretch_of_no_length_has_all_at_its_end() -> None:
    parts = slots([attempt(0)], since=NOW, until=NOW)
    assert parts[-1].counts[OutcomeClass.SUCCESS] == 1


def test_failures_of_one_cause_are_one_group_with_its_last_one() -> None:
    kind = OutcomeClass.RETRYABLE
    found = failures(
        [
            attempt(1, kind, reason="rare", place=1),
            attempt(2, kind, reason="often", place=2),
            attempt(3),
            attempt(4, kind, reason="often", place=4),
            attempt(5, OutcomeClass.DEFERRED, reason="breaker"),
            attempt(6, OutcomeClass.PERMANENT, reason="often", place=6),
        ]
    )
    told = [(each.cause.outcome_class, each.cause.reason, each.count, each.delivery_id.int) for each in found]
    assert told == [(kind, "often", 2, 2), (kind, "rare", 1, 1), (OutcomeClass.PERMANENT, "often", 1, 6)]
