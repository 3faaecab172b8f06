"""Thresholds, percentiles and normal ranges of the three signals."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import NormalRange, SignalVerdict

SECONDS = st.floats(signals.MIN_SECONDS, signals.MAX_SECONDS)


def histogram(times: list[float]) -> list[int]:
    counts = [0] * signals.BUCKETS
    for each in times:
        counts[signals.bucket_index(each)] += 1
    return counts


@given(st.lists(SECONDS, min_size=1, max_size=300), st.sampled_from([0.05, 0.5, 0.95, 0.99, 1.0]))
def test_percentile_error_is_under_one_bucket(times: list[float], fraction: float) -> None:
    exact = signals.quantile(times, fraction)
    found = signals.percentile(histogram(times), fraction)
    assert found is not None
    assert exact / signals.BUCKET_RATIO * 0.999 <= found <= exact * signals.BUCKET_RATIO * 1.001


def test_percentile_of_uniform_times_is_within_five_percent() -> None:
    times = [0.001 + index * 0.000059 for index in range(1000)]
    found = signals.percentile(histogram(times), 0.99)
    assert found == pytest.approx(signals.quantile(times, 0.99), rel=0.05)


def test_time_above_last_bucket_is_clamped() -> None:
    assert signals.percentile(histogram([3600.0]), 0.99) == signals.MAX_SECONDS


@pytest.mark.parametrize("fraction", [0.25, 0.5, 0.75])
def test_percentile_is_interpolated_within_bucket(fraction: float) -> None:
    index = signals.bucket_index(0.010)
    counts = [0] * signals.BUCKETS
    counts[index] = 1000
    lower_bound = signals.BOUNDS[index - 1]
    found = signals.percentile(counts, fraction)
    assert found == pytest.approx(lower_bound * signals.BUCKET_RATIO**fraction)


def test_empty_histogram_has_no_percentile() -> None:
    assert signals.percentile(histogram([]), 0.99) is None


def test_merging_adds_the_counts_of_each_bucket() -> None:
    assert signals.merge_histograms([histogram([0.01, 1.0]), histogram([1.0])]) == histogram([0.01, 1.0, 1.0])


@given(st.lists(st.lists(SECONDS, max_size=20), max_size=5))
def test_merged_histograms_equal_histogram_of_all_samples(parts: list[list[float]]) -> None:
    assert signals.merge_histograms(histogram(part) for part in parts) == histogram(
        [each for part in parts for each in part]
    )


@pytest.mark.parametrize(
    ("thresholds", "value", "verdict"),
    [
        (signals.COMMIT_SECONDS, 0.0299, SignalVerdict.NORMAL),
        (signals.COMMIT_SECONDS, 0.030, SignalVerdict.WARN),
        (signals.COMMIT_SECONDS, 0.050, SignalVerdict.PAGE),
        (signals.OPEN_SECONDS, 299.0, SignalVerdict.NORMAL),
        (signals.OPEN_SECONDS, 300.0, SignalVerdict.WARN),
        (signals.OPEN_SECONDS, 900.0, SignalVerdict.PAGE),
        (signals.COMMIT_SECONDS, None, SignalVerdict.UNKNOWN),
    ],
    ids=str,
)
def test_verdict_changes_at_thresholds(
    thresholds: signals.Thresholds, value: float | None, verdict: SignalVerdict
) -> None:
    assert thresholds.verdict(value) is verdict


@pytest.mark.parametrize(
    ("count", "reasons", "verdict"),
    [
        (0, [], SignalVerdict.NORMAL),
        (4, [DeadReason.EXHAUSTED], SignalVerdict.NORMAL),
        (5, [DeadReason.EXHAUSTED], SignalVerdict.WARN),
        (20, [DeadReason.EXHAUSTED, DeadReason.TOO_LARGE], SignalVerdict.PAGE),
        (1, [DeadReason.NO_ROUTE], SignalVerdict.PAGE),
        (1, [DeadReason.REFUSED], SignalVerdict.WARN),
        (20, [DeadReason.REFUSED], SignalVerdict.PAGE),
    ],
    ids=str,
)
def test_unrouted_event_is_critical_and_egress_rejection_warns(
    count: int, reasons: list[DeadReason], verdict: SignalVerdict
) -> None:
    assert signals.dead_letter_verdict(count, reasons) is verdict


def test_worst_of_no_verdicts_is_normal() -> None:
    assert signals.worst([]) is SignalVerdict.NORMAL


def test_verdicts_are_ordered_by_severity() -> None:
    assert signals.worst([SignalVerdict.WARN, SignalVerdict.PAGE, SignalVerdict.UNKNOWN]) is SignalVerdict.PAGE
    assert signals.worst([SignalVerdict.UNKNOWN, SignalVerdict.WARN]) is SignalVerdict.WARN


def test_two_days_give_no_normal_range() -> None:
    assert signals.normal_range([(1.0, 2.0)] * 2) is None


def test_minority_of_bad_days_does_not_shift_normal_range() -> None:
    days = [(0.007, 0.012)] * 18 + [(0.5, 9.0)] * 12
    assert signals.normal_range(days) == NormalRange(0.007, 0.012, 30)


@given(st.lists(st.floats(0, 1e6), min_size=1), st.floats(0, 1))
def test_quantile_is_smallest_value_covering_fraction(values: list[float], fraction: float) -> None:
    found = signals.quantile(values, fraction)
    assert found in values
    assert sum(each <= found for each in values) >= fraction * len(values)
    below = [each for each in values if each < found]
    assert len(below) < max(fraction * len(values), 1)


def test_customer_severity_is_at_most_a_warning() -> None:
    changed = {each: capped for each in SignalVerdict if (capped := signals.at_most_warning(each)) is not each}
    assert changed == {SignalVerdict.PAGE: SignalVerdict.WARN}
