"""Limit concurrent requests, in total and per origin, and queue the excess.

A free slot goes to the longest-waiting request whose origin is below its limit. To find that request without scanning
the queues, the `_offers` heap lists every origin that is below its limit and has a waiting request.
"""

from collections import deque
from collections.abc import Callable
from heapq import heappop, heappush


class Origin[Item]:
    """A host and port, with its number of active requests and its queue of waiting requests."""

    __slots__ = ("active", "offered_ticket", "waiting")

    def __init__(self) -> None:
        self.active = 0
        # Each entry is (ticket, request). A ticket is a sequence number that records arrival order.
        self.waiting: deque[tuple[int, Item]] = deque()
        # The ticket of this origin's entry in the limiter's heap, or 0 if it has no entry.
        self.offered_ticket = 0

    @property
    def is_idle(self) -> bool:
        return not self.active and not self.waiting


class ConnectionLimiter[Item]:
    """A limit on concurrent requests: `total` overall, and `per_origin` for each host and port."""

    def __init__(self, *, total: int, per_origin: int) -> None:
        self._total = total
        self._per_origin = per_origin
        self._last_ticket = 0
        self._offers: list[tuple[int, Origin[Item]]] = []  # A heap of (the first waiting request's ticket, its origin).
        self._with_waiters: dict[Origin[Item], None] = {}  # An ordered set.
        self.active = 0

    def has_capacity(self, origin: Origin[Item]) -> bool:
        return self.active < self._total and origin.active < self._per_origin

    def acquire(self, origin: Origin[Item]) -> None:
        self.active += 1
        origin.active += 1

    def release(self, origin: Origin[Item]) -> None:
        """Free a connection slot. Call `next` afterward to get the request that should use the slot."""
        self.active -= 1
        origin.active -= 1
        if origin.waiting:
            self._offer(origin)

    def enqueue(self, origin: Origin[Item], item: Item) -> None:
        self._last_ticket += 1
        origin.waiting.append((self._last_ticket, item))
        self._with_waiters[origin] = None
        self._offer(origin)

    @property
    def has_waiters(self) -> bool:
        return bool(self._with_waiters)

    def next(self) -> Item | None:
        """Dequeue the request that gets the next free slot, or return None. The caller must then call `acquire`."""
        while self._offers and self.active < self._total:
            ticket, origin = heappop(self._offers)
            if ticket != origin.offered_ticket:
                continue  # This heap entry is stale, because its request has left the queue.
            origin.offered_ticket = 0
            if origin.waiting and origin.active < self._per_origin:
                _, item = origin.waiting.popleft()
                self._after_dequeue(origin)
                return item
        return None

    def remove_expired(self, is_expired: Callable[[Item], bool]) -> list[Item]:
        expired: list[Item] = []
        for origin in list(self._with_waiters):
            remaining: deque[tuple[int, Item]] = deque()
            for ticket, item in origin.waiting:
                if is_expired(item):
                    expired.append(item)
                else:
                    remaining.append((ticket, item))
            origin.waiting = remaining
            self._after_dequeue(origin)
        return expired

    def _after_dequeue(self, origin: Origin[Item]) -> None:
        """Make the origin's next waiting request eligible for a slot, or record that no request is waiting."""
        if origin.waiting:
            self._offer(origin)
        else:
            del self._with_waiters[origin]

    def _offer(self, origin: Origin[Item]) -> None:
        """Add the origin to the heap, unless it is at its limit or its first waiting request is already there."""
        ticket = origin.waiting[0][0]
        if origin.offered_ticket != ticket and origin.active < self._per_origin:
            origin.offered_ticket = ticket
            heappush(self._offers, (ticket, origin))
