"""Track the deliveries that the publisher has announced, and choose the ones to announce next.

The state is in memory only, so a new leader starts empty. Every tracked delivery was pending at the last scan of its
endpoint, and there are at most `MAX_ANNOUNCED` of them. This bounds the stream and its pending list, so neither is ever
trimmed.

Suspect endpoints, whose deliveries may stay unclaimed for a long time, share a tenth of the capacity. The others share
the rest. Half of that is reserved for endpoints with one announced delivery. Of the other half, an endpoint may use
half of the unused capacity. Slow endpoints with large backlogs therefore cannot block another endpoint's first
announcement. When a pool is full and an endpoint is waiting, endpoints that already have announcements get no more
until those are claimed, so capacity rotates among any number of endpoints.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from uuid import UUID

from relay.broker import MESSAGE_DELIVERIES
from relay.store.queue.announcements import Look, ReadyLane, Row
from relay.store.queue.deliveries import FIRST_LANE

MOST = 10_000
"""Maximum number of announced but unclaimed deliveries, across all dispatchers."""


@dataclass(frozen=True, slots=True)
class _Lane:
    closings: str | None
    is_doubtful: bool
    rows: Mapping[Row, float] = field(default_factory=dict)


class Announced:
    """The deliveries that one leader has announced. Times are monotonic seconds."""

    def __init__(self, most: int = MOST) -> None:
        self._most = most
        self._lanes: dict[UUID, _Lane] = {}
        self._in_doubt = max(1, most // 10)
        self._sizes = {False: 0, True: 0}
        self._refused = self._refused_before = frozenset[bool]()

    @property
    def size(self) -> int:
        return sum(self._sizes.values())

    def news(self, look: Look, now: float, *, stale_before: float | None = None) -> list[UUID]:
        """Return the deliveries to announce after this scan, grouped by endpoint, and mark them as announced.

        A delivery is announced once, and again after it was claimed or its endpoint was blocked. Announcements made
        before `stale_before` are also repeated. Deliveries that no longer appear in their endpoint's scan are
        forgotten.
        """
        if look.after == FIRST_LANE:
            self._refused_before, self._refused = self._refused, frozenset()
        self._forget_passed(look)
        fresh: list[UUID] = []
        for lane in look.lanes:
            fresh += self._news_of(lane, now, stale_before)
        return fresh

    def _news_of(self, lane: ReadyLane, now: float, stale_before: float | None) -> list[UUID]:
        known = self._pop(lane.endpoint_id)
        told = known.rows if known is not None and known.closings == lane.closings else {}
        kept = {row: told[row] for row in lane.rows if row in told and not _is_stale(told[row], stale_before)}
        share = self._share(lane.is_doubtful)
        if known is not None and lane.is_doubtful in self._refused | self._refused_before:
            share = 0
        fresh = [row for row in lane.rows if row not in kept][: max(0, share - len(kept))]
        kept.update(dict.fromkeys(fresh, now))
        if kept:
            self._lanes[lane.endpoint_id] = _Lane(lane.closings, lane.is_doubtful, kept)
            self._sizes[lane.is_doubtful] += len(kept)
        elif lane.rows and known is None:
            self._refused |= {lane.is_doubtful}
        return [delivery for delivery, _ in fresh]

    def _share(self, is_doubtful: bool) -> int:
        """Return how many announcements one endpoint may have, given those of the others."""
        part = self._in_doubt if is_doubtful else self._most - self._in_doubt
        size = self._sizes[is_doubtful]
        # Endpoints that become suspect keep their announcements, so a pool can exceed its size.
        free = min(part - size, self._most - self.size)
        return min(free, 1 if is_doubtful else max(1, (part // 2 - size) // 2))

    def _pop(self, endpoint: UUID) -> _Lane | None:
        """Remove and return an endpoint's announcements."""
        known = self._lanes.pop(endpoint, None)
        if known is not None:
            self._sizes[known.is_doubtful] -= len(known.rows)
        return known

    def _forget_passed(self, look: Look) -> None:
        """Forget endpoints that the scan covered but did not return. All their deliveries have been claimed."""
        seen = {lane.endpoint_id for lane in look.lanes}
        for endpoint in [each for each in self._lanes if each not in seen and _is_passed(each, look)]:
            self._pop(endpoint)


def _is_stale(announced_at: float, stale_before: float | None) -> bool:
    return stale_before is not None and announced_at < stale_before


def _is_passed(endpoint: UUID, look: Look) -> bool:
    return look.after < endpoint and (look.resume_after == FIRST_LANE or endpoint <= look.resume_after)


def batches(deliveries: Sequence[UUID]) -> list[Sequence[UUID]]:
    return [deliveries[first : first + MESSAGE_DELIVERIES] for first in range(0, len(deliveries), MESSAGE_DELIVERIES)]
