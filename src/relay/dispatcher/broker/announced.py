"""Track which delivery ids have been published ("announced") to the broker, and choose the ones to publish next.

The state is kept only in memory, so a newly elected publisher starts with none. Every tracked delivery was pending at
the last scan of its endpoint.

At most `MAX_ANNOUNCED` deliveries are tracked. Tenants share this limit by the same rule as concurrency slots, and a
tenant's endpoints take turns.

The publisher scans endpoints in id order, one page at a time. A "round" is one pass over all pages. Usage is charged to
a `CapacityHolder`: one tenant's endpoints of one `EndpointStanding` (responsive, slow, untested or failing).
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from uuid import UUID

from relay.broker import MAX_IDS_PER_MESSAGE
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding, Shares
from relay.store.queue.announcements import ReadyDelivery, ReadyQueue, ReadyScan
from relay.store.queue.scans import FIRST_ENDPOINT

MAX_ANNOUNCED = 10_000
"""Maximum number of delivery ids that are published to the broker but not yet claimed, across all dispatchers.

This bounds the size of the Redis stream and its pending list, so neither needs trimming.
"""


@dataclass(frozen=True, slots=True)
class _AnnouncedQueue:
    """One endpoint's announced deliveries."""

    # An opaque value that changes each time the endpoint becomes blocked.
    block_marker: str | None
    holder: CapacityHolder
    # When each delivery was published.
    rows: Mapping[ReadyDelivery, float] = field(default_factory=dict)


class AnnouncementTracker:
    """The unclaimed deliveries whose ids this process has published to the broker. Times are monotonic seconds."""

    def __init__(self, limit: int = MAX_ANNOUNCED) -> None:
        self._limit = limit
        self._queues: dict[UUID, _AnnouncedQueue] = {}
        # A tenant with fewer than `few` ids may also use the part of the limit that is kept in reserve.
        self._shares = Shares(limit, few=max(1, limit // 100))
        # An endpoint is "starved" if it has due deliveries, but no space to announce any. These sets record whose share
        # was full: its holder's, or its whole standing's.
        self._starved: set[CapacityHolder | EndpointStanding] = set()
        self._starved_last_round: set[CapacityHolder | EndpointStanding] = set()

    @property
    def size(self) -> int:
        return self._limit - self._shares.free()

    def __contains__(self, endpoint: UUID) -> bool:
        return endpoint in self._queues

    def select_new(self, scan: ReadyScan, now: float, *, stale_before: float | None = None) -> list[UUID]:
        """Return the delivery ids to publish after this scan, grouped by endpoint, and start tracking them.

        Ids that were published before the time `stale_before` and are still unclaimed are returned again.
        """
        if scan.after == FIRST_ENDPOINT:  # A new round begins.
            self._starved_last_round, self._starved = self._starved, set()
        self._forget_drained(scan)
        return self.select_from(scan.queues, now, stale_before)

    def select_from(self, queues: Sequence[ReadyQueue], now: float, stale_before: float | None = None) -> list[UUID]:
        """Like `select_new`, for endpoints that were read outside the order of the scan."""
        return [delivery for queue in queues for delivery in self._select_from_queue(queue, now, stale_before)]

    def _select_from_queue(self, queue: ReadyQueue, now: float, stale_before: float | None) -> list[UUID]:
        """Return one endpoint's delivery ids to publish, and track them.

        Each of `queue.rows` is a delivery id with the time of its last claim.
        """
        previous = self._pop(queue.endpoint_id)
        tracked = _still_announced(previous, queue, stale_before)
        holder = queue.holder
        limit = self._queue_limit(holder)
        # If this endpoint competes with a starved one, it gets no new announcements until its current ones are claimed.
        # This makes the endpoints take turns.
        if previous is not None and (self._is_starved(holder) or self._is_starved(holder.standing)):
            limit = 0
        unannounced = [row for row in queue.rows if row not in tracked]
        to_announce = unannounced[: max(0, limit - len(tracked))]
        tracked.update(dict.fromkeys(to_announce, now))
        if tracked:
            self._queues[queue.endpoint_id] = _AnnouncedQueue(queue.block_marker, holder, tracked)
            self._shares.add(holder, len(tracked))
        elif queue.rows and previous is None:  # The endpoint is starved.
            standing_has_space = self._shares.free(holder.standing) > 0
            self._starved.add(holder if standing_has_space else holder.standing)
        return [delivery for delivery, _ in to_announce]

    def _is_starved(self, group: CapacityHolder | EndpointStanding) -> bool:
        return group in self._starved or group in self._starved_last_round

    def _queue_limit(self, holder: CapacityHolder) -> int:
        """Return how many unclaimed delivery ids one endpoint may have in the broker, given what the others have."""
        headroom = self._shares.headroom(holder)
        held = self._shares.held(holder)
        share = held + headroom
        # Half of a tenant's share is kept for its endpoints that have no announcement yet, so that slow endpoints with
        # large backlogs cannot crowd them out. One endpoint may take half of the remaining free space, or at least one.
        free_for_backlogs = share // 2 - held
        return min(headroom, max(1, free_for_backlogs // 2))

    def _pop(self, endpoint: UUID) -> _AnnouncedQueue | None:
        """Stop tracking an endpoint, and give its ids back to its holder's share. Return its record, if it had one."""
        known = self._queues.pop(endpoint, None)
        if known is not None:
            self._shares.add(known.holder, -len(known.rows))
        return known

    def _forget_drained(self, scan: ReadyScan) -> None:
        """Stop tracking the scanned endpoints that have no deliveries left to claim."""
        seen = {queue.endpoint_id for queue in scan.queues}
        for endpoint in list(self._queues):
            if endpoint not in seen and _is_scanned(endpoint, scan):
                self._pop(endpoint)


def _still_announced(
    previous: _AnnouncedQueue | None, queue: ReadyQueue, stale_before: float | None
) -> dict[ReadyDelivery, float]:
    """Return the scanned deliveries that need no new announcement, with the times at which they were published.

    A delivery is normally announced once. It is announced again if it becomes due again after a claim, or if its
    endpoint was blocked in the meantime. Deliveries that are missing from the scan are no longer tracked.
    """
    if previous is None or previous.block_marker != queue.block_marker:
        return {}
    announced = {}
    for row in queue.rows:
        published_at = previous.rows.get(row)
        if published_at is None:
            continue
        if stale_before is None or published_at >= stale_before:
            announced[row] = published_at
    return announced


def _is_scanned(endpoint: UUID, scan: ReadyScan) -> bool:
    """Return whether the endpoint's id is in the range that this page of the scan covered."""
    is_last_page = scan.resume_after == FIRST_ENDPOINT
    return scan.after < endpoint and (is_last_page or endpoint <= scan.resume_after)


def split_into_messages(deliveries: Sequence[UUID]) -> list[Sequence[UUID]]:
    return [deliveries[first : first + MAX_IDS_PER_MESSAGE] for first in range(0, len(deliveries), MAX_IDS_PER_MESSAGE)]
