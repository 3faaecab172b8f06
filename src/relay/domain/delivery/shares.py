"""Share a limited resource, such as concurrency slots or payload memory, between tenants.

There is one rule: the more you hold, the more you must leave free. A holder with nothing may take the last unit. One
that holds more than a few units must leave a quarter of the pool. An installation's only tenant leaves nothing.

The rule applies in three nested pools. All endpoints use the whole resource, those without a recent response use three
quarters of it, and failing ones use half. A holder is a tenant's endpoints of one standing, so that a tenant's hanging
endpoints do not count against its healthy ones.
"""

from __future__ import annotations

from enum import IntEnum
from typing import NamedTuple


class Standing(IntEnum):
    """How likely an endpoint is to respond. The values match the SQL function `standing_of`."""

    RESPONSIVE = 0
    UNTESTED = 1
    """It is new, or has been idle for a long time."""
    FAILING = 2


class Holder(NamedTuple):
    """One tenant's endpoints of one standing."""

    tenant: str
    standing: Standing


def headroom(free: int, held: int, reserve: int, few: int) -> int:
    """Return how many of a pool's `free` units a holder may add to the `held` ones.

    It may take another while more than `reserve * min(held / few, 1)` are free.
    """
    return max(0, free - reserve, -((reserve * held - free * few) // (few + reserve)))


class Shares:
    """The use of one resource. A holder can use the reserve until it has `few` units."""

    def __init__(self, capacity: int, *, few: int) -> None:
        self.has_several_tenants = True
        self._few = few
        self._free = [max(1, capacity * quarters // 4) for quarters in (4, 3, 2)]
        self._reserves = [size // 4 for size in self._free]
        self._held: dict[Holder, int] = {}

    def held(self, holder: Holder) -> int:
        return self._held.get(holder, 0)

    def free(self, standing: Standing = Standing.RESPONSIVE) -> int:
        """Return the units that are free for endpoints of this standing, including the reserve."""
        return max(0, min(self._free[: standing + 1]))

    def headroom(self, holder: Holder) -> int:
        """Return how many more units the holder may take."""
        if not self.has_several_tenants:
            return self.free(holder.standing)
        held, units = self._held.get(holder, 0), self._free[0]
        for pool in range(holder.standing + 1):
            units = min(units, headroom(self._free[pool], held, self._reserves[pool], self._few))
        return max(0, units)

    def add(self, holder: Holder, units: int) -> None:
        """Record that the holder has taken units, or has returned them if the number is negative."""
        for pool in range(holder.standing + 1):
            self._free[pool] -= units
        if held := self._held.pop(holder, 0) + units:
            self._held[holder] = held
