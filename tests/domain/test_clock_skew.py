"""Estimating the skew between two clocks."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.clock_skew import seconds_ahead

SENT_AT = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


@pytest.mark.parametrize(
    ("remote_offset", "round_trip", "ahead"),
    [(0.0, 0.0, 0.0), (0.5, 1.0, 0.0), (0.0, 1.0, 0.0), (1.0, 1.0, 0.0), (-3.0, 1.0, 3.0), (4.0, 1.0, -3.0)],
)
def test_skew_excludes_round_trip_time(remote_offset: float, round_trip: float, ahead: float) -> None:
    skew = seconds_ahead(SENT_AT, SENT_AT + timedelta(seconds=remote_offset), SENT_AT + timedelta(seconds=round_trip))
    assert skew == ahead
