"""Divide a claim between tenants first, and between each tenant's endpoints second.

Slots are charged to a `CapacityHolder`: one tenant's endpoints of one `EndpointStanding` (responsive, slow, untested or
failing). Endpoints with the same `EndpointProfile`, which is a holder and an expected payload size, wait in one "line"
in arrival order.

The lines whose holders have the fewest slots go first, and ties go to the one that has waited longest. A holder's
"headroom" is the number of slots that it may still take. A line without headroom keeps its place and costs no query.

A claim "visits" an endpoint when it looks for that endpoint's due deliveries. The `endpoint_queues` module sets each
endpoint's own concurrency limit.
"""

from collections import OrderedDict
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import count, islice
from uuid import UUID

from relay.dispatcher.pipeline.directory import EndpointProfile
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding

CLAIM_BYTES = 16 << 20
"""The total size of the large payloads in one claim. Other tenants wait while they are read and signed."""

TURN_DELIVERIES = 100
"""With several tenants, a line gets at most this many deliveries per claim, or a third of the batch if that is more.

Other tenants wait while the claim's deliveries are read and signed.
"""


@dataclass(slots=True)
class ClaimPlan:
    """The endpoints that a claim visits, with the most deliveries to take from each and the holder to charge."""

    max_deliveries: dict[UUID, int] = field(default_factory=dict)
    holders: dict[UUID, CapacityHolder] = field(default_factory=dict)
    has_large_payloads: bool = False
    total: int = 0


@dataclass(slots=True)
class _Line:
    """The waiting endpoints that have one profile. `ticket` orders lines by their last turn."""

    profile: EndpointProfile
    ticket: int
    endpoints: OrderedDict[UUID, None] = field(default_factory=OrderedDict)


class ClaimTurns:
    """The endpoints that have due deliveries and wait for a claim."""

    def __init__(self, in_flight: InFlightDeliveries) -> None:
        self._queues = in_flight.queues
        self._slots = in_flight.slots
        self._memory = in_flight.payloads.shares
        # Lines are grouped by standing and by whether their payloads are large. A whole group can then be skipped when
        # it has no free slots or memory.
        self._lines: dict[tuple[EndpointStanding, bool], OrderedDict[EndpointProfile, _Line]] = {
            (standing, is_large): OrderedDict() for standing in EndpointStanding for is_large in (False, True)
        }
        self._line_of: dict[UUID, _Line] = {}
        # When each endpoint began to wait, until `pop_delayed` reports it.
        self._unreported: OrderedDict[UUID, float] = OrderedDict()
        self._tickets = count()

    def __len__(self) -> int:
        return len(self._line_of)

    def __contains__(self, endpoint: UUID) -> bool:
        return endpoint in self._line_of

    def has_line(self, profile: EndpointProfile) -> bool:
        return profile in self._group_of(profile)

    def can_take(self, now: float) -> bool:
        return bool(self._line_of) and next(self._eligible(1, now), None) is not None

    def add(self, endpoint: UUID, profile: EndpointProfile, now: float) -> None:
        """Give the endpoint a turn. If it already has one, it keeps its place unless its profile has changed."""
        if (line := self._line_of.get(endpoint)) is not None:
            if line.profile == profile:
                return
            self._remove(endpoint)
        lines = self._group_of(profile)
        if (line := lines.get(profile)) is None:
            line = lines[profile] = _Line(profile, next(self._tickets))
        line.endpoints[endpoint] = None
        self._line_of[endpoint] = line
        self._unreported[endpoint] = now

    def take(self, visits: int, batch: int, now: float) -> ClaimPlan:
        """Plan a claim of up to `batch` deliveries from up to `visits` endpoints, and remove those endpoints."""
        plan = ClaimPlan()
        if not self._line_of:
            return plan
        batch = min(batch, self._slots.free())
        visits = min(visits, batch)
        bytes_left = CLAIM_BYTES
        lines = list(self._eligible(visits, now))
        lines.sort(key=lambda line: (self._slots.held(line.profile.holder), line.ticket))
        # Leave room for the lines that this claim cannot visit. Parallel requests to one host each need a connection.
        unvisited = max(0, self._count_contenders() - visits) if len(lines) >= visits else 0
        del lines[visits:]
        max_per_line = max(TURN_DELIVERIES, batch // 3) if self._slots.has_several_tenants else batch
        planned: list[tuple[EndpointProfile, int]] = []
        for index, line in enumerate(lines):
            profile, lines_left = line.profile, len(lines) - index
            share = min(self._headroom(profile, now), _divide_up(batch, lines_left + unvisited), max_per_line)
            if profile.payload_bytes:
                plan.has_large_payloads = True
                share = min(share, _divide_up(bytes_left, profile.payload_bytes))
            if share > 0:
                line_visits = (visits - len(plan.max_deliveries)) // lines_left
                taken = self._take_from(line, plan, line_visits, share, now)
                batch -= taken
                bytes_left -= taken * profile.payload_bytes
                # Later lines must see these slots as taken, although the claim may find fewer deliveries.
                self._charge(profile, taken)
                planned.append((profile, taken))
        # Undo the charges, which were only for planning.
        for profile, taken in planned:
            self._charge(profile, -taken)
        return plan

    def pop_delayed(self, before: float, limit: int) -> list[UUID]:
        """Return up to `limit` endpoints that began to wait by the time `before`. Each wait is reported only once.

        An endpoint that is at its own concurrency limit is left out, because it could not have sent more anyway.
        """
        delayed = [endpoint for endpoint, since in islice(self._unreported.items(), limit) if since <= before]
        for endpoint in delayed:
            del self._unreported[endpoint]
        return [endpoint for endpoint in delayed if self._queues.has_capacity(endpoint, before)]

    def _open_groups(self) -> Iterator[tuple[OrderedDict[EndpointProfile, _Line], int]]:
        """Yield the lines of each group that can take a delivery, with the number of its free slots."""
        for (standing, is_large), lines in self._lines.items():
            if lines and (free := self._slots.free(standing)) and (not is_large or self._memory.free(standing)):
                yield lines, free

    def _count_contenders(self) -> int:
        """Count the waiting lines, but no more of a group than it has free slots."""
        return sum(min(len(lines), free) for lines, free in self._open_groups())

    def _eligible(self, enough: int, now: float) -> Iterator[_Line]:
        """Yield the lines whose holders have headroom, or are idle (hold no slots).

        Lines with idle holders go first in a claim, so the search of a group stops after `enough` of those.
        """
        for lines, free in self._open_groups():
            # More idle holders than the group has free slots would waste other groups' visits.
            idle_wanted = min(enough, free)
            for profile, line in lines.items():
                if not self._slots.held(profile.holder):
                    yield line
                    idle_wanted -= 1
                    if not idle_wanted:
                        break
                elif self._headroom(profile, now):
                    yield line

    def _take_from(self, line: _Line, plan: ClaimPlan, visits: int, share: int, now: float) -> int:
        """Divide `share` deliveries between the line's first endpoints, and add those endpoints to the plan.

        The line goes to the back of its group. Return how many of the deliveries the endpoints can take.
        """
        profile, left = line.profile, share
        line.ticket = next(self._tickets)
        self._group_of(profile).move_to_end(profile)
        endpoints = list(islice(line.endpoints, min(visits, share)))
        headroom = self._slot_headroom(profile.holder, now)
        has_spare_slots = self._slots.held(profile.holder) + len(endpoints) < headroom
        is_responding = profile.holder.standing in (EndpointStanding.RESPONSIVE, EndpointStanding.SLOW)
        for index, endpoint in enumerate(endpoints):
            self._remove(endpoint)
            current_profile = self._queues.directory.get(endpoint) or profile
            self._queues.directory.put(endpoint, current_profile)  # This keeps the cached profile from expiring.
            if current_profile != profile:  # The endpoint now belongs in another line.
                self.add(endpoint, current_profile, now)
                continue
            if has_spare_slots:
                # Allow one more request if the endpoint's current ones are all hanging.
                self._queues.lend_slot(endpoint, now)
            portion = _divide_up(left, len(endpoints) - index)
            # A healthy endpoint can have "credit" to exceed its concurrency limit during a burst. It must leave
            # `credit_margin` slots for its holder's other endpoints.
            granted_so_far = share - left
            slots_for_credit = headroom - granted_so_far - self._queues.credit_margin
            on_credit = min(portion, slots_for_credit, self._queues.credit(endpoint, now, planned=plan.total))
            if not is_responding:  # An untested or failing endpoint has a lower limit, of at least one.
                portion = max(1, min(portion, self._queues.free_failing_slots(endpoint)))
            within_limit = min(portion, self._queues.free_slots(endpoint, now))
            granted = max(on_credit, within_limit)
            plan.max_deliveries[endpoint] = granted
            plan.holders[endpoint] = profile.holder
            plan.total += granted
            left -= granted
        return share - left

    def _slot_headroom(self, holder: CapacityHolder, now: float) -> int:
        # A tenant is "proven" if one of its endpoints has just responded quickly. An unproven one may get fewer slots.
        return self._slots.headroom(holder, is_proven=self._queues.is_proven(holder.tenant, now))

    def _headroom(self, profile: EndpointProfile, now: float) -> int:
        """Return how many more deliveries fit in the holder's shares of the slots and of the payload memory."""
        holder, payload_bytes = profile
        slots = self._slot_headroom(holder, now)
        return min(slots, _divide_up(self._memory.headroom(holder), payload_bytes)) if payload_bytes else slots

    def _charge(self, profile: EndpointProfile, deliveries: int) -> None:
        self._slots.add(profile.holder, deliveries)
        if profile.payload_bytes:
            self._memory.add(profile.holder, deliveries * profile.payload_bytes)

    def _group_of(self, profile: EndpointProfile) -> OrderedDict[EndpointProfile, _Line]:
        return self._lines[profile.holder.standing, profile.payload_bytes > 0]

    def _remove(self, endpoint: UUID) -> None:
        line = self._line_of.pop(endpoint)
        self._unreported.pop(endpoint, None)
        del line.endpoints[endpoint]
        if not line.endpoints:
            del self._group_of(line.profile)[line.profile]


def _divide_up(total: int, parts: int) -> int:
    """Divide, rounding up."""
    return -(-total // parts)
