"""Limit concurrent requests, in total and per origin, and queue the excess.

A free slot goes to the longest-waiting request whose origin is below its limit, without scanning the queues. Every
origin that has both capacity and a waiter is in the `_offers` heap, so no free slot goes unused.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from heapq import heappop, heappush
from typing import Generic, TypeVar

Item = TypeVar("Item")


class Origin(Generic[Item]):
    """A host and port, with its number of active requests and its queue of (ticket, request) pairs.

    `offered_ticket` is the ticket of its current heap entry, or 0 if it has none.
    """

    __slots__ = ("offered", "on_wire", "waiting")

    def __init__(self) -> None:
        self.on_wire = 0
        self.waiting: deque[tuple[int, Item]] = deque()
        self.offered = 0

    @property
    def is_idle(self) -> bool:
        """Whether the origin has no active or waiting requests."""
        return not self.on_wire and not self.waiting


class Places(Generic[Item]):
    """One sender's connection slots: `total` overall, and at most `per_origin` for one host and port."""

    def __init__(self, *, total: int, per_origin: int) -> None:
        self._total = total
        self._per_origin = per_origin
        self._turns = 0
        self._offers: list[tuple[int, Origin[Item]]] = []
        self._crowded: dict[Origin[Item], None] = {}
        self.on_wire = 0

    def has_room(self, origin: Origin[Item]) -> bool:
        """Return whether a request to the origin can start now."""
        return self.on_wire < self._total and origin.on_wire < self._per_origin

    def take(self, origin: Origin[Item]) -> None:
        self.on_wire += 1
        origin.on_wire += 1

    def give_back(self, origin: Origin[Item]) -> None:
        """Free a slot. Call `next` to find the request that gets it."""
        self.on_wire -= 1
        origin.on_wire -= 1
        if origin.waiting:
            self._offer(origin)

    def wait(self, origin: Origin[Item], item: Item) -> None:
        """Queue a request until a slot is free."""
        self._turns += 1
        origin.waiting.append((self._turns, item))
        self._crowded[origin] = None
        self._offer(origin)

    @property
    def anyone_waits(self) -> bool:
        return bool(self._crowded)

    def next(self) -> Item | None:
        """Dequeue the request that gets the next free slot, or return None. The caller must then call `acquire`."""
        while self._offers and self.on_wire < self._total:
            turn, origin = heappop(self._offers)
            if turn != origin.offered:
                continue  # That ticket's request has left the queue.
            origin.offered = 0
            if origin.waiting and origin.on_wire < self._per_origin:
                _, item = origin.waiting.popleft()
                self._settle(origin)
                return item
        return None

    def take_out(self, is_late: Callable[[Item], bool]) -> list[Item]:
        """Dequeue and return every expired request."""
        late: list[Item] = []
        for origin in list(self._crowded):
            staying: deque[tuple[int, Item]] = deque()
            for turn, item in origin.waiting:
                if is_late(item):
                    late.append(item)
                else:
                    staying.append((turn, item))
            origin.waiting = staying
            self._settle(origin)
        return late

    def _settle(self, origin: Origin[Item]) -> None:
        """Offer the origin's next request, or record that it has none."""
        if origin.waiting:
            self._offer(origin)
        else:
            del self._crowded[origin]

    def _offer(self, origin: Origin[Item]) -> None:
        turn = origin.waiting[0][0]
        if origin.offered != turn and origin.on_wire < self._per_origin:
            origin.offered = turn
            heappush(self._offers, (turn, origin))
