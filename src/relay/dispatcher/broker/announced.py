"""Track which delivery ids have been published ("announced") to the broker, and choose the ones to publish next.

The state is kept only in memory, so a newly elected publisher starts with none. Every tracked delivery was pending at
the last scan of its endpoint.

At most `MAX_ANNOUNCED` deliveries are tracked. Healthy and unresponsive endpoints have separate shares ("pools") of
this limit, and the endpoints in each pool take turns.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from uuid import UUID

from relay.broker import MAX_IDS_PER_MESSAGE
from relay.store.queue.announcements import ReadyDelivery, ReadyQueue, ReadyScan
from relay.store.queue.scans import FIRST_ENDPOINT

MAX_ANNOUNCED = 10_000
"""Maximum number of delivery ids that are published to the broker but not yet claimed, across all dispatchers.

This bounds the size of the Redis stream and its pending list, so neither needs trimming.
"""


@dataclass(frozen=True, slots=True)
class _AnnouncedQueue:
    block_marker: str | None
    is_suspect: bool
    rows: Mapping[ReadyDelivery, float] = field(default_factory=dict)


class AnnouncementTracker:
    """The unclaimed deliveries whose ids this process has published to the broker. Times are monotonic seconds."""

    def __init__(self, limit: int = MAX_ANNOUNCED) -> None:
        self._limit = limit
        self._queues: dict[UUID, _AnnouncedQueue] = {}
        # Unresponsive ("suspect") endpoints share a tenth of the limit, because their deliveries may stay unclaimed for
        # a long time. Healthy endpoints share the rest.
        self._suspect_limit = max(1, limit // 10)
        self._sizes = {False: 0, True: 0}
        self._starved = self._starved_last_round = frozenset[bool]()

    @property
    def size(self) -> int:
        return sum(self._sizes.values())

    def select_new(self, scan: ReadyScan, now: float, *, stale_before: float | None = None) -> list[UUID]:
        """Return the delivery ids to publish to the broker after this scan, grouped by endpoint, and start tracking
        them.

        Ids that were published before the time `stale_before` and are still unclaimed are returned again.
        """
        if scan.after == FIRST_ENDPOINT:
            self._starved_last_round, self._starved = self._starved, frozenset()
        self._forget_drained(scan)
        fresh: list[UUID] = []
        for queue in scan.queues:
            fresh += self._select_from_queue(queue, now, stale_before)
        return fresh

    def _select_from_queue(self, queue: ReadyQueue, now: float, stale_before: float | None) -> list[UUID]:
        known = self._pop(queue.endpoint_id)
        # A delivery is normally announced once. It is announced again if it becomes due again after a claim, or if its
        # endpoint was blocked in the meantime. Deliveries that are missing from the scan are no longer tracked.
        announced = known.rows if known is not None and known.block_marker == queue.block_marker else {}
        kept = {
            row: announced[row]
            for row in queue.rows
            if row in announced and (stale_before is None or announced[row] >= stale_before)
        }
        share = self._queue_limit(queue.is_suspect)
        # While an endpoint is waiting for space in a full pool, the others in that pool get no new announcements until
        # their current ones are claimed. This makes the endpoints take turns.
        if known is not None and queue.is_suspect in self._starved | self._starved_last_round:
            share = 0
        fresh = [row for row in queue.rows if row not in kept][: max(0, share - len(kept))]
        kept.update(dict.fromkeys(fresh, now))
        if kept:
            self._queues[queue.endpoint_id] = _AnnouncedQueue(queue.block_marker, queue.is_suspect, kept)
            self._sizes[queue.is_suspect] += len(kept)
        elif queue.rows and known is None:
            self._starved |= {queue.is_suspect}
        return [delivery for delivery, _ in fresh]

    def _queue_limit(self, is_suspect: bool) -> int:
        """Return how many unclaimed delivery ids one endpoint may have in the broker, given what the others have."""
        pool_size = self._suspect_limit if is_suspect else self._limit - self._suspect_limit
        size = self._sizes[is_suspect]
        # An endpoint that becomes unresponsive moves its announcements to the suspect pool, which can then exceed its
        # size.
        free = min(pool_size - size, self._limit - self.size)
        # Half of the healthy pool is reserved for endpoints that have no announcement yet, so that slow endpoints with
        # large backlogs cannot crowd them out. One endpoint may take up to half of the free space in the other half.
        return min(free, 1 if is_suspect else max(1, (pool_size // 2 - size) // 2))

    def _pop(self, endpoint: UUID) -> _AnnouncedQueue | None:
        known = self._queues.pop(endpoint, None)
        if known is not None:
            self._sizes[known.is_suspect] -= len(known.rows)
        return known

    def _forget_drained(self, scan: ReadyScan) -> None:
        """Stop tracking the scanned endpoints that have no deliveries left to claim."""
        seen = {queue.endpoint_id for queue in scan.queues}
        for endpoint in [each for each in self._queues if each not in seen and _is_scanned(each, scan)]:
            self._pop(endpoint)


def _is_scanned(endpoint: UUID, scan: ReadyScan) -> bool:
    return scan.after < endpoint and (scan.resume_after == FIRST_ENDPOINT or endpoint <= scan.resume_after)


def split_into_messages(deliveries: Sequence[UUID]) -> list[Sequence[UUID]]:
    return [deliveries[first : first + MAX_IDS_PER_MESSAGE] for first in range(0, len(deliveries), MAX_IDS_PER_MESSAGE)]
