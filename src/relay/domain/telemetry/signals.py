"""The three signals to watch: their marks, their verdicts, and what is normal.

Owns the marks of the brief, the histogram that commit times are kept in, and the normal range. Invariant: a percentile
of times between `SHORTEST_SECONDS` and `LONGEST_SECONDS` is off by less than `WIDTH - 1` of itself.

What is normal: of a day, the range in which nine tenths of its stretches lay (`DAYS_RANGE`); of the last thirty days,
from the middle one of their lows to the middle one of their highs. So neither one bad day nor ten move it. A signal is
held against stretches as long as the one that it is of: five minutes, and a quarter of an hour for dead letters.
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
"""So many days before today say what is normal."""

FEWEST_DAYS = 3
"""Fewer say nothing."""

DAYS_RANGE = (0.05, 0.95)
"""Between these shares of its stretches lies what a day holds for normal."""

SHORTEST_SECONDS, LONGEST_SECONDS = 1e-4, 10.0
_BUCKETS_IN_TEN = 24
WIDTH = math.pow(10, 1 / _BUCKETS_IN_TEN)
"""Each bucket ends at so many times its beginning: a tenth more."""

BOUNDS: tuple[float, ...] = tuple(SHORTEST_SECONDS * math.pow(WIDTH, place) for place in range(5 * _BUCKETS_IN_TEN + 1))
"""The upper ends of the buckets, in seconds; behind them is one more, for what took longer."""

BUCKETS = len(BOUNDS) + 1


class SignalVerdict(StrEnum):
    """What a signal says now."""

    NORMAL = "normal"
    WARN = "warn"
    PAGE = "page"
    UNKNOWN = "unknown"
    """There is nothing to say it of: no event was taken in the last minutes."""


_SEVERITY = (SignalVerdict.UNKNOWN, SignalVerdict.NORMAL, SignalVerdict.WARN, SignalVerdict.PAGE)


@dataclass(frozen=True, slots=True)
class Marks:
    """From where on a signal warns, and from where on it pages somebody."""

    warn: float
    page: float

    def verdict(self, value: float | None) -> SignalVerdict:
        """What a value says."""
        if value is None:
            return SignalVerdict.UNKNOWN
        if value >= self.page:
            return SignalVerdict.PAGE
        return SignalVerdict.WARN if value >= self.warn else SignalVerdict.NORMAL


COMMIT_SECONDS = Marks(0.030, 0.050)
OPEN_SECONDS = Marks(300.0, 900.0)
DEAD_LETTERS = Marks(5, 20)
"""Of one consumer, in a quarter of an hour."""


@dataclass(frozen=True, slots=True)
class NormalRange:
    """What was normal in the last thirty days, so many of which are known."""

    low: float
    high: float
    days: int


def verdict_of_dead_letters(letters: int, reasons: Iterable[DeadReason]) -> SignalVerdict:
    """What one consumer's inflow says. Any event that matched no rule pages, any address that was refused warns: the
    one is lost until a rule is made, and the other was not to be sent to."""
    among = set(reasons)
    if DeadReason.NO_ROUTE in among:
        return SignalVerdict.PAGE
    by_number = DEAD_LETTERS.verdict(letters)
    return worst([by_number, SignalVerdict.WARN]) if DeadReason.REFUSED in among else by_number


def worst(verdicts: Iterable[SignalVerdict]) -> SignalVerdict:
    """The worst of them; normal where there are none."""
    return max(verdicts, key=_SEVERITY.index, default=SignalVerdict.NORMAL)


def normal_range(days: Sequence[tuple[float, float]]) -> NormalRange | None:
    """What is normal, by the lows and highs of the days that are known; None where those are too few."""
    if len(days) < FEWEST_DAYS:
        return None
    return NormalRange(median(low for low, _ in days), median(high for _, high in days), len(days))


def share_of(values: Sequence[float], share: float) -> float:
    """The smallest of the values that so large a share of them are not above. There must be one."""
    return sorted(values)[max(math.ceil(share * len(values)), 1) - 1]


def bucket_of(seconds: float) -> int:
    """The bucket of a time."""
    return bisect_left(BOUNDS, seconds)


def add_up(histograms: Iterable[Sequence[int]]) -> list[int]:
    """Histograms in one."""
    total = [0] * BUCKETS
    for counts in histograms:
        total = [one + other for one, other in zip(total, counts, strict=True)]
    return total


def percentile(counts: Sequence[int], share: float) -> float | None:
    """The time, in seconds, that so large a share of what was counted took at most; None where nothing was.

    Within its bucket it is taken to lie as far up as its place among the bucket's times is.
    """
    upto = [*accumulate(counts)]
    wanted = share * upto[-1]
    if not upto[-1]:
        return None
    place = bisect_left(upto, wanted)
    if place >= len(BOUNDS):
        return LONGEST_SECONDS
    within = (wanted - (upto[place] - counts[place])) / counts[place] if counts[place] else 1.0
    return BOUNDS[place] * math.pow(WIDTH, within - 1)
