"""Choose which unclaimed deliveries this dispatcher passes on to the others.

In broker mode, dispatchers read the IDs of due deliveries from Redis. A dispatcher that has no free concurrency slot
for an endpoint cannot claim its deliveries yet, so their IDs wait in its memory.

For each endpoint, the dispatcher keeps twice as many IDs as the endpoint's concurrency limit, and passes on the rest.
If no other dispatcher is running, it keeps them all. The pause between handoffs for an endpoint grows up to
`MAX_PAUSE_SECONDS`. This stops dispatchers from rapidly passing deliveries back and forth when all of them are busy.
"""

from collections.abc import Iterable
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_queues import EndpointQueues

KEPT_WINDOWS = 2
"""How many unclaimed deliveries a dispatcher keeps per endpoint, as a multiple of its concurrency limit ("window").

The dispatcher that publishes the IDs to Redis uses the same multiple when it decides how many to publish.
"""

MIN_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 0.1, 2.0
"""Bounds of the exponential backoff between handoffs of one endpoint's excess deliveries to other dispatchers."""


class Rebalancer:
    """Selects the deliveries that this process is too busy to claim, for handoff. Times are monotonic seconds."""

    def __init__(self, queues: EndpointQueues) -> None:
        self._queues = queues
        self.is_enabled = False
        """Whether another dispatcher is running."""
        self._pauses: dict[UUID, tuple[float, float]] = {}
        """The end time and length of each endpoint's latest pause."""

    def select_surplus(self, left_over: Iterable[tuple[UUID, UUID]], now: float) -> list[UUID]:
        """Return the unclaimed deliveries to pass on to other dispatchers now, in claim order.

        `left_over` holds the (delivery ID, endpoint ID) of each unclaimed delivery.
        """
        if not self.is_enabled:
            return []
        by_endpoint: dict[UUID, list[UUID]] = {}
        for delivery, endpoint in left_over:
            by_endpoint.setdefault(endpoint, []).append(delivery)
        # Forget the pauses that ended long ago, which resets their backoff.
        self._pauses = {
            endpoint: (until, pause)
            for endpoint, (until, pause) in self._pauses.items()
            if now < until + MAX_PAUSE_SECONDS
        }
        selected: list[UUID] = []
        for endpoint, deliveries in by_endpoint.items():
            surplus = deliveries[KEPT_WINDOWS * self._queues.effective_window(endpoint) :]
            if surplus and self._try_start_pause(endpoint, now):
                selected += surplus
        return selected

    def _try_start_pause(self, endpoint: UUID, now: float) -> bool:
        """Start a new pause between handoffs for the endpoint. Return False if the previous pause has not ended."""
        # The default is doubled below, so the first pause is `MIN_PAUSE_SECONDS`.
        until, pause = self._pauses.get(endpoint, (now, MIN_PAUSE_SECONDS / 2))
        if now < until:
            return False
        pause = min(2 * pause, MAX_PAUSE_SECONDS)
        self._pauses[endpoint] = (now + pause, pause)
        return True
