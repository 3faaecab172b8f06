"""Tests for selecting the samples that determine a load's cost."""

import pytest

from relay.extras.loadtest.measurement.costs import UsageRecorder, UsageSample
from relay.extras.loadtest.measurement.cpu import ResourceUsage
from relay.store.maintenance.health import WalStats


def sample(at: float, *, posting: bool = False, backlog: int = 0) -> UsageSample:
    """Return a sample at time `at` whose usage is proportional to that time."""
    return UsageSample(ResourceUsage(at, {"gateway": at}, WalStats(int(at) * 1_000, int(at) * 10)), backlog, posting)


def test_cost_spans_from_before_first_post_until_backlog_is_empty() -> None:
    samples = [sample(1), sample(2), sample(3, posting=True), sample(4, posting=True), sample(5, backlog=7), sample(6)]
    usage = UsageRecorder([*samples, sample(9)]).usage()
    assert usage == ResourceUsage(4.0, {"gateway": 4.0}, WalStats(4_000, 40))


def test_cost_runs_to_last_sample_if_backlog_remains() -> None:
    samples = [sample(1), sample(3, posting=True), sample(4, backlog=7), sample(5, backlog=7)]
    assert UsageRecorder(samples).usage().seconds == 4.0


def test_cost_requires_a_sample_during_load() -> None:
    with pytest.raises(RuntimeError):
        UsageRecorder([sample(1), sample(2)]).usage()


def test_cost_is_reported_per_delivery() -> None:
    cost = ResourceUsage(2.0, {"sink": 0.5}, WalStats(3_000, 5)).per_item(1_000)
    assert (cost.us, cost.wal_bytes, cost.commits) == ({"sink": 500.0}, 3.0, 0.005)
