"""Count the connections that are worth their memory: the active ones, and those that recent requests used.

Age is measured in requests, not in seconds. Closing a connection that none of the last thousands of requests needed
adds little to the cost of each, at any request rate.
"""

from __future__ import annotations

from collections import OrderedDict


class WorkingSet:
    """The connections of the active requests and of the last `window` finished ones, by libcurl's ID."""

    def __init__(self, window: int) -> None:
        self._window = window
        self._started = self._finished = 0
        self._idle_since: OrderedDict[int, int] = OrderedDict()

    def __len__(self) -> int:
        return self._started - self._finished + len(self._idle_since)

    def note_start(self) -> None:
        self._started += 1

    def note_busy(self, connection: int) -> None:
        """Record the connection that a started request uses, so that it does not also count as idle."""
        self._idle_since.pop(connection, None)

    def note_finish(self, connection: int) -> None:
        self._finished += 1
        self._idle_since[connection] = self._finished
        self._idle_since.move_to_end(connection)
        while next(iter(self._idle_since.values())) < self._finished - self._window:
            self._idle_since.popitem(last=False)
