"""Count delivery attempts over time, for charts of throughput, failures and latency.

Latency is kept in a logarithmic histogram, so that counts can be added across processes, endpoints and intervals. From
1 ms to 40 s, a percentile's relative error is at most 26%.
"""

from bisect import bisect_left
from dataclasses import dataclass, field
from enum import Enum
from itertools import accumulate
from uuid import UUID

_BUCKET_RATIO: float = 10**0.1
_BOUNDS = tuple(0.001 * _BUCKET_RATIO**index for index in range(47))
"""The upper bounds of the buckets, in seconds. A final bucket holds longer durations. Stored rows depend on these."""

AttemptKind = tuple[str, UUID, int, bool, bool]
"""The key by which attempts are counted: top-level tenant, endpoint, latency bucket, failed, and acknowledged."""


def latency_bucket(seconds: float) -> int:
    return bisect_left(_BOUNDS, seconds)


class Period(Enum):
    """The time that a chart covers: a number of intervals, of which the last is in progress."""

    HOUR = (60, 60)
    DAY = (24, 3600)
    MONTH = (30, 86_400)

    def __init__(self, intervals: int, interval_seconds: int) -> None:
        self.intervals = intervals
        self.interval_seconds = interval_seconds
        self.seconds = intervals * interval_seconds


@dataclass(slots=True)
class AttemptCounts:
    """A latency histogram of attempts, and the number of them that failed."""

    failed: int = 0
    latencies: list[int] = field(default_factory=lambda: [0] * (len(_BOUNDS) + 1))

    @property
    def attempts(self) -> int:
        return sum(self.latencies)

    def add(self, other: AttemptCounts) -> None:
        self.failed += other.failed
        self.latencies = [one + another for one, another in zip(self.latencies, other.latencies, strict=True)]

    def percentile(self, fraction: float) -> float | None:
        """Estimate a percentile in seconds by interpolating within its bucket. Return None if there are no attempts."""
        cumulative = [*accumulate(self.latencies)]
        if not cumulative[-1]:
            return None
        rank = fraction * cumulative[-1]
        index = bisect_left(cumulative, rank)
        share_above = (cumulative[index] - rank) / self.latencies[index]
        return float(_BOUNDS[0] * _BUCKET_RATIO ** (index - share_above))
