"""Endpoint health statistics: the time window, success rates, time buckets and failure groups."""

from datetime import UTC, datetime, timedelta
from uuid import UUID

from hypothesis import given
from hypothesis import strategies as st

from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.endpoints.health import (
    TIME_BUCKETS,
    RecentAttempt,
    failures,
    rates,
    time_buckets,
    window_start,
)

NOW = datetime(2026, 11, 30, 9, tzinfo=UTC)
HOUR = 3600.0


def attempt(
    seconds_ago: float,
    outcome_class: OutcomeClass = OutcomeClass.SUCCESS,
    *,
    reason: str | None = None,
    total_ms: float | None = 10.0,
    index: int = 0,
) -> RecentAttempt:
    at = NOW - timedelta(seconds=seconds_ago)
    return RecentAttempt(at, outcome_class, reason, None, None, total_ms, UUID(int=index), UUID(int=index + 1))


def test_window_is_full_length_below_sample_limit() -> None:
    since = window_start([attempt(1), attempt(2)], now=NOW, window_seconds=HOUR, limit=3)
    assert since == NOW - timedelta(hours=1)


def test_window_starts_at_oldest_sample_above_limit() -> None:
    since = window_start([attempt(1), attempt(2), attempt(3)], now=NOW, window_seconds=HOUR, limit=2)
    assert since == NOW - timedelta(seconds=2)


def test_old_attempts_do_not_extend_window() -> None:
    since = window_start([attempt(7200), attempt(7201)], now=NOW, window_seconds=HOUR, limit=2)
    assert since == NOW - timedelta(hours=1)


def test_deferral_is_not_counted_as_attempt() -> None:
    found = rates([attempt(1), attempt(2, OutcomeClass.DEFERRED)], since=NOW - timedelta(hours=1), until=NOW)
    assert (found.attempts, found.succeeded, found.success_rate) == (1, 1, 1.0)


def test_attempts_before_window_are_ignored() -> None:
    found = rates([attempt(1), attempt(60, OutcomeClass.RETRYABLE)], since=NOW - timedelta(seconds=30), until=NOW)
    assert (found.attempts, found.succeeded) == (1, 1)


def test_no_attempts_give_no_rate_or_latency() -> None:
    found = rates([], since=NOW, until=NOW)
    assert (found.success_rate, found.p50_ms, found.p95_ms) == (None, None, None)


def test_attempt_without_duration_does_not_affect_quantiles() -> None:
    lost = attempt(1, OutcomeClass.RETRYABLE, total_ms=None)
    found = rates([lost, attempt(2, total_ms=4.0)], since=NOW - timedelta(hours=1), until=NOW)
    assert (found.attempts, found.p50_ms, found.p95_ms) == (2, 4.0, 4.0)


@given(st.lists(st.tuples(st.floats(0, HOUR), st.sampled_from(OutcomeClass))))
def test_every_attempt_is_in_exactly_one_bucket(samples: list[tuple[float, OutcomeClass]]) -> None:
    attempts = [attempt(seconds, kind) for seconds, kind in samples]
    buckets = time_buckets(attempts, since=NOW - timedelta(hours=1), until=NOW)
    assert len(buckets) == TIME_BUCKETS
    for kind in OutcomeClass:
        assert sum(bucket.counts[kind] for bucket in buckets) == sum(each.outcome_class is kind for each in attempts)


def test_attempt_is_in_bucket_of_its_time() -> None:
    buckets = time_buckets([attempt(HOUR), attempt(0), attempt(2 * HOUR)], since=NOW - timedelta(hours=1), until=NOW)
    assert [index for index, bucket in enumerate(buckets) if bucket.counts[OutcomeClass.SUCCESS]] == [
        0,
        TIME_BUCKETS - 1,
    ]


def test_zero_length_window_uses_last_bucket() -> None:
    buckets = time_buckets([attempt(0)], since=NOW, until=NOW)
    assert buckets[-1].counts[OutcomeClass.SUCCESS] == 1


def test_failures_are_grouped_by_cause_with_latest_example() -> None:
    kind = OutcomeClass.RETRYABLE
    found = failures(
        [
            attempt(1, kind, reason="rare", index=1),
            attempt(2, kind, reason="often", index=2),
            attempt(3),
            attempt(4, kind, reason="often", index=4),
            attempt(5, OutcomeClass.DEFERRED, reason="breaker"),
            attempt(6, OutcomeClass.PERMANENT, reason="often", index=6),
        ]
    )
    groups = [(each.cause.outcome_class, each.cause.reason, each.count, each.delivery_id.int) for each in found]
    assert groups == [(kind, "often", 2, 2), (kind, "rare", 1, 1), (OutcomeClass.PERMANENT, "often", 1, 6)]


def test_durations_and_sizes_do_not_split_a_cause() -> None:
    reasons = [
        "Failed to connect to a.example port 443 after 12 ms: Couldn't connect to server",
        "Failed to connect to a.example port 443 after 0 ms: Couldn't connect to server",
        "Operation timed out after 10001 milliseconds with 7 out of 90 bytes received",
        "Operation timed out after 10000 milliseconds with 0 out of 512 bytes received",
        "Failed to connect to a.example port 8443 after 0 ms: Couldn't connect to server",
    ]
    found = failures(attempt(age, OutcomeClass.RETRYABLE, reason=reason) for age, reason in enumerate(reasons))
    assert [(each.cause.reason, each.count) for each in found] == [(reasons[0], 2), (reasons[2], 2), (reasons[4], 1)]
