"""The model's clock, and values that change while deliveries are being sent.

Times come from one counter, so no rule depends on speed. A change takes effect at some point during its API call. Both
the old and the new value are therefore possible from the request until the response.

Scheduled times use the wall clock, which the database shares. Checks use them only as lower bounds.
"""

import itertools
import math
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

NEVER = math.inf

now = itertools.count().__next__


def wall_clock():
    return datetime.now(UTC)


def is_after_the_test(time):
    return time > wall_clock() + timedelta(minutes=10)


@dataclass
class Period:
    value: object
    start: float
    end: float = NEVER


class Timeline:
    def __init__(self, value):
        self._periods = [Period(value, -1)]

    @property
    def current(self):
        return self._periods[-1].value

    @contextmanager
    def changing(self, value):
        """Wrap the API call that sets a new value."""
        old = self._periods[-1]
        self._periods.append(Period(value, now()))
        yield
        old.end = now()

    def periods(self, start, end=NEVER):
        return [each for each in self._periods if each.start < end and start < each.end]

    def values(self, start, end=NEVER):
        """Return the values that Relay may have seen between two times."""
        return [each.value for each in self.periods(start, end)]

    def changed_between(self, start, end):
        """Return whether a change both began and ended between two times."""
        return any(start < new.start and old.end < end for old, new in itertools.pairwise(self._periods))
