"""Choose the endpoints that each claim visits.

Endpoints with due deliveries take turns in arrival order. An endpoint that still has deliveries after its turn goes to
the back, or waits for a concurrency slot or a later time. The rotation is only a hint: its sizes are bounded, and the
next scan of the queue finds any endpoint that was dropped.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Iterable, Mapping
from itertools import islice
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_queues import EndpointQueues
from relay.domain.delivery.outcome import DeferralReason
from relay.store.queue.claims import Remainder
from relay.store.queue.scans import SCAN_SIZE

MAX_READY = 4 * SCAN_SIZE
"""Announced endpoints are dropped while this many are waiting for their turn."""

MAX_WAITING = 100_000
"""The limit on endpoints that wait for a later time, and on those that wait for a slot for suspect endpoints."""

RETRY_SECONDS = 0.010
"""Minimum time before revisiting an endpoint that yielded nothing, for example because its next delivery is locked."""

CONTENDED_SECONDS = 0.003
"""The same, after another dispatcher had locked an endpoint. Such locks last milliseconds."""


class Rotation:
    """The endpoints that may have deliveries to claim, in one process. Times are monotonic seconds.

    An endpoint that is not due within `horizon_seconds` is left to a later scan. `has_overflowed` is set when a due
    endpoint is dropped.
    """

    def __init__(self, queues: EndpointQueues, *, horizon_seconds: float) -> None:
        self._queues = queues
        self._horizon_seconds = horizon_seconds
        # Dictionaries serve as ordered sets.
        self._ready: dict[UUID, None] = {}
        self._suspects: dict[UUID, None] = {}
        # Maps each endpoint at its concurrency limit to the number of deliveries in flight at that limit.
        self._full: dict[UUID, int] = {}
        self._timers: list[tuple[float, UUID]] = []
        self._scheduled: dict[UUID, float] = {}
        self._turns_until_scan = 0
        self.has_overflowed = False

    @property
    def has_ready(self) -> bool:
        return bool(self._ready)

    @property
    def is_active(self) -> bool:
        """Whether any endpoint is waiting for its turn or for a slot."""
        return bool(self._ready or self._full or self._suspects)

    @property
    def wants_page(self) -> bool:
        """Whether every endpoint on the last scanned page has had its turn."""
        return self._turns_until_scan <= 0

    @property
    def next_timer(self) -> float:
        return self._timers[0][0] if self._timers else math.inf

    def add(self, endpoints: Iterable[UUID], *, limit: int = MAX_READY) -> None:
        """Give each endpoint a turn, unless it is already waiting for one."""
        for endpoint in endpoints:
            if len(self._ready) < limit:
                self._ready[endpoint] = None
            elif endpoint not in self._ready:
                self.has_overflowed = True

    def add_page(self, due_in: Mapping[UUID, float], now: float) -> None:
        """Add the result of a scan. No due endpoint is dropped, so that none can starve."""
        for endpoint, seconds in due_in.items():
            if seconds <= 0:
                self._ready[endpoint] = None
            elif seconds <= self._horizon_seconds:
                self._schedule(endpoint, now + seconds)
        self._turns_until_scan = len(self._ready)

    def take(self, count: int, now: float) -> list[UUID]:
        """Remove and return the next endpoints to visit."""
        self._end_waits(count, now)
        endpoints = list(islice(self._ready, count))
        for endpoint in endpoints:
            del self._ready[endpoint]
        self._turns_until_scan -= len(endpoints)
        return endpoints

    def put_back(
        self, remainders: Mapping[UUID, Remainder], busy: Mapping[UUID, int], now: float, *, contended: bool
    ) -> None:
        """Keep the endpoints at which a claim left deliveries. `busy` is from the claim's allowance."""
        for endpoint, (seconds, claimed, blocked_by) in remainders.items():
            if seconds > 0:
                if seconds <= self._horizon_seconds:
                    self._schedule(endpoint, now + max(seconds, RETRY_SECONDS))
            elif blocked_by is DeferralReason.ENDPOINT_CONCURRENCY:
                self._wait_for_slot(endpoint, busy.get(endpoint, 0) + claimed)
            elif claimed:
                # The lower limit leaves room for announced endpoints, and keeps the scan moving.
                self.add([endpoint], limit=SCAN_SIZE)
            else:
                self._schedule(endpoint, now + (CONTENDED_SECONDS if contended else RETRY_SECONDS))

    def _schedule(self, endpoint: UUID, at: float) -> None:
        """Give the endpoint a turn at the given time, unless it has one by then."""
        if at < self._scheduled.get(endpoint, math.inf) and len(self._timers) < MAX_WAITING:
            self._scheduled[endpoint] = at
            heapq.heappush(self._timers, (at, endpoint))

    def _wait_for_slot(self, endpoint: UUID, in_flight: int) -> None:
        if in_flight:
            self._full[endpoint] = in_flight
        elif len(self._suspects) < MAX_WAITING:
            self._suspects[endpoint] = None

    def _end_waits(self, count: int, now: float) -> None:
        while self.next_timer <= now:
            at, endpoint = heapq.heappop(self._timers)
            if self._scheduled.get(endpoint) == at:
                del self._scheduled[endpoint]
                self.add([endpoint])
        if self._full:
            freed = [each for each, limit in self._full.items() if self._queues.in_flight(each) < limit]
            for endpoint in freed:
                del self._full[endpoint]
            self.add(freed)
        if self._suspects and len(self._ready) < count:
            admitted = list(islice(self._suspects, min(count, self._queues.suspect_slots(now))))
            for endpoint in admitted:
                del self._suspects[endpoint]
            self.add(admitted)
