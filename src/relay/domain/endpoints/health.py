"""How an endpoint does, out of its last attempts: how many succeeded, how long they took, what failed and why.

Owns the counting. It knows the attempts that it is given and says over which stretch of time they are all there were.
Invariant: what waits behind a gate (`deferred`) is no attempt, so it spoils no rate.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.signals import share_of

SLOTS = 30
"""Into how many parts of the same length a stretch is cut."""


class RecentAttempt(NamedTuple):
    """An attempt, or a wait, of a delivery to the endpoint."""

    at: datetime
    outcome_class: OutcomeClass
    reason: str | None
    status_code: int | None
    error_class: str | None
    total_ms: float | None
    delivery_id: UUID
    receipt_id: UUID


class Cause(NamedTuple):
    """Why attempts failed."""

    outcome_class: OutcomeClass
    reason: str | None
    status_code: int | None
    error_class: str | None


@dataclass(frozen=True, slots=True)
class FailureGroup:
    """The failures of one cause; the receipt and the delivery are those of the last one."""

    cause: Cause
    count: int
    last_at: datetime
    receipt_id: UUID
    delivery_id: UUID


@dataclass(frozen=True, slots=True)
class Slot:
    """A part of a stretch, from that instant on: how many attempts of each class began in it."""

    at: datetime
    counts: dict[OutcomeClass, int]


@dataclass(frozen=True, slots=True)
class Rates:
    """What came of the attempts since an instant. `p50_ms` and `p95_ms` are of those that took a time, None without."""

    since: datetime
    until: datetime
    attempts: int
    succeeded: int
    p50_ms: float | None
    p95_ms: float | None

    @property
    def success_rate(self) -> float | None:
        """Between 0 and 1, None without an attempt."""
        return self.succeeded / self.attempts if self.attempts else None


def newest(attempts: Sequence[RecentAttempt], *, now: datetime, within_seconds: float, most: int) -> datetime:
    """Since when the attempts, the last first, are all there were: so long ago, or where the first `most` end."""
    bound = now - timedelta(seconds=within_seconds)
    return max(bound, attempts[most - 1].at) if len(attempts) >= most else bound


def rates(attempts: Iterable[RecentAttempt], *, since: datetime, until: datetime) -> Rates:
    """What came of those attempts that began since then."""
    counted = [each for each in attempts if each.at >= since and each.outcome_class is not OutcomeClass.DEFERRED]
    times = [each.total_ms for each in counted if each.total_ms is not None]
    return Rates(
        since=since,
        until=until,
        attempts=len(counted),
        succeeded=sum(each.outcome_class is OutcomeClass.SUCCESS for each in counted),
        p50_ms=share_of(times, 0.5) if times else None,
        p95_ms=share_of(times, 0.95) if times else None,
    )


def slots(attempts: Iterable[RecentAttempt], *, since: datetime, until: datetime) -> list[Slot]:
    """The stretch in `SLOTS` parts."""
    length = (until - since) / SLOTS
    counts: list[Counter[OutcomeClass]] = [Counter() for _ in range(SLOTS)]
    for each in attempts:
        if since <= each.at <= until:
            place = int((each.at - since) / length) if length else SLOTS - 1
            counts[min(place, SLOTS - 1)][each.outcome_class] += 1
    return [Slot(since + place * length, {kind: of[kind] for kind in OutcomeClass}) for place, of in enumerate(counts)]


def failures(attempts: Iterable[RecentAttempt]) -> list[FailureGroup]:
    """The failures by cause, the most frequent first; the attempts come the last first."""
    last: dict[Cause, RecentAttempt] = {}
    counts: Counter[Cause] = Counter()
    for each in attempts:
        if each.outcome_class in {OutcomeClass.RETRYABLE, OutcomeClass.PERMANENT}:
            cause = Cause(each.outcome_class, each.reason, each.status_code, each.error_class)
            last.setdefault(cause, each)
            counts[cause] += 1
    return [
        FailureGroup(cause, count, last[cause].at, last[cause].receipt_id, last[cause].delivery_id)
        for cause, count in counts.most_common()
    ]
