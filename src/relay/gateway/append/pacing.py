"""Delay the next append under load, so that more events share it.

Each append has a fixed cost for the round trip, commit and locks, about equal to the cost of fifteen events. Under
load, the next append waits as long as the last one took, up to `MAX_DELAY_SECONDS`, so a busier machine does fewer
appends. Under light load there is no delay.
"""

from __future__ import annotations

BUSY_REQUESTS = 4
"""An append that serves this many requests indicates load."""

MAX_DELAY_SECONDS = 0.01


class AppendPacer:
    """The pacing state of one process. Times are monotonic seconds."""

    def __init__(self, longest_seconds: float = MAX_DELAY_SECONDS) -> None:
        self._longest_seconds = longest_seconds
        self._not_before = 0.0

    def record_append(self, started: float, now: float, requests: int) -> None:
        """Record a finished append."""
        self._not_before = now + min(now - started, self._longest_seconds) if requests >= BUSY_REQUESTS else now

    def delay(self, now: float) -> float:
        """Return the seconds to wait before the next append."""
        return max(0.0, self._not_before - now)
