"""Request times, computed in advance so that slow responses cannot shift them.

The same rate, count, distribution and seed always produce the same schedule.
"""

import random
from array import array
from bisect import bisect_right
from enum import StrEnum


class Arrivals(StrEnum):
    """The distribution of request times."""

    CONSTANT = "constant"
    POISSON = "poisson"


class Schedule:
    """The time of each request, in seconds from the start."""

    def __init__(self, rate: float, number: int, arrivals: Arrivals = Arrivals.CONSTANT, seed: int = 0) -> None:
        """Schedule `number` requests at `rate` per second, evenly spaced or as a Poisson process."""
        if arrivals is Arrivals.CONSTANT:
            self._due = array("d", (index / rate for index in range(number)))
        else:
            rng = random.Random(seed)  # noqa: S311 - must be reproducible, not secure
            at, due = 0.0, array("d")
            for _ in range(number):
                at += rng.expovariate(rate)
                due.append(at)
            self._due = due

    def __len__(self) -> int:
        return len(self._due)

    def due(self, index: int) -> float:
        """Return the scheduled time of the request at this index."""
        return self._due[index]

    def until(self, elapsed: float, sent: int) -> int:
        """Return the total number of requests due in the first `elapsed` seconds. `sent` is the number already sent."""
        return bisect_right(self._due, elapsed, sent)
