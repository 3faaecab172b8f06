"""Tests for the counts behind the charts."""

import pytest

from relay.domain.telemetry.attempt_stats import AttemptCounts


@pytest.mark.parametrize("seconds", [0.001, 0.0042, 0.12, 1.0, 30.0, 40.0])
@pytest.mark.parametrize("fraction", [0.5, 0.95])
def test_percentile_is_within_its_error_bound(seconds, fraction):
    counts = AttemptCounts()
    counts.count(seconds, False)
    assert counts.percentile(fraction) == pytest.approx(seconds, rel=0.26)


def test_counts_add_up():
    fast, slow = AttemptCounts(), AttemptCounts()
    assert fast.percentile(0.5) is None
    for _ in range(9):
        fast.count(0.0, False)
    slow.count(3600.0, True)
    fast.add(slow)
    assert (fast.attempts, fast.failed) == (10, 1)
    assert fast.percentile(0.5) < 0.001
    assert fast.percentile(0.95) > 40
