"""Thresholds, percentiles and normal ranges of the three signals."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import NormalRange, SignalVerdict

SECONDS = st.floats(signals.SHORTEST_SECONDS, signals.LONGEST_SECONDS)


def counted(times: list[float]) -> list[int]:
    counts = [0] * signals.BUCKETS
    for each in times:
        counts[signals.bucket_of(each)] += 1
    return counts


@given(st.lists(SECONDS, min_size=1, max_size=300), st.sampled_from([0.05, 0.5, 0.95, 0.99, 1.0]))
def test_a_percentile_is_off_by_less_than_a_bucket(times: list[float], share: float) -> None:
    exact = signals.share_of(times, share)
    found = signals.percentile(counted(times), share)
    assert found is not None
    assert exact / signals.WIDTH * 0.999 <= found <= exact * signals.WIDTH * 1.001


def test_a_percentile_of_even_times_is_off_by_less_than_half_of_that() -> None:
    times = [0.001 + place * 0.000059 for place in range(1000)]
    found = signals.percentile(counted(times), 0.99)
    assert found == pytest.approx(signals.share_of(times, 0.99), rel=0.05)


def test_what_took_longer_than_anything_counts_as_the_longest() -> None:
    assert signals.percentile(counted([3600.0]), 0.99) == signals.LONGEST_SECONDS


@pytest.mark.parametrize("share", [0.25, 0.5, 0.75])
def test_within_a_bucket_a_percentile_lies_as_far_up_as_its_place_is(share: float) -> None:
    place = signals.bucket_of(0.010)
    counts = [0] * signals.BUCKETS
    counts[place] = 1000
    begins = signals.BOUNDS[place - 1]
    found = signals.percentile(counts, share)
    assert found == pytest.approx(begins * signals.WIDTH**share)


def test_nothing_has_no_percentile() -> None:
    assert signals.percentile(counted([]), 0.99) is None


@given(st.lists(st.lists(SECONDS, max_size=20), max_size=5))
def test_histograms_that_are_added_up_are_the_histogram_of_all(parts: list[list[float]]) -> None:
    assert signals.add_up(counted(part) for part in parts) == counted([each for part in parts for each in part])


@pytest.mark.parametrize(
    ("marks", "value", "verdict"),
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
def test_a_signal_warns_and_pages_from_its_marks_on(
    marks: signals.Marks, value: float | None, verdict: SignalVerdict
) -> None:
    assert marks.verdict(value) is verdict


@pytest.mark.parametrize(
    ("letters", "reasons", "verdict"),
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
def test_any_unrouted_event_pages_and_any_refused_address_warns(
    letters: int, reasons: list[DeadReason], verdict: SignalVerdict
) -> None:
    assert signals.verdict_of_dead_letters(letters, reasons) is verdict


def test_the_worst_of_nothing_is_normal() -> None:
    assert signals.worst([]) is SignalVerdict.NORMAL


def test_a_page_is_worse_than_a_warning_and_that_than_not_knowing() -> None:
    assert signals.worst([SignalVerdict.WARN, SignalVerdict.PAGE, SignalVerdict.UNKNOWN]) is SignalVerdict.PAGE
    assert signals.worst([SignalVerdict.UNKNOWN, SignalVerdict.WARN]) is SignalVerdict.WARN


def test_two_days_say_nothing_of_what_is_normal() -> None:
    assert signals.normal_range([(1.0, 2.0)] * 2) is None


def test_some_bad_days_do_not_move_what_is_normal() -> None:
    days = [(0.007, 0.012)] * 18 + [(0.5, 9.0)] * 12
    assert signals.normal_range(days) == NormalRange(0.007, 0.012, 30)


@given(st.lists(st.floats(0, 1e6), min_size=1), st.floats(0, 1))
def test_a_quantile_is_the_least_value_that_enough_of_them_do_not_exceed(values: list[float], share: float) -> None:
    found = signals.share_of(values, share)
    assert found in values
    assert sum(each <= found for each in values) >= share * len(values)
    below = [each for each in values if each < found]
    assert len(below) < max(share * len(values), 1)
