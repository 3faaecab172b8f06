"""Thresholds and baselines for the three health signals: commit latency, open receipt age and dead letters.

Commit latency is kept in a logarithmic histogram. Between `MIN_SECONDS` and `MAX_SECONDS`, a percentile's relative
error is less than `BUCKET_RATIO - 1`.

A day's range runs from the 5th to the 95th percentile of its intervals, which last 5 minutes (15 for dead letters). The
normal range runs from the median daily low to the median daily high over 30 days, so a few bad days do not shift it.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import accumulate
from statistics import median

from relay.domain.delivery.lifecycle import DeadReason

DAYS = 30
"""Number of days before today from which the normal range is computed."""

FEWEST_DAYS = 3

DAYS_RANGE = (0.05, 0.95)
"""The quantiles that give a day's low and high."""

SHORTEST_SECONDS, LONGEST_SECONDS = 1e-4, 10.0
_BUCKETS_IN_TEN = 24
WIDTH = math.pow(10, 1 / _BUCKETS_IN_TEN)
"""The ratio of each bucket's upper bound to its lower bound, about 1.1."""

BOUNDS: tuple[float, ...] = tuple(SHORTEST_SECONDS * math.pow(WIDTH, place) for place in range(5 * _BUCKETS_IN_TEN + 1))
"""The buckets' upper bounds in seconds. One more bucket holds longer times."""

BUCKETS = len(BOUNDS) + 1


class SignalVerdict(StrEnum):
    """The current severity of a signal."""

    NORMAL = "normal"
    WARN = "warn"
    PAGE = "page"
    UNKNOWN = "unknown"
    """There is no data, because no events were accepted in the last few minutes."""


_SEVERITY = (SignalVerdict.UNKNOWN, SignalVerdict.NORMAL, SignalVerdict.WARN, SignalVerdict.PAGE)


@dataclass(frozen=True, slots=True)
class Marks:
    """The values at which a signal becomes a warning and at which it becomes critical."""

    warn: float
    page: float

    def verdict(self, value: float | None) -> SignalVerdict:
        """Return the severity of a value."""
        if value is None:
            return SignalVerdict.UNKNOWN
        if value >= self.page:
            return SignalVerdict.PAGE
        return SignalVerdict.WARN if value >= self.warn else SignalVerdict.NORMAL


COMMIT_SECONDS = Marks(0.030, 0.050)
OPEN_SECONDS = Marks(300.0, 900.0)
DEAD_LETTERS = Marks(5, 20)
"""Per endpoint, in 15 minutes."""


@dataclass(frozen=True, slots=True)
class NormalRange:
    """A signal's normal range, computed from `days` of the last 30 days."""

    low: float
    high: float
    days: int


def verdict_of_dead_letters(letters: int, reasons: Iterable[DeadReason]) -> SignalVerdict:
    """Return the severity of an endpoint's new dead letters.

    Any unrouted event is critical, because it stays undelivered until a rule is added. Any blocked address is at least
    a warning.
    """
    among = set(reasons)
    if DeadReason.NO_ROUTE in among:
        return SignalVerdict.PAGE
    by_number = DEAD_LETTERS.verdict(letters)
    return worst([by_number, SignalVerdict.WARN]) if DeadReason.REFUSED in among else by_number


def worst(verdicts: Iterable[SignalVerdict]) -> SignalVerdict:
    """Return the highest severity, or `normal` if there are none."""
    return max(verdicts, key=_SEVERITY.index, default=SignalVerdict.NORMAL)


def normal_range(days: Sequence[tuple[float, float]]) -> NormalRange | None:
    """Return the normal range from daily (low, high) pairs, or None if there are too few days."""
    if len(days) < FEWEST_DAYS:
        return None
    return NormalRange(median(low for low, _ in days), median(high for _, high in days), len(days))


def share_of(values: Sequence[float], share: float) -> float:
    """Return the nearest-rank quantile of a non-empty sequence."""
    return sorted(values)[max(math.ceil(share * len(values)), 1) - 1]


def bucket_of(seconds: float) -> int:
    return bisect_left(BOUNDS, seconds)


def add_up(histograms: Iterable[Sequence[int]]) -> list[int]:
    total = [0] * BUCKETS
    for counts in histograms:
        total = [one + other for one, other in zip(total, counts, strict=True)]
    return total


def percentile(counts: Sequence[int], share: float) -> float | None:
    """Estimate a percentile in seconds by interpolating within its bucket. Return None for an empty histogram."""
    upto = [*accumulate(counts)]
    wanted = share * upto[-1]
    if not upto[-1]:
        return None
    place = bisect_left(upto, wanted)
    if place >= len(BOUNDS):
        return LONGEST_SECONDS
    within = (wanted - (upto[place] - counts[place])) / counts[place] if counts[place] else 1.0
    return BOUNDS[place] * math.pow(WIDTH, within - 1)
