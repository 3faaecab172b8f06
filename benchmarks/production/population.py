"""The customers: how much traffic each one gets, and how its receiver behaves. Customer 1 is the busiest."""

from __future__ import annotations

import itertools
import random
from collections.abc import Container, Iterable
from enum import Enum, auto

RESPONSE_SECONDS = (0.05, 0.3)
FAILURE_PROBABILITY = 0.5
"""The share of a failing receiver's requests that get a 500."""


class Behavior(Enum):
    """How a receiver treats requests. A hanging one never responds, and a refusing one accepts no connections."""

    HEALTHY = auto()
    FAILING = auto()
    HANGING = auto()
    REFUSING = auto()


def behavior(customer: int) -> Behavior:
    """Make 4% of the receivers fail half of their requests, and 1% dead.

    The offsets give each group the same share of the traffic as of 10,000 customers, so 2% of first attempts get a 500.
    """
    if customer % 100 == 20:
        return Behavior.HANGING if customer % 200 == 20 else Behavior.REFUSING
    return Behavior.FAILING if customer % 25 == 7 else Behavior.HEALTHY


def traffic(rng: random.Random, customers: int, rate: float, seconds: float) -> list[tuple[float, int]]:
    """Return the time and customer of each event. Times are a Poisson process, and customers follow Zipf's law."""
    times = sorted(rng.uniform(0, seconds) for _ in range(round(rate * seconds)))
    numbers = range(1, customers + 1)
    weights = list(itertools.accumulate(1 / number for number in numbers))
    return list(zip(times, rng.choices(numbers, cum_weights=weights, k=len(times)), strict=True))


def only(events: Iterable[tuple[float, int]], behaviors: Container[Behavior]) -> list[tuple[float, int]]:
    """Return the events whose customer has one of these behaviors."""
    return [(time, customer) for time, customer in events if behavior(customer) in behaviors]
