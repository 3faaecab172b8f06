"""The delay between polls that can become expensive."""

from __future__ import annotations

import pytest

from relay.domain.telemetry.maintenance import rest_seconds


@pytest.mark.parametrize(
    ("took", "rests"), [(0.0, 5.0), (0.26, 5.0), (0.27, 5.13), (1.35, 25.65), (1.6, 30.0), (100.0, 30.0)], ids=str
)
def test_a_look_gets_a_twentieth_of_the_time_within_the_bounds_of_a_rest(took: float, rests: float) -> None:
    assert rest_seconds(took, every=5.0, longest=30.0) == pytest.approx(rests)


@pytest.mark.parametrize(("before", "took", "rests"), [(0.01, 9.0, 5.0), (9.0, 0.01, 5.0), (1.0, 9.0, 19.0)], ids=str)
def test_of_two_looks_in_a_row_the_shorter_counts(before: float, took: float, rests: float) -> None:
    assert rest_seconds(took, before=before, every=5.0, longest=30.0) == pytest.approx(rests)
