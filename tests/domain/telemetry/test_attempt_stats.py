"""Tests for the counts behind the charts."""

import pytest

from relay.domain.telemetry.attempt_stats import AttemptCounts, latency_bucket


@pytest.mark.parametrize("seconds", [0.001, 0.0042, 0.12, 1.0, 30.0, 40.0])
@pytest.mark.parametrize("fraction", [0.5, 0.95])
def test_percentile_is_within_its_error_bound(seconds, fraction):
    counts = AttemptCounts()
    counts.latencies[latency_bucket(seconds)] = 1
    assert counts.percentile(fraction) == pytest.approx(seconds, rel=0.26)


def test_counts_add_up():
    fast, slow = AttemptCounts(), AttemptCounts(failed=1)
    assert fast.percentile(0.5) is None
    fast.latencies[latency_bucket(0.0)] = 9
    slow.latencies[latency_bucket(3600.0)] = 1
    fast.add(slow)
    assert (fast.attempts, fast.failed) == (10, 1)
    assert fast.percentile(0.5) < 0.001
    assert fast.percentile(0.95) > 40
