"""Track the deliveries that this process holds from claim to response, and their concurrency slots.

A delivery takes an endpoint slot when it is admitted and a process slot when it starts. `finish` frees both and is
idempotent. Nothing else changes the counts, so they always match the deliveries held.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterable
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_cache import Address
from relay.dispatcher.pipeline.endpoint_queues import Lane, Lanes
from relay.domain.delivery.lifecycle import ClaimedDelivery


class Flight:
    """A claimed delivery that is waiting to be sent or is being sent.

    Times are monotonic seconds. The claim happened between `requested_at` and `claimed_at`, so the lease lasts at least
    until `lease_ends_at`. `started_at` is None and `trace_entropy` is empty until the send starts.
    """

    __slots__ = (
        "address",
        "asked_at",
        "claimed",
        "claimed_at",
        "landed",
        "lane",
        "launched_at",
        "lease_ends_at",
        "trace_entropy",
    )

    def __init__(
        self, claimed: ClaimedDelivery, address: Address, *, asked_at: float, claimed_at: float, lease_seconds: float
    ) -> None:
        self.claimed = claimed
        self.address = address
        self.asked_at = asked_at
        self.claimed_at = claimed_at
        self.lease_ends_at = asked_at + lease_seconds
        self.launched_at: float | None = None
        self.landed = False
        self.lane: Lane | None = None
        self.trace_entropy = b""

    def __str__(self) -> str:
        return f"delivery {self.claimed.id}"

    @property
    def lease(self) -> tuple[UUID, UUID]:
        """The delivery id and the lease token."""
        return self.claimed.id, self.claimed.lease_token


class Flights:
    """All deliveries that one process holds.

    Up to `limit` can be sent concurrently, and `prefetch` more can be claimed and waiting.
    """

    def __init__(self, *, limit: int, ahead: int) -> None:
        self._limit = limit
        self._ahead = ahead
        self._waiting: deque[Flight] = deque()
        self._launched: set[Flight] = set()
        self.landings = 0
        """The number of deliveries that have freed their slots so far."""
        self.lanes = Lanes(limit)

    @property
    def launched(self) -> int:
        """The number of sends in progress."""
        return len(self._launched)

    @property
    def held(self) -> int:
        """The number of deliveries that are waiting or being sent."""
        return len(self._launched) + len(self._waiting)

    @property
    def room(self) -> int:
        """How many more deliveries may be claimed."""
        return self._limit + self._ahead - self.held

    def board(self, flights: Iterable[Flight], now: float) -> None:
        """Add claimed deliveries. Each takes one of its endpoint's slots."""
        for flight in flights:
            flight.lane = self.lanes.enter(flight.claimed.endpoint_id, now)
            self._waiting.append(flight)

    def ready(self) -> list[Flight]:
        """Remove and return the deliveries that can start now, oldest first. The caller must start or finish each."""
        number = min(len(self._waiting), self._limit - len(self._launched))
        return [self._waiting.popleft() for _ in range(number)]

    def launch(self, flight: Flight, now: float) -> None:
        """Mark the delivery as being sent. It takes one of the process's slots."""
        flight.launched_at = now
        self._launched.add(flight)

    def land(self, flight: Flight) -> None:
        """Free the delivery's slots."""
        if flight.landed:
            return
        flight.landed = True
        self.landings += 1
        self._launched.discard(flight)
        if flight.lane is not None:
            self.lanes.leave(flight.lane)

    def ground(self, endpoints: Collection[UUID] | None = None) -> list[Flight]:
        """Finish and return the deliveries that have not started, for these endpoints or for all."""
        grounded = [each for each in self._waiting if endpoints is None or each.claimed.endpoint_id in endpoints]
        self._waiting = deque(
            each for each in self._waiting if endpoints is not None and each.claimed.endpoint_id not in endpoints
        )
        for flight in grounded:
            self.land(flight)
        return grounded
