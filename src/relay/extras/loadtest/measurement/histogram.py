"""An HDR histogram of durations, with microsecond resolution and three significant digits.

Percentiles are rounded up by at most 0.1%. Histograms are serialized in HdrHistogram's compressed V2 format, so other
tools can plot or merge them. docs/internals/processes.md explains why Relay does not use the HdrHistogram library.
"""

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

# Values below 2,048 each have their own bucket. Above that, each doubling of the value has 2**10 buckets.
_HALF_BITS = 10

# The magic numbers that start the plain and the compressed encoding.
_COOKIE = 0x1C849313
_COMPRESSED_COOKIE = 0x1C849314
# The cookie, the length of the counts, an index offset (0), the digits, the range, and a conversion ratio (1.0).
_HEADER = struct.Struct(">IIIIQQd")
_OUTER = struct.Struct(">II")  # The compressed cookie, and the length of the compressed data.


class InvalidHistogram(ValueError):
    """The text is not an encoded histogram with this module's range and precision."""


class Histogram:
    """A histogram of durations."""

    def __init__(self) -> None:
        buckets = _index(HIGHEST) + 1
        self._counts = array("q", bytes(8 * buckets))  # One zeroed 8-byte counter per bucket.
        self.total = 0

    @classmethod
    def from_seconds(cls, seconds: Iterable[float]) -> Histogram:
        result = cls()
        for duration in seconds:
            result.record(duration)
        return result

    def record(self, seconds: float) -> None:
        """Record a duration, rounded to microseconds and capped at one hour."""
        microseconds = min(max(round(seconds / UNIT_SECONDS), 0), HIGHEST)
        self._counts[_index(microseconds)] += 1
        self.total += 1

    def nonzero_counts(self) -> Iterator[tuple[int, int]]:
        """Yield the index and count of each non-empty bucket, shortest durations first."""
        return ((index, count) for index, count in enumerate(self._counts) if count)

    def seconds_at(self, quantile: float) -> float:
        """Return the duration at a quantile from 0 to 1, or 0 if the histogram is empty."""
        rank, seen = max(math.ceil(quantile * self.total), 1), 0
        for index, count in self.nonzero_counts():
            seen += count
            if seen >= rank:
                return _highest_value(index) * UNIT_SECONDS
        return 0.0

    def percentiles(self) -> dict[str, float]:
        """Return `PERCENTILES` in milliseconds, or zeros if the histogram is empty."""
        return {name: round(self.seconds_at(quantile) * 1000, 3) for name, quantile in PERCENTILES.items()}

    def encode(self) -> str:
        """Return the compressed V2 encoding in base64, with values in microseconds."""
        counts = b"".join(_encode_counts(self._counts))
        header = _HEADER.pack(_COOKIE, len(counts), 0, DIGITS, LOWEST, HIGHEST, 1.0)
        packed = zlib.compress(header + counts)
        return base64.b64encode(_OUTER.pack(_COMPRESSED_COOKIE, len(packed)) + packed).decode("ascii")

    @classmethod
    def decode(cls, text: str) -> Histogram:
        """Parse the output of `encode`. Raise `InvalidHistogram` for malformed or incompatible text."""
        try:
            outer = base64.b64decode(text, validate=True)
            cookie, length = _OUTER.unpack_from(outer)
            packed = outer[_OUTER.size :]
            inner = zlib.decompress(packed)
            header = _HEADER.unpack_from(inner)
        except (ValueError, struct.error, zlib.error) as error:
            raise InvalidHistogram(f"not a compressed histogram: {error}") from error
        counts = inner[_HEADER.size :]
        if (cookie, length) != (_COMPRESSED_COOKIE, len(packed)):
            raise InvalidHistogram("not a compressed V2 histogram")
        if header != (_COOKIE, len(counts), 0, DIGITS, LOWEST, HIGHEST, 1.0):
            raise InvalidHistogram("the histogram has a different range or precision")
        result = cls()
        result._read(counts)
        return result

    def _read(self, encoded: bytes) -> None:
        index = 0
        for number in _decode_varints(encoded):
            if number < 0:
                index -= number  # Skip a run of empty buckets.
                continue
            if index >= len(self._counts):
                raise InvalidHistogram("the histogram has more buckets than its range allows")
            self._counts[index] = number
            self.total += number
            index += 1


def percentiles(seconds: Iterable[float]) -> dict[str, float]:
    """Return `PERCENTILES` of these durations in milliseconds, or zeros if there are none."""
    return Histogram.from_seconds(seconds).percentiles()


def _index(value: int) -> int:
    """Return the index of a value's bucket."""
    dropped_bits = max(0, value.bit_length() - _HALF_BITS - 1)
    return (dropped_bits << _HALF_BITS) + (value >> dropped_bits)


def _highest_value(index: int) -> int:
    """Return the largest value in the bucket at this index."""
    dropped_bits = max(0, (index >> _HALF_BITS) - 1)
    leading_bits = index - (dropped_bits << _HALF_BITS)
    return ((leading_bits + 1) << dropped_bits) - 1


def _encode_counts(counts: array[int]) -> Iterator[bytes]:
    """Encode counts up to the last non-zero one. A run of zeros is encoded as its negated length."""
    zeros = 0
    for count in counts:
        if not count:
            zeros += 1
            continue
        if zeros:
            yield _encode_varint(-zeros)
            zeros = 0
        yield _encode_varint(count)


def _encode_varint(number: int) -> bytes:
    """Encode a signed integer as a ZigZag LEB128 varint."""
    remaining = (number << 1) ^ (number >> 63)
    result = bytearray()
    while remaining > 0x7F:
        result.append(remaining & 0x7F | 0x80)
        remaining >>= 7
    result.append(remaining)
    return bytes(result)


def _decode_varints(encoded: bytes) -> Iterator[int]:
    number = shift = 0
    for byte in encoded:
        number |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            yield (number >> 1) ^ -(number & 1)
            number = shift = 0
    if shift:
        raise InvalidHistogram("the encoded histogram is truncated")
