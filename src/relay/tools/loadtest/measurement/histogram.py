"""An HDR histogram of durations with three significant digits.

The text form is HdrHistogram's standard compressed V2 encoding, so other tools can plot or merge the histograms in a
result file. docs/decisions/load-testing.md explains why this does not use the HdrHistogram library. At
microsecond resolution, a percentile is never below the true value and at most 0.1% above it.
"""

from __future__ import annotations

import base64
import math
import struct
import zlib
from array import array
from collections.abc import Iterable, Iterator

PERCENTILES = {"p50": 0.5, "p90": 0.9, "p95": 0.95, "p99": 0.99, "p99.9": 0.999, "max": 1.0}
"""The quantiles shown in reports."""

UNIT_SECONDS = 1e-6
"""Times are recorded in microseconds."""

LOWEST = 1
HIGHEST = 3_600_000_000
DIGITS = 3
"""The range is one microsecond to one hour, with three significant digits."""

_HALF_BITS = 10
_HALF = 1 << _HALF_BITS
"""Sub-buckets per bucket, which is enough for three digits. The first bucket has twice as many."""

_COOKIE = 0x1C849313
_COMPRESSED_COOKIE = 0x1C849314
_HEAD = struct.Struct(">IIIIQQd")
_OUTER = struct.Struct(">II")


class NotAHistogram(ValueError):
    """The text is not an encoded histogram with this module's range and precision."""


class Histogram:
    """A histogram of durations."""

    def __init__(self) -> None:
        self._counts = array("q", bytes(8 * (_index(HIGHEST) + 1)))
        self.total = 0

    @classmethod
    def of(cls, seconds: Iterable[float]) -> Histogram:
        """Build a histogram from durations in seconds."""
        made = cls()
        for each in seconds:
            made.record(each)
        return made

    def record(self, seconds: float) -> None:
        """Record a duration, rounded to microseconds and capped at one hour."""
        self._counts[_index(min(max(round(seconds / UNIT_SECONDS), 0), HIGHEST))] += 1
        self.total += 1

    def add(self, other: Histogram) -> None:
        """Merge another histogram into this one."""
        for index, count in other.counted():
            self._counts[index] += count
        self.total += other.total

    def counted(self) -> Iterator[tuple[int, int]]:
        """Yield the index and count of each non-empty bucket, shortest durations first."""
        return ((index, count) for index, count in enumerate(self._counts) if count)

    def seconds_at(self, share: float) -> float:
        """Return the duration at a quantile from 0 to 1, or 0 if the histogram is empty."""
        wanted, seen = max(math.ceil(share * self.total), 1), 0
        for index, count in self.counted():
            seen += count
            if seen >= wanted:
                return _longest(index) * UNIT_SECONDS
        return 0.0

    def percentiles(self) -> dict[str, float]:
        """Return `PERCENTILES` in milliseconds, or zeros if the histogram is empty."""
        return {name: round(self.seconds_at(share) * 1000, 3) for name, share in PERCENTILES.items()}

    def encode(self) -> str:
        """Return the compressed V2 encoding in base64, with values in microseconds."""
        counts = b"".join(_written(self._counts))
        head = _HEAD.pack(_COOKIE, len(counts), 0, DIGITS, LOWEST, HIGHEST, 1.0)
        packed = zlib.compress(head + counts)
        return base64.b64encode(_OUTER.pack(_COMPRESSED_COOKIE, len(packed)) + packed).decode("ascii")

    @classmethod
    def decode(cls, text: str) -> Histogram:
        """Parse the output of `encode`. Raise `InvalidHistogram` for malformed or incompatible text."""
        try:
            outer = base64.b64decode(text, validate=True)
            cookie, length = _OUTER.unpack_from(outer)
            packed = outer[_OUTER.size :]
            inner = zlib.decompress(packed)
            head = _HEAD.unpack_from(inner)
        except (ValueError, struct.error, zlib.error) as fault:
            raise NotAHistogram(f"not a compressed histogram: {fault}") from fault
        counts = inner[_HEAD.size :]
        if (cookie, length) != (_COMPRESSED_COOKIE, len(packed)):
            raise NotAHistogram("not a compressed V2 histogram")
        if head != (_COOKIE, len(counts), 0, DIGITS, LOWEST, HIGHEST, 1.0):
            raise NotAHistogram("the histogram has a different range or precision")
        made = cls()
        made._read(counts)
        return made

    def _read(self, written: bytes) -> None:
        index = 0
        for number in _numbers(written):
            if number < 0:
                index -= number
                continue
            if index >= len(self._counts):
                raise NotAHistogram("the histogram has more counts than its range allows")
            self._counts[index] = number
            self.total += number
            index += 1


def percentiles(seconds: Iterable[float]) -> dict[str, float]:
    """Return `PERCENTILES` of these durations in milliseconds, or zeros if there are none."""
    return Histogram.of(seconds).percentiles()


def _index(value: int) -> int:
    """Return the index of a value's bucket."""
    bucket = max(0, value.bit_length() - _HALF_BITS - 1)
    return (bucket << _HALF_BITS) + (value >> bucket)


def _longest(index: int) -> int:
    """Return the largest value in the bucket at this index."""
    bucket = max(0, (index >> _HALF_BITS) - 1)
    return ((index - (bucket << _HALF_BITS) + 1) << bucket) - 1


def _written(counts: array[int]) -> Iterator[bytes]:
    """Encode counts up to the last non-zero one. A run of zeros is encoded as its negated length."""
    zeros = 0
    for count in counts:
        if not count:
            zeros += 1
            continue
        if zeros:
            yield _number(-zeros)
            zeros = 0
        yield _number(count)


def _number(number: int) -> bytes:
    """Encode a signed integer as a ZigZag LEB128 varint."""
    left = (number << 1) ^ (number >> 63)
    made = bytearray()
    while left > 0x7F:
        made.append(left & 0x7F | 0x80)
        left >>= 7
    made.append(left)
    return bytes(made)


def _numbers(written: bytes) -> Iterator[int]:
    number = shift = 0
    for byte in written:
        number |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            yield (number >> 1) ^ -(number & 1)
            number = shift = 0
    if shift:
        raise NotAHistogram("the histogram ends in the middle of a number")
