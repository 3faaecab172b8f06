"""Injectable sources of time and randomness, which tests can replace.

Domain code never calls these. Stored timestamps come from PostgreSQL, except for an event's `received_at`.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime


@dataclass(frozen=True, slots=True)
class Runtime:
    """The clocks, random number sources and sleep function of a process.

    `now` returns the wall-clock time in UTC, and `monotonic` returns seconds. `entropy` returns the requested number of
    random bytes, and `draw` returns a random number in [0, 1). `sleep` takes seconds.
    """

    now: Callable[[], datetime]
    monotonic: Callable[[], float]
    entropy: Callable[[int], bytes]
    draw: Callable[[], float]
    sleep: Callable[[float], Awaitable[None]]
