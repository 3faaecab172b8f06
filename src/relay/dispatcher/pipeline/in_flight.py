"""Track this process's deliveries and their concurrency slots, from claim to response.

A delivery takes one of its endpoint's slots when it is admitted, and one of the process's slots when its send starts.
`finish` frees both and is idempotent. Nothing else changes the slot counts, so they always match the tracked
deliveries.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterable
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.dispatcher.pipeline.endpoint_queues import EndpointQueue, EndpointQueues
from relay.domain.delivery.lifecycle import ClaimedDelivery


class InFlightDelivery:
    """A claimed delivery that is waiting to be sent or is being sent. Times are monotonic seconds.

    `requested_at` and `claimed_at` are the start and end of the claim query. `lease_ends_at` is the earliest time at
    which the lease can expire. `started_at` and `trace_entropy` are set when the send starts.
    """

    __slots__ = (
        "claimed",
        "claimed_at",
        "endpoint",
        "is_finished",
        "lease_ends_at",
        "queue",
        "requested_at",
        "started_at",
        "trace_entropy",
    )

    def __init__(
        self,
        claimed: ClaimedDelivery,
        endpoint: CachedEndpoint,
        *,
        requested_at: float,
        claimed_at: float,
        lease_seconds: float,
    ) -> None:
        self.claimed = claimed
        self.endpoint = endpoint
        self.requested_at = requested_at
        self.claimed_at = claimed_at
        self.lease_ends_at = requested_at + lease_seconds
        self.started_at: float | None = None
        self.is_finished = False
        self.queue: EndpointQueue | None = None
        self.trace_entropy = b""

    def __str__(self) -> str:
        return f"delivery {self.claimed.id}"

    @property
    def lease(self) -> tuple[UUID, UUID]:
        return self.claimed.id, self.claimed.lease_token


class InFlightDeliveries:
    """The deliveries that one process has claimed and has not finished sending.

    Up to `limit` can be sent concurrently, and `prefetch` more can be claimed and waiting.
    """

    def __init__(self, *, limit: int, prefetch: int) -> None:
        self._limit = limit
        self._prefetch = prefetch
        self._waiting: deque[InFlightDelivery] = deque()
        self._sending: set[InFlightDelivery] = set()
        self.finished_count = 0
        self.queues = EndpointQueues(limit)

    @property
    def sending(self) -> int:
        return len(self._sending)

    @property
    def held(self) -> int:
        """The number of deliveries that are waiting or being sent."""
        return len(self._sending) + len(self._waiting)

    @property
    def capacity(self) -> int:
        return self._limit + self._prefetch - self.held

    def admit(self, deliveries: Iterable[InFlightDelivery], now: float) -> None:
        """Add claimed deliveries. Each takes one of its endpoint's slots."""
        for delivery in deliveries:
            delivery.queue = self.queues.acquire(delivery.claimed.endpoint_id, now)
            self._waiting.append(delivery)

    def pop_ready(self) -> list[InFlightDelivery]:
        """Remove and return the deliveries that can be sent now, oldest first. Pass each to `start` or `finish`."""
        count = min(len(self._waiting), self._limit - len(self._sending))
        return [self._waiting.popleft() for _ in range(count)]

    def start(self, delivery: InFlightDelivery, now: float) -> None:
        """Mark the delivery as being sent. It takes one of the process's slots."""
        delivery.started_at = now
        self._sending.add(delivery)

    def finish(self, delivery: InFlightDelivery) -> None:
        """Free the delivery's slots."""
        if delivery.is_finished:
            return
        delivery.is_finished = True
        self.finished_count += 1
        self._sending.discard(delivery)
        if delivery.queue is not None:
            self.queues.release(delivery.queue)

    def cancel_waiting(self, endpoints: Collection[UUID] | None = None) -> list[InFlightDelivery]:
        """Cancel and return the deliveries that are waiting to be sent to `endpoints` (by default, all endpoints)."""
        canceled = [each for each in self._waiting if endpoints is None or each.claimed.endpoint_id in endpoints]
        self._waiting = deque(
            each for each in self._waiting if endpoints is not None and each.claimed.endpoint_id not in endpoints
        )
        for delivery in canceled:
            self.finish(delivery)
        return canceled
