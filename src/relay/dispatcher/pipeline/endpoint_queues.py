"""Track each endpoint's in-flight deliveries and concurrency window in this process.

As in TCP slow start, a window starts small, grows with each response and shrinks with each failure. It is capped by the
endpoint's `max_in_flight` and by half of the process's slots. An endpoint is suspect if its last attempt got no
response or it has not responded for a while. Suspect endpoints share half of the slots, so the other half stays
available to healthy endpoints however many hang.
"""

from __future__ import annotations

import math
from collections import OrderedDict
from collections.abc import Collection
from uuid import UUID

from relay.store.queue.deliveries import Allowance

FIRST_WINDOW = 4
"""Concurrency allowed for an endpoint before its first response."""

SILENT_SECONDS = 1.0
"""An endpoint with deliveries in flight becomes suspect after this long without a result."""

STUCK_SECONDS = 0.1
"""After an endpoint's window has been full for this long, a deferral is recorded for its waiting deliveries."""

CLAIM_SECONDS = 60.0
"""Upper bound on the time from requesting a claim to sending or releasing its deliveries."""

IDLE_SECONDS = 1.0
IDLE_LANES = 512
"""How long, and for how many endpoints, a window is kept while nothing is in flight."""


class Lane:
    """One endpoint's concurrency state in this process.

    `last_activity_at` is when a send last finished, or when the endpoint stopped being idle. `full_since` is None while
    the window has a free slot. `limited` is whether the last acquired slot filled the window, which grows only in that
    case. `peak` is the highest number in flight so far.
    """

    __slots__ = ("doubtful", "endpoint", "full_since", "heard_at", "in_flight", "limited", "peak", "window")

    def __init__(self, endpoint: UUID) -> None:
        self.endpoint = endpoint
        self.in_flight = self.peak = 0
        self.window = FIRST_WINDOW
        self.doubtful = False
        self.limited = False
        self.heard_at = 0.0
        self.full_since: float | None = None


class Lanes:
    """The endpoint queues of a process that allows `limit` concurrent sends. Times are monotonic seconds."""

    def __init__(self, limit: int) -> None:
        self._for_doubtful = max(1, limit // 2)
        self._widest = max(FIRST_WINDOW, limit // 2)
        self._lanes: dict[UUID, Lane] = {}
        self._idle: OrderedDict[UUID, Lane] = OrderedDict()
        self._shut: set[UUID] = set()
        self._closed_at: dict[UUID, float] = {}

    def enter(self, endpoint: UUID, now: float) -> Lane:
        """Take one of the endpoint's slots."""
        lane = self._lanes.get(endpoint)
        if lane is None:
            lane = self._idle.pop(endpoint) if endpoint in self._idle else Lane(endpoint)
            lane.heard_at = now
            self._lanes[endpoint] = lane
        lane.in_flight += 1
        lane.peak = max(lane.peak, lane.in_flight)
        lane.limited = lane.in_flight >= lane.window
        if lane.limited and lane.full_since is None:
            lane.full_since = now
        return lane

    def leave(self, lane: Lane) -> None:
        """Return a slot."""
        lane.in_flight -= 1
        lane.full_since = None
        if not lane.in_flight:
            del self._lanes[lane.endpoint]
            self._idle[lane.endpoint] = lane
            if len(self._idle) > IDLE_LANES:
                self._idle.popitem(last=False)

    def doubt(self, endpoints: Collection[UUID]) -> None:
        """Limit endpoints that the database reports as suspect to one send at a time, until they respond."""
        for endpoint in endpoints:
            if (lane := self._lanes.get(endpoint)) is not None and not lane.doubtful:
                lane.doubtful = lane.limited = True
                lane.window = 1

    def answered(self, lane: Lane, now: float, *, in_order: bool = True) -> None:
        """Record a response of any status. A full window grows, unless the response was cut off."""
        lane.doubtful = False
        lane.heard_at = now
        if in_order and lane.limited and lane.window < self._widest:
            lane.window += 1

    def throttled(self, lane: Lane, now: float) -> None:
        """Record that the endpoint asked for a pause. Sending resumes with a single request."""
        lane.doubtful = True
        lane.heard_at = now
        lane.window = 1

    def failed(self, lane: Lane, now: float) -> None:
        """Record an attempt that got no response, and halve the window."""
        lane.doubtful = True
        lane.heard_at = now
        lane.window = max(1, lane.window // 2)

    def shut(self, endpoint: UUID) -> None:
        """Stop claiming for this endpoint until `resume` is called."""
        self._shut.add(endpoint)

    def reopen(self, endpoint: UUID) -> None:
        """Remove the local pause, once the database enforces the block."""
        self._shut.discard(endpoint)

    def close(self, endpoints: Collection[UUID], now: float) -> None:
        """Record that the database has blocked these endpoints. Deliveries claimed earlier must not be sent."""
        if endpoints:
            recent = {each: at for each, at in self._closed_at.items() if now - at < CLAIM_SECONDS}
            self._closed_at = {**recent, **dict.fromkeys(endpoints, now)}

    def is_closed_since(self, endpoint: UUID, asked_at: float) -> bool:
        """Return whether the endpoint was blocked after a claim was requested."""
        return bool(self._closed_at) and self._closed_at.get(endpoint, -math.inf) >= asked_at

    def is_shut(self, endpoint: UUID) -> bool:
        """Return whether a response has blocked the endpoint and may not be recorded in the database yet."""
        return endpoint in self._shut

    def has_room(self, endpoint: UUID) -> bool:
        lane = self._lanes.get(endpoint)
        return endpoint not in self._shut and (lane is None or lane.in_flight < lane.window)

    def reach(self, endpoint: UUID) -> int:
        """Return the endpoint's usable concurrency: its window, or less if its own limit has kept it lower."""
        lane = self._lanes.get(endpoint) or self._idle.get(endpoint)
        return FIRST_WINDOW if lane is None else min(lane.window, lane.peak)

    def allowance(self, now: float) -> Allowance:
        """Return the limits for the next claim."""
        self._forget_idle(now)
        lanes = [each for each in (*self._lanes.values(), *self._idle.values()) if each.endpoint not in self._shut]
        in_doubt = sum(each.in_flight for each in lanes if each.doubtful or _is_silent(each, now))
        left = max(0, self._for_doubtful - in_doubt)
        shut_out = [0] * len(self._shut)
        return Allowance(
            lanes=[*(each.endpoint for each in lanes), *self._shut],
            busy=[*(each.in_flight for each in lanes), *shut_out],
            windows=[*(_window(each, now, left) for each in lanes), *shut_out],
            others=FIRST_WINDOW,
            doubtful=left,
            stuck=[each.endpoint for each in lanes if _is_stuck(each, now)],
        )

    def _forget_idle(self, now: float) -> None:
        while self._idle and now - next(iter(self._idle.values())).heard_at >= IDLE_SECONDS:
            self._idle.popitem(last=False)


def _window(lane: Lane, now: float, left: int) -> int:
    """Return the endpoint's current limit. A suspect endpoint gets no extra slots if it is silent or none are left."""
    if _is_silent(lane, now) or (lane.doubtful and not left):
        return min(lane.window, lane.in_flight)
    return lane.window


def _is_silent(lane: Lane, now: float) -> bool:
    return lane.in_flight > 0 and now - lane.heard_at >= SILENT_SECONDS


def _is_stuck(lane: Lane, now: float) -> bool:
    return lane.full_since is not None and now - lane.full_since >= STUCK_SECONDS
