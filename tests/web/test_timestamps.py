"""Tests for formatting timestamps."""

from datetime import UTC, datetime, timedelta, timezone

from hypothesis import given
from hypothesis import strategies as st

from relay.web import timestamps

# Stop at the year 9992, because a time zone offset could overflow later dates.
any_timestamp = st.integers(min_value=-30_000_000_000_000_000, max_value=253_000_000_000_000_000).map(
    lambda microseconds: datetime(1970, 1, 1, tzinfo=UTC) + timedelta(microseconds=microseconds)
)


@given(any_timestamp)
def test_timestamp_round_trips_to_millisecond(timestamp: datetime) -> None:
    written = datetime.fromisoformat(timestamps.write(timestamp))
    assert timedelta(0) <= timestamp - written < timedelta(milliseconds=1)


@given(any_timestamp, any_timestamp)
def test_text_order_matches_time_order(one: datetime, other: datetime) -> None:
    assert (timestamps.write(one) <= timestamps.write(other)) or one > other


def test_format_is_utc_with_milliseconds() -> None:
    assert timestamps.write(datetime(2026, 1, 31, 9, 5, 0, 120_999, UTC)) == "2026-01-31T09:05:00.120Z"
    assert timestamps.write(datetime(2026, 1, 31, 9, 5, tzinfo=UTC)) == "2026-01-31T09:05:00.000Z"


def test_other_zones_are_converted_to_utc() -> None:
    east = timezone(timedelta(hours=2))
    assert timestamps.write(datetime(2026, 1, 1, 1, 0, tzinfo=east)) == "2025-12-31T23:00:00.000Z"


def test_none_stays_none() -> None:
    assert timestamps.write_optional(None) is None
