"""Summarize an endpoint's recent attempts: success rate, latency and failure causes.

A deferral (a postponed send) is not an attempt, so it does not affect the success rate.
"""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.signals import quantile

MAX_BACKLOG_COUNT = 1_000
"""The counts in an endpoint's health stop at this number."""

TIME_BUCKETS = 30

_MEASUREMENT = re.compile(r"\b\d+(?:\.\d+)?(?= ?(?:ms|milliseconds?|s|seconds?|bytes?|out of)\b)")
"""A duration or size in an error's text, as in "Failed to connect after 3 ms". It differs between attempts."""


class RecentAttempt(NamedTuple):
    """A recent delivery attempt to an endpoint, or a record that a delivery was postponed."""

    at: datetime
    outcome_class: OutcomeClass
    reason: str | None
    status_code: int | None
    error_class: str | None
    total_ms: float | None
    delivery_id: UUID
    receipt_id: UUID


class FailureCause(NamedTuple):
    """The fields by which failures are grouped. Grouping ignores the durations and sizes in `reason`."""

    outcome_class: OutcomeClass
    reason: str | None
    status_code: int | None
    error_class: str | None


@dataclass(frozen=True, slots=True)
class FailureGroup:
    """Failed attempts with the same cause. The cause's text and the IDs are those of the most recent failure."""

    cause: FailureCause
    count: int
    last_at: datetime
    receipt_id: UUID
    delivery_id: UUID


@dataclass(frozen=True, slots=True)
class TimeBucket:
    """The number of attempts per outcome class in the interval that starts at `at`."""

    at: datetime
    counts: dict[OutcomeClass, int]


@dataclass(frozen=True, slots=True)
class AttemptStats:
    """Statistics for the attempts in a time window. The percentiles are None if no attempt has a duration."""

    since: datetime
    until: datetime
    attempts: int
    succeeded: int
    p50_ms: float | None
    p95_ms: float | None

    @property
    def success_rate(self) -> float | None:
        return self.succeeded / self.attempts if self.attempts else None


def window_start(attempts: Sequence[RecentAttempt], *, now: datetime, window_seconds: float, limit: int) -> datetime:
    """Return the start of the time window for which `attempts` (newest first) is complete.

    This is normally `window_seconds` before `now`. If the list was truncated at `limit` entries, the window starts
    later, because older attempts are missing.
    """
    bound = now - timedelta(seconds=window_seconds)
    return max(bound, attempts[limit - 1].at) if len(attempts) >= limit else bound


def rates(attempts: Iterable[RecentAttempt], *, since: datetime, until: datetime) -> AttemptStats:
    """Return statistics for the attempts that started at or after `since`."""
    in_window = (attempt for attempt in attempts if attempt.at >= since)
    counted = [attempt for attempt in in_window if attempt.outcome_class is not OutcomeClass.DEFERRED]
    times = [attempt.total_ms for attempt in counted if attempt.total_ms is not None]
    return AttemptStats(
        since=since,
        until=until,
        attempts=len(counted),
        succeeded=sum(attempt.outcome_class is OutcomeClass.SUCCESS for attempt in counted),
        p50_ms=quantile(times, 0.5) if times else None,
        p95_ms=quantile(times, 0.95) if times else None,
    )


def time_buckets(attempts: Iterable[RecentAttempt], *, since: datetime, until: datetime) -> list[TimeBucket]:
    """Split the period into `TIME_BUCKETS` equal intervals, and count the attempts and deferrals in each."""
    length = (until - since) / TIME_BUCKETS
    counts: list[Counter[OutcomeClass]] = [Counter() for _ in range(TIME_BUCKETS)]
    for attempt in attempts:
        if since <= attempt.at <= until:
            index = int((attempt.at - since) / length) if length else TIME_BUCKETS - 1
            counts[min(index, TIME_BUCKETS - 1)][attempt.outcome_class] += 1
    return [
        TimeBucket(since + index * length, {kind: counter[kind] for kind in OutcomeClass})
        for index, counter in enumerate(counts)
    ]


def failures(attempts: Iterable[RecentAttempt]) -> list[FailureGroup]:
    """Group failures by cause, most frequent first. `attempts` must be ordered newest first."""
    last: dict[FailureCause, RecentAttempt] = {}
    counts: Counter[FailureCause] = Counter()
    for attempt in attempts:
        if attempt.outcome_class in {OutcomeClass.RETRYABLE, OutcomeClass.PERMANENT}:
            reason = None if attempt.reason is None else _MEASUREMENT.sub("", attempt.reason)
            cause = FailureCause(attempt.outcome_class, reason, attempt.status_code, attempt.error_class)
            last.setdefault(cause, attempt)
            counts[cause] += 1
    return [_group(cause, count, last[cause]) for cause, count in counts.most_common()]


def _group(cause: FailureCause, count: int, last: RecentAttempt) -> FailureGroup:
    return FailureGroup(cause._replace(reason=last.reason), count, last.at, last.receipt_id, last.delivery_id)
