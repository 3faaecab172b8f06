"""Choose the held deliveries that a consumer passes on to other dispatchers.

The consumer keeps two concurrency windows of deliveries per endpoint, or all of them if it is the only dispatcher.
Handoffs for an endpoint back off to one per `MAX_PAUSE_SECONDS`, so deliveries do not circulate quickly when every
dispatcher is full.
"""

from __future__ import annotations

from collections.abc import Iterable
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_queues import Lanes

KEPT_WINDOWS = 2
"""Windows of deliveries to keep per endpoint. The publisher announces this many for each dispatcher."""

PASS_SECONDS, LONGEST_PASS_SECONDS = 0.1, 2.0
"""Bounds of the pause between handoffs for one endpoint. The pause doubles while a surplus remains."""


class Surplus:
    """The selector of surplus deliveries for other dispatchers. Times are monotonic seconds."""

    def __init__(self, lanes: Lanes) -> None:
        self._lanes = lanes
        self.is_wanted = False
        """Whether another dispatcher is running."""
        self._pauses: dict[UUID, tuple[float, float]] = {}
        """The end time and length of each endpoint's latest pause."""

    def of(self, left_over: Iterable[tuple[UUID, UUID]], now: float) -> list[UUID]:
        """Return the held deliveries to pass on now, in claim order."""
        if not self.is_wanted:
            return []
        by_lane: dict[UUID, list[UUID]] = {}
        for delivery, endpoint in left_over:
            by_lane.setdefault(endpoint, []).append(delivery)
        self._pauses = {lane: each for lane, each in self._pauses.items() if now < each[0] + LONGEST_PASS_SECONDS}
        passed: list[UUID] = []
        for endpoint, deliveries in by_lane.items():
            surplus = deliveries[KEPT_WINDOWS * self._lanes.reach(endpoint) :]
            if surplus and self._is_over(endpoint, now):
                passed += surplus
        return passed

    def _is_over(self, endpoint: UUID, now: float) -> bool:
        """Start the endpoint's next pause if the previous one has ended. Return whether it had."""
        until, pause = self._pauses.get(endpoint, (now, PASS_SECONDS / 2))
        if now < until:
            return False
        pause = min(2 * pause, LONGEST_PASS_SECONDS)
        self._pauses[endpoint] = (now + pause, pause)
        return True
