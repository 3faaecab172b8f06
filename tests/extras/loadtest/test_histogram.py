"""Tests for latency histograms. The reference encodings come from HdrHistogram's Python implementation."""

import base64
import zlib

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.extras.loadtest.measurement.histogram import HIGHEST, Histogram, InvalidHistogram, percentiles

EMPTY = "HISTFAAAABx4nJNpmSzMgADMUJoRRFybvITB/gNEAABQ2gSH"
SPREAD = "HISTFAAAADR4nJNpmSzMwMAgwgABzFCaEURcm7yEwf4DVICFkek4P9NHYZbDvkx3HZl+b2dkAgDi6wpq"
EVEN = (
    "HISTFAAAAE54nJNpmSzMwMBbxgABzFCaEURcm7yEwf4DVICJexSOQipAdiZmJtZRPIopxkyMYDhKjVKj"
    "1MijIIBllBqlRqkRSLGwsIHR8KWYAImKLjg="
)
REFERENCE_HISTOGRAMS = {
    EMPTY: [],
    SPREAD: [1, 1, 3, 1000, 2500, 2500, 70000, 1234567, 3600000000],
    EVEN: list(range(1, 20001, 7)),
}
OF_ANOTHER_PRECISION = "HISTFAAAACF4nJNpmSzMwMDAxAABMJoRRDBPbmew/wAR4GQCAE1BA6M="

TIMES = st.lists(st.floats(0, 3600), min_size=1, max_size=60)


def histogram_of(microseconds: list[int]) -> Histogram:
    return Histogram.from_seconds(each / 1e6 for each in microseconds)


@pytest.mark.parametrize(("text", "microseconds"), REFERENCE_HISTOGRAMS.items())
def test_decodes_reference_histograms(text: str, microseconds: list[int]) -> None:
    read = Histogram.decode(text)
    assert (read.total, list(read.nonzero_counts())) == (
        len(microseconds),
        list(histogram_of(microseconds).nonzero_counts()),
    )


@pytest.mark.parametrize(("text", "microseconds"), REFERENCE_HISTOGRAMS.items())
def test_encoding_matches_reference_implementation(text: str, microseconds: list[int]) -> None:
    ours, others = (base64.b64decode(each) for each in (histogram_of(microseconds).encode(), text))
    assert (ours[:4], zlib.decompress(ours[8:])) == (others[:4], zlib.decompress(others[8:]))


@settings(max_examples=30)
@given(TIMES)
def test_encoding_round_trips(seconds: list[float]) -> None:
    histogram = Histogram.from_seconds(seconds)
    assert list(Histogram.decode(histogram.encode()).nonzero_counts()) == list(histogram.nonzero_counts())


@given(TIMES, st.sampled_from([0.0, 0.5, 0.9, 0.99, 1.0]))
def test_percentile_is_at_most_a_thousandth_too_high(seconds: list[float], share: float) -> None:
    ordered = sorted(round(each * 1e6) for each in seconds)
    exact = ordered[max(0, -int(-share * len(ordered) // 1) - 1)]
    assert exact <= round(Histogram.from_seconds(seconds).seconds_at(share) * 1e6) <= exact * 1.001


def test_percentiles_are_milliseconds() -> None:
    assert percentiles(each / 1000 for each in range(1, 1001)) == {
        "p50": 500.223,
        "p90": 900.095,
        "p95": 950.271,
        "p99": 990.207,
        "p99.9": 999.423,
        "max": 1000.447,
    }


def test_empty_histogram_has_zero_percentiles() -> None:
    assert set(percentiles([]).values()) == {0.0}


def test_out_of_range_values_are_clamped() -> None:
    histogram = Histogram.from_seconds([-1.0, 10 * HIGHEST / 1e6])
    assert (histogram.total, histogram.seconds_at(0.1)) == (2, 0.0)
    assert histogram.seconds_at(1.0) == pytest.approx(HIGHEST / 1e6, rel=0.001)


def truncated() -> str:
    """Return a histogram whose counts end in the middle of a varint."""
    inner = zlib.decompress(base64.b64decode(SPREAD)[8:])
    return packed(inner[:4] + (len(inner) - 40 + 1).to_bytes(4, "big") + inner[8:] + b"\x80")


def overfull() -> str:
    """Return a histogram with a count past the last bucket, after 30,000 zeros."""
    inner = zlib.decompress(base64.b64decode(EMPTY)[8:])
    counts = b"\xdf\xd4\x03\x02"
    return packed(inner[:4] + len(counts).to_bytes(4, "big") + inner[8:40] + counts)


def packed(inner: bytes) -> str:
    data = zlib.compress(inner)
    return base64.b64encode(bytes.fromhex("1c849314") + len(data).to_bytes(4, "big") + data).decode()


@pytest.mark.parametrize(
    "text",
    [
        "",
        "no base64!",
        "AAAA",
        SPREAD[:40],
        SPREAD[:-8],
        "A" + SPREAD[1:],
        OF_ANOTHER_PRECISION,
        truncated(),
        overfull(),
    ],
)
def test_invalid_histogram_is_rejected(text: str) -> None:
    with pytest.raises(InvalidHistogram):
        Histogram.decode(text)
