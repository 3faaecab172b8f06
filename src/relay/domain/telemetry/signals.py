"""Thresholds and baselines for commit latency, the age of the oldest undelivered event, and dead letters.

Each signal has one value per 5-minute interval (15 minutes for dead letters). A day's low and high are the 5th and 95th
percentiles of those values. The normal range runs from the median daily low to the median daily high over 30 days, so a
few bad days do not shift it.

Commit latency is kept in a logarithmic histogram. Between `MIN_SECONDS` and `MAX_SECONDS`, a percentile's relative
error is less than `BUCKET_RATIO - 1`.
"""

import math
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import accumulate
from statistics import median

from relay.domain.delivery.lifecycle import DeadReason

BASELINE_DAYS = 30
"""Number of past days from which a health signal's normal range is computed."""

MIN_BASELINE_DAYS = 3

DAILY_QUANTILES = (0.05, 0.95)
"""The quantiles of one day's measurements that are used as that day's low and high values."""

MIN_SECONDS, MAX_SECONDS = 1e-4, 10.0
_BUCKETS_PER_DECADE = 24
BUCKET_RATIO = math.pow(10, 1 / _BUCKETS_PER_DECADE)
"""The ratio of each bucket's upper bound to its lower bound, about 1.1."""

_DECADES = 5  # The powers of ten from `MIN_SECONDS` to `MAX_SECONDS`.
BOUNDS: tuple[float, ...] = tuple(
    MIN_SECONDS * math.pow(BUCKET_RATIO, index) for index in range(_DECADES * _BUCKETS_PER_DECADE + 1)
)
"""The upper bounds of the histogram's buckets, in seconds. A final overflow bucket holds longer durations."""

BUCKETS = len(BOUNDS) + 1


class SignalVerdict(StrEnum):
    """The current severity of a health signal. The value `page` (as in paging the on-call engineer) means critical."""

    NORMAL = "normal"
    WARN = "warn"
    PAGE = "page"
    UNKNOWN = "unknown"
    """There is no data, because no events were accepted in the last few minutes."""


_SEVERITY = (SignalVerdict.UNKNOWN, SignalVerdict.NORMAL, SignalVerdict.WARN, SignalVerdict.PAGE)


@dataclass(frozen=True, slots=True)
class Thresholds:
    """The values at which a health signal becomes a warning (`warn`) and critical (`page`)."""

    warn: float
    page: float

    def verdict(self, value: float | None) -> SignalVerdict:
        if value is None:
            return SignalVerdict.UNKNOWN
        if value >= self.page:
            return SignalVerdict.PAGE
        return SignalVerdict.WARN if value >= self.warn else SignalVerdict.NORMAL


COMMIT_SECONDS = Thresholds(0.030, 0.050)
OPEN_SECONDS = Thresholds(300.0, 900.0)
"""The thresholds for the age of the oldest undelivered event."""
DEAD_LETTERS = Thresholds(5, 20)
"""The warning and critical thresholds for the number of new dead letters per endpoint in 15 minutes."""


@dataclass(frozen=True, slots=True)
class NormalRange:
    """A health signal's normal range. `days` is how many of the last 30 days had data for computing the range."""

    low: float
    high: float
    days: int


def dead_letter_verdict(count: int, reasons: Iterable[DeadReason]) -> SignalVerdict:
    """Return the severity of an endpoint's new dead letters.

    An event that matched no endpoint is always critical, because it stays undelivered until a routing rule is added. A
    delivery that SSRF protection blocked is at least a warning.
    """
    distinct = set(reasons)
    if DeadReason.NO_ROUTE in distinct:
        return SignalVerdict.PAGE
    by_count = DEAD_LETTERS.verdict(count)
    return worst([by_count, SignalVerdict.WARN]) if DeadReason.REFUSED in distinct else by_count


def at_most_warning(verdict: SignalVerdict) -> SignalVerdict:
    """Return the severity for a customer, whose failing endpoints must not page the operator."""
    return SignalVerdict.WARN if verdict is SignalVerdict.PAGE else verdict


def worst(verdicts: Iterable[SignalVerdict]) -> SignalVerdict:
    """Return the highest severity, or `normal` if there are none."""
    return max(verdicts, key=_SEVERITY.index, default=SignalVerdict.NORMAL)


def normal_range(days: Sequence[tuple[float, float]]) -> NormalRange | None:
    """Return the normal range from daily (low, high) pairs, or None if there are too few days."""
    if len(days) < MIN_BASELINE_DAYS:
        return None
    return NormalRange(median(low for low, _ in days), median(high for _, high in days), len(days))


def quantile(values: Sequence[float], fraction: float) -> float:
    """Return the nearest-rank quantile of a non-empty sequence."""
    return sorted(values)[max(math.ceil(fraction * len(values)), 1) - 1]


def bucket_index(seconds: float) -> int:
    return bisect_left(BOUNDS, seconds)


def merge_histograms(histograms: Iterable[Sequence[int]]) -> list[int]:
    total = [0] * BUCKETS
    for counts in histograms:
        total = [one + other for one, other in zip(total, counts, strict=True)]
    return total


def percentile(counts: Sequence[int], fraction: float) -> float | None:
    """Estimate a percentile in seconds by interpolating within its bucket. Return None for an empty histogram."""
    cumulative = [*accumulate(counts)]
    rank = fraction * cumulative[-1]
    if not cumulative[-1]:
        return None
    index = bisect_left(cumulative, rank)
    if index >= len(BOUNDS):
        return MAX_SECONDS
    in_earlier_buckets = cumulative[index] - counts[index]
    # How far into its bucket the rank lies, from 0 to 1.
    offset = (rank - in_earlier_buckets) / counts[index] if counts[index] else 1.0
    # Scale down from the bucket's upper bound. An offset of 0 gives its lower bound.
    return BOUNDS[index] * math.pow(BUCKET_RATIO, offset - 1)
