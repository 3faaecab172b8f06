"""Share a limited resource, such as concurrency slots or payload memory, between tenants.

`EndpointStanding` says how likely an endpoint is to respond soon. A holder is one tenant's endpoints of one standing,
so a tenant's hanging endpoints do not count against its healthy ones.

The main rule is that the more a holder has, the more it must leave free. A holder with nothing may take the last unit.
One with more than a few units must leave a quarter of the pool, which is the reserve. An installation's only tenant
need not leave anything.

The rule applies in three nested pools. All endpoints draw on the whole resource. Untested and failing ones also draw on
a pool of three quarters of it, and failing ones on a third pool of half of it.

Many small holders can empty the reserve if they are slow to return it. Two further rules prevent that:

- All tenants' slow and failing endpoints together count as one more holder. They must leave the reserve free, except
  for the few units that keep them from starving.
- A request is known to be slow only once it has ended. So a holder that has not proven to be quick may take one unit,
  and must then leave up to half of the pool free. The more other holders there are, the more it must leave.
"""

from enum import IntEnum
from typing import NamedTuple

CROWD = 16
"""The number of other holders at which one that has not proven to be quick must leave half of the pool free."""


class EndpointStanding(IntEnum):
    """How likely an endpoint is to respond soon. The values match the SQL function `standing_of`."""

    RESPONSIVE = 0
    UNTESTED = 1
    """It is new, or has been idle for a long time."""
    FAILING = 2
    SLOW = 3
    """Its last response was slow. Only the process that received it knows this."""


# How many of the nested pools each standing draws on, starting with the largest.
_POOL_COUNTS = {
    EndpointStanding.RESPONSIVE: 1,
    EndpointStanding.SLOW: 1,
    EndpointStanding.UNTESTED: 2,
    EndpointStanding.FAILING: 3,
}
_SLOW_OR_FAILING = frozenset((EndpointStanding.SLOW, EndpointStanding.FAILING))


class CapacityHolder(NamedTuple):
    """One tenant's endpoints of one standing."""

    tenant: str
    standing: EndpointStanding


def headroom(free: int, held: int, reserve: int, few: int) -> int:
    """Return how many of a pool's `free` units a holder may add to the `held` ones.

    The number that it must leave free grows with each unit that it holds, and reaches `reserve` at `few` units. That
    is, it may take another while `free > reserve * min(held / few, 1)`.
    """
    outside_reserve = free - reserve
    # Below `few` units, a holder that has taken n more may go on while `free - n > reserve * (held + n) / few`. This
    # solves that for n. Negating twice rounds the division up.
    using_reserve = -((reserve * held - free * few) // (few + reserve))
    return max(0, outside_reserve, using_reserve)


class Shares:
    """A count of the units that each holder has of one resource. A holder can use the reserve until it has `few`."""

    def __init__(self, capacity: int, *, few: int) -> None:
        self.has_several_tenants = True
        self._few = few
        # These three lists have one entry for each pool, largest first.
        self._sizes = [max(1, capacity * quarters // 4) for quarters in (4, 3, 2)]
        self._free = list(self._sizes)
        self._reserves = [size // 4 for size in self._sizes]
        self._held: dict[CapacityHolder, int] = {}
        self._held_by_slow_or_failing = 0

    def held(self, holder: CapacityHolder) -> int:
        return self._held.get(holder, 0)

    def free(self, standing: EndpointStanding = EndpointStanding.RESPONSIVE) -> int:
        """Return the units that all tenants' endpoints of this standing may take together."""
        units = min(self._free[: _POOL_COUNTS[standing]])
        if standing in _SLOW_OR_FAILING and self.has_several_tenants:
            units = min(units, headroom(self._free[0], self._held_by_slow_or_failing, self._reserves[0], self._few))
        return max(0, units)

    def headroom(self, holder: CapacityHolder, *, is_proven: bool = True) -> int:
        """Return how many more units the holder may take.

        `is_proven` means that one of its tenant's endpoints has recently responded quickly.
        """
        units = self.free(holder.standing)
        if not self.has_several_tenants:
            return units
        held = self._held.get(holder, 0)
        is_speed_unknown = not is_proven and holder.standing not in _SLOW_OR_FAILING
        for pool in range(_POOL_COUNTS[holder.standing]):
            units = min(units, headroom(self._free[pool], held, self._reserves[pool], self._few))
            if is_speed_unknown:
                other_holders = len(self._held) - bool(held)  # This holder has an entry only if it has units.
                left_for_others = self._sizes[pool] * min(other_holders, CROWD) // (2 * CROWD)
                # With `few=1`, only the holder's first unit can come from those that are left for others.
                units = min(units, headroom(self._free[pool], held, reserve=left_for_others, few=1))
        return units

    def add(self, holder: CapacityHolder, units: int) -> None:
        """Record that the holder has taken units, or has returned them if the number is negative."""
        for pool in range(_POOL_COUNTS[holder.standing]):
            self._free[pool] -= units
        if holder.standing in _SLOW_OR_FAILING:
            self._held_by_slow_or_failing += units
        held = self._held.pop(holder, 0) + units
        if held:  # A holder with no units has no entry.
            self._held[holder] = held
