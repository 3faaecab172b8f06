"""Tests for the load generator's request schedule."""

import math
from itertools import pairwise

import pytest

from relay.extras.loadtest.generator.schedule import Arrivals, Schedule


def times(schedule: Schedule) -> list[float]:
    return [schedule.due(index) for index in range(len(schedule))]


def test_constant_arrivals_are_evenly_spaced() -> None:
    assert times(Schedule(4, 5)) == [0.0, 0.25, 0.5, 0.75, 1.0]


def test_poisson_arrivals_are_ordered_and_match_rate() -> None:
    drawn = times(Schedule(100, 20_000, Arrivals.POISSON, seed=7))
    assert drawn == sorted(drawn)
    assert drawn[-1] == pytest.approx(200, rel=0.03)


def test_poisson_gaps_are_exponential() -> None:
    """Gaps in a Poisson process are exponentially distributed, so the share of short ones is known."""
    drawn = times(Schedule(100, 20_000, Arrivals.POISSON, seed=7))
    short = sum(later - earlier < 0.001 for earlier, later in pairwise(drawn)) / len(drawn)
    assert short == pytest.approx(1 - math.exp(-0.1), rel=0.1)


def test_schedule_is_deterministic_for_a_seed() -> None:
    first, again, other = (times(Schedule(100, 50, Arrivals.POISSON, seed)) for seed in (1, 1, 2))
    assert first == again != other


@pytest.mark.parametrize(
    ("elapsed", "sent", "due"), [(0.0, 0, 1), (0.24, 1, 1), (0.25, 1, 2), (0.6, 0, 3), (9.0, 2, 5)]
)
def test_until_counts_requests_due_so_far(elapsed: float, sent: int, due: int) -> None:
    assert Schedule(4, 5).until(elapsed, sent) == due
