"""Track each endpoint's in-flight deliveries and its adaptive concurrency limit (its "window") in this process.

As in TCP slow start, the window starts small, grows with each response and shrinks with each failure. It cannot exceed
the endpoint's `max_in_flight` or half of the process's slots. With `adaptive_concurrency`, it also shrinks when
responses slow down ("congestion"), but not for an occasional error.

An endpoint with `adaptive_concurrency` also gets "credit", so that a burst need not wait for the window to grow. With
credit, new events may exceed the window while half of the process's slots are free. Credit ends when the endpoint has a
backlog, has not responded for `SLOW_SECONDS`, or has "trouble": a failure, a 429 or congestion.

An endpoint is "suspect" if its last attempt failed or it has not responded for a while. Results also update
the endpoint's `EndpointStanding` (responsive, slow, untested or failing) in the `EndpointDirectory`. Its tenant and its
standing form its `CapacityHolder`, whose share of the slots it uses.

Each process starts with a window of 4, or 1 if the endpoint is new, is failing or has not responded for ten minutes.
"""

import math
from collections import OrderedDict
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from uuid import UUID

from relay.dispatcher.pipeline.directory import EndpointDirectory, EndpointProfile
from relay.domain.delivery.concurrency import AdaptiveConcurrency
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from relay.store.queue.limits import ClaimAllowance

INITIAL_WINDOW = 4
"""Concurrency allowed for an endpoint before its first response."""

SILENT_SECONDS = 1.0
"""An endpoint with deliveries in flight is "silent" after this long without a result.

It then gets more slots only through `lend_slot`, one at a time.
"""

SLOW_SECONDS = 2.0
"""A response that takes this long makes its endpoint slow. A faster one is "quick" (see `is_proven`)."""

STUCK_SECONDS = 0.1
"""After this long at its concurrency limit, an endpoint is "stuck", and claims record the wait as a deferral."""

CLAIM_SECONDS = 60.0
"""The longest that a claim is assumed to take, from the query until its deliveries are sent or released.

A newly blocked endpoint is remembered for this long, so that claims made before the block are not sent.
"""

IDLE_SECONDS = 1.0
MAX_IDLE_QUEUES = 512
"""How long an idle endpoint's concurrency limit is remembered, and for how many endpoints at most."""

DORMANT_SECONDS = 300.0
"""How long an idle endpoint keeps a window that `adaptive_concurrency` raised. This helps bursts that get no credit."""

BACKLOG_SECONDS = 1.0
"""An event of this age is part of a backlog."""

TROUBLE_SECONDS = 300.0
MAX_TROUBLED = 50_000
"""How long an endpoint gets no credit after a failure, a 429 or congestion, and for how many endpoints at most."""


@dataclass(slots=True, eq=False)
class EndpointQueue:
    """One endpoint's concurrency state in this process. `window` is its current concurrency limit."""

    endpoint: UUID
    in_flight: int = 0
    # The highest number of deliveries in flight so far.
    peak: int = 0
    window: int = INITIAL_WINDOW
    suspect: bool = False
    # How many first attempts may be in flight while the endpoint is suspect.
    failing_slots: int = 1
    # Whether the most recently admitted delivery took the last free slot. The limit grows only if it did.
    limited: bool = False
    # When a send last finished, or when the endpoint stopped being idle.
    last_activity_at: float = 0.0
    # When the latest send started.
    last_sent_at: float = 0.0
    # When the endpoint reached its limit, or None while a slot is free.
    full_since: float | None = None
    # Whether the endpoint may take one more slot although it is silent.
    may_borrow: bool = False
    # The deliveries that the next claim may take regardless of the window.
    credit: int = 0
    # The state of `adaptive_concurrency`, which `on_timed_response` creates.
    adaptive: AdaptiveConcurrency | None = None
    # Claims report the endpoint as suspect even after an error that `adaptive_concurrency` tolerates. `mark_suspect`
    # ignores their reports until this time.
    trusted_until: float = -math.inf


class EndpointQueues:
    """The endpoint queues of a process that allows `limit` concurrent sends. Times are monotonic seconds."""

    def __init__(self, limit: int) -> None:
        self.directory = EndpointDirectory()
        self._max_window = max(INITIAL_WINDOW, limit // 2)
        # An active endpoint has deliveries in flight. It then becomes idle. After `IDLE_SECONDS` it is forgotten, or
        # becomes dormant if `adaptive_concurrency` raised its window.
        self._active: dict[UUID, EndpointQueue] = {}
        self._idle: OrderedDict[UUID, EndpointQueue] = OrderedDict()
        self._dormant: OrderedDict[UUID, EndpointQueue] = OrderedDict()
        self._credit_slots = limit // 2  # Credit applies only while fewer deliveries than this are in flight.
        # Credit leaves this much of a tenant's share to its other endpoints, in case the one on credit hangs.
        self.credit_margin = limit // 16
        self._total_in_flight = 0
        self._troubled_at: OrderedDict[UUID, float] = OrderedDict()
        # Claims skip these endpoints while a response's request to wait or stop is being stored in the database.
        self._paused: set[UUID] = set()
        # Claims skip these endpoints until their scripts can get a worker.
        self.awaiting_script: set[UUID] = set()
        self._blocked_at: dict[UUID, float] = {}  # When `mark_blocked` last named each endpoint.
        # When each tenant last had a quick response, oldest first.
        self._quick_at: OrderedDict[str, float] = OrderedDict()

    def identify(self, holders: Mapping[UUID, CapacityHolder], now: float) -> None:
        """Store each endpoint's holder as the database reports it.

        An active or idle endpoint keeps its standing, because its latest results may not have been written yet.
        """
        self._expire(now)
        for endpoint, holder in holders.items():
            if (known := self.directory.get(endpoint)) is None:
                self.directory.put(endpoint, EndpointProfile(holder))
            elif known.holder != holder and endpoint not in self._active and endpoint not in self._idle:
                # The database does not know which responsive endpoints are slow.
                is_slow = (
                    known.holder.standing is EndpointStanding.SLOW and holder.standing is EndpointStanding.RESPONSIVE
                )
                self.directory.set_standing(endpoint, EndpointStanding.SLOW if is_slow else holder.standing)

    def acquire(self, endpoint: UUID, now: float) -> EndpointQueue:
        """Take one of the endpoint's concurrency slots."""
        queue = self._active.get(endpoint)
        if queue is None:
            queue = self._idle.pop(endpoint, None) or self._dormant.pop(endpoint, None) or EndpointQueue(endpoint)
            queue.last_activity_at = now
            self._active[endpoint] = queue
        queue.in_flight += 1
        self._total_in_flight += 1
        queue.last_sent_at, queue.may_borrow, queue.credit = now, False, 0
        queue.peak = max(queue.peak, queue.in_flight)
        queue.limited = queue.in_flight >= queue.window
        if queue.limited and queue.full_since is None:
            queue.full_since = now
        return queue

    def release(self, queue: EndpointQueue) -> None:
        queue.in_flight -= 1
        self._total_in_flight -= 1
        queue.full_since = None
        if not queue.in_flight:
            del self._active[queue.endpoint]
            self._idle[queue.endpoint] = queue
            if len(self._idle) > MAX_IDLE_QUEUES:
                self._retire_oldest_idle()

    def grant_credit(self, event_ages: Mapping[UUID, Collection[float]]) -> None:
        """Let each endpoint's next claim be twice as large as this one, if this one took only new events.

        Doubling meets any demand within a few claims, and takes little from a backlog that follows the new events.
        """
        for endpoint, ages in event_ages.items():
            queue = self._active.get(endpoint)
            if queue is not None and max(ages) < BACKLOG_SECONDS and endpoint not in self._troubled_at:
                queue.credit = 2 * len(ages)

    def credit(self, endpoint: UUID, now: float, *, planned: int = 0) -> int:
        """Return how many deliveries the endpoint may take regardless of its window.

        `planned` is the number of deliveries that the next claim is already going to take.
        """
        queue = self._find(endpoint)
        if queue is None or not queue.credit or now - queue.last_activity_at >= SLOW_SECONDS:
            return 0
        return max(0, min(queue.credit, self._credit_slots - self._total_in_flight - planned))

    def note_trouble(self, queue: EndpointQueue, now: float) -> None:
        """Withhold credit from an endpoint with `adaptive_concurrency` for `TROUBLE_SECONDS`."""
        queue.credit, queue.trusted_until = 0, -math.inf
        self._troubled_at[queue.endpoint] = now
        self._troubled_at.move_to_end(queue.endpoint)
        if len(self._troubled_at) > MAX_TROUBLED:
            self._troubled_at.popitem(last=False)

    def lend_slot(self, endpoint: UUID, now: float) -> None:
        """Allow a silent endpoint one more request, in case it hangs only on the messages that are in flight."""
        queue = self._active.get(endpoint)
        if queue is not None and _is_silent(queue, now) and now - queue.last_sent_at >= SILENT_SECONDS:
            queue.may_borrow = True
            queue.window = max(queue.window, min(queue.in_flight + 1, INITIAL_WINDOW))

    def mark_suspect(self, endpoints: Collection[UUID], now: float) -> None:
        """Mark endpoints as unresponsive, which limits each to one send at a time until it responds."""
        for endpoint in endpoints:
            queue = self._active.get(endpoint)
            if queue is not None and not queue.suspect and now >= queue.trusted_until:
                queue.suspect = queue.limited = True
                queue.window = 1

    def on_response(self, queue: EndpointQueue, now: float, *, seconds: float, is_complete: bool = True) -> None:
        """Record a response of any status, which took `seconds`.

        If the response is complete and the endpoint had reached its concurrency limit, raise the limit by one.
        """
        self._mark_responsive(queue, now, seconds)
        queue.trusted_until = -math.inf
        if is_complete and queue.limited and queue.window < self._max_window:
            queue.window += 1

    def on_timed_response(self, queue: EndpointQueue, now: float, *, seconds: float, max_in_flight: int) -> None:
        """Record a complete response from an endpoint with `adaptive_concurrency`."""
        self._mark_responsive(queue, now, seconds)
        queue.trusted_until = now + SLOW_SECONDS
        queue.adaptive = queue.adaptive or AdaptiveConcurrency()
        window = queue.adaptive.next_limit(queue.window, seconds, is_limited=queue.limited)
        queue.window = min(window, max_in_flight, self._max_window)
        if queue.adaptive.is_congested:
            self.note_trouble(queue, now)

    def tolerate_error(self, queue: EndpointQueue, now: float) -> bool:
        """Record an error at an endpoint with `adaptive_concurrency`. Return False if it must count as a failure."""
        if queue.adaptive is None or not queue.adaptive.tolerate_error() or queue.suspect:
            return False
        # Claims will report the endpoint as suspect until its next result, so ignore those reports with no time limit.
        queue.last_activity_at, queue.trusted_until = now, math.inf
        return True

    def _mark_responsive(self, queue: EndpointQueue, now: float, seconds: float) -> None:
        queue.suspect = False
        queue.last_activity_at = now
        is_slow = seconds >= SLOW_SECONDS
        self.directory.set_standing(queue.endpoint, EndpointStanding.SLOW if is_slow else EndpointStanding.RESPONSIVE)
        if not is_slow and (profile := self.directory.get(queue.endpoint)) is not None:
            self._quick_at[profile.holder.tenant] = now
            self._quick_at.move_to_end(profile.holder.tenant)

    def is_proven(self, tenant: str, now: float) -> bool:
        """Return whether one of the tenant's endpoints gave a quick response in the last `SLOW_SECONDS`."""
        return now - self._quick_at.get(tenant, -math.inf) < SLOW_SECONDS

    def on_throttle(self, queue: EndpointQueue, now: float) -> None:
        """Record that the endpoint is rate limiting Relay, and lower its concurrency limit to one."""
        queue.suspect = True
        self.directory.set_standing(queue.endpoint, EndpointStanding.FAILING)
        queue.last_activity_at = now
        queue.window = 1

    def on_failure(self, queue: EndpointQueue, now: float, *, at_least: int = 1) -> None:
        """Record an attempt that got no response. Halve the concurrency limit, but not below `at_least`."""
        queue.suspect = True
        self.directory.set_standing(queue.endpoint, EndpointStanding.FAILING)
        queue.last_activity_at = now
        queue.failing_slots = min(at_least, self._max_window)
        queue.window = max(queue.failing_slots, queue.window // 2)

    def free_failing_slots(self, endpoint: UUID) -> int:
        """Return how many more first attempts a failing endpoint may have in flight."""
        queue = self._find(endpoint)
        if queue is None or not queue.suspect:
            return 0
        return max(0, min(queue.failing_slots, queue.window) - queue.in_flight)

    def pause(self, endpoint: UUID) -> None:
        self._paused.add(endpoint)

    def resume(self, endpoint: UUID) -> None:
        """Lift this process's in-memory pause on claiming for an endpoint.

        Call this once the pause is stored in the database, where the claim query takes over enforcing it.
        """
        self._paused.discard(endpoint)

    def mark_blocked(self, endpoints: Collection[UUID], now: float) -> None:
        """Note that these endpoints are now blocked in the database, so deliveries claimed earlier must not be sent."""
        if endpoints:
            recent = {endpoint: at for endpoint, at in self._blocked_at.items() if now - at < CLAIM_SECONDS}
            self._blocked_at = {**recent, **dict.fromkeys(endpoints, now)}

    def is_blocked_since(self, endpoint: UUID, requested_at: float) -> bool:
        """Return whether the endpoint became blocked after a claim was requested at `requested_at`."""
        return bool(self._blocked_at) and self._blocked_at.get(endpoint, -math.inf) >= requested_at

    def is_paused(self, endpoint: UUID) -> bool:
        return endpoint in self._paused

    def has_capacity(self, endpoint: UUID, now: float) -> bool:
        queue = self._active.get(endpoint)
        is_held = endpoint in self._paused or endpoint in self.awaiting_script
        return not is_held and (queue is None or queue.in_flight < queue.window or self.credit(endpoint, now) > 0)

    def effective_window(self, endpoint: UUID) -> int:
        """Return the lower of the endpoint's concurrency limit and its peak number of deliveries in flight."""
        queue = self._find(endpoint)
        return INITIAL_WINDOW if queue is None else min(queue.window, queue.peak)

    def in_flight(self, endpoint: UUID) -> int:
        queue = self._active.get(endpoint)
        return 0 if queue is None else queue.in_flight

    def free_slots(self, endpoint: UUID, now: float) -> int:
        """Return how many more deliveries the endpoint's concurrency limit allows."""
        queue = self._find(endpoint)
        return INITIAL_WINDOW if queue is None else max(0, _window(queue, now) - queue.in_flight)

    def allowance(self, shares: Mapping[UUID, int], now: float) -> ClaimAllowance:
        """Return this process's limits for a claim. `shares` has each endpoint's part of the claim's batch.

        In the result, `busy` counts each endpoint's deliveries in flight, and `windows` has its limit including credit.
        `stuck` lists the endpoints that have been at their limit for `STUCK_SECONDS`.
        """
        self._expire(now)
        busy, windows, stuck = {}, {}, []
        for endpoint, share in shares.items():
            queue = self._find(endpoint)
            if queue is None:
                continue
            busy[endpoint] = queue.in_flight
            windows[endpoint] = _window(queue, now)
            if queue.credit:
                on_credit = min(share, self.credit(endpoint, now))
                windows[endpoint] = max(windows[endpoint], queue.in_flight + on_credit)
            if _is_stuck(queue, now) and endpoint not in self._paused:
                stuck.append(endpoint)
        return ClaimAllowance(
            busy=busy,
            windows=windows | dict.fromkeys(self._paused, 0),
            others=INITIAL_WINDOW,
            shares=shares,
            stuck=stuck,
        )

    def _find(self, endpoint: UUID) -> EndpointQueue | None:
        return self._active.get(endpoint) or self._idle.get(endpoint) or self._dormant.get(endpoint)

    def _expire(self, now: float) -> None:
        """Drop the outdated entries of each table. Each `OrderedDict` has its oldest entry first."""
        self.directory.expire(now)
        while self._quick_at and not self.is_proven(next(iter(self._quick_at)), now):
            self._quick_at.popitem(last=False)
        while self._idle and now - next(iter(self._idle.values())).last_activity_at >= IDLE_SECONDS:
            self._retire_oldest_idle()
        while self._dormant and now - next(iter(self._dormant.values())).last_activity_at >= DORMANT_SECONDS:
            self._dormant.popitem(last=False)
        while self._troubled_at and now - next(iter(self._troubled_at.values())) >= TROUBLE_SECONDS:
            self._troubled_at.popitem(last=False)

    def _retire_oldest_idle(self) -> None:
        """Forget the oldest idle queue, or make it dormant if its raised window is worth keeping."""
        endpoint, queue = self._idle.popitem(last=False)
        if queue.adaptive and queue.window > INITIAL_WINDOW and not queue.suspect:
            self._dormant[endpoint] = queue
            if len(self._dormant) > MAX_IDLE_QUEUES:
                self._dormant.popitem(last=False)


def _window(queue: EndpointQueue, now: float) -> int:
    """Return the endpoint's concurrency limit for the next claim."""
    if not _is_silent(queue, now):
        return queue.window
    borrowed = 1 if queue.may_borrow else 0
    return min(queue.window, queue.in_flight + borrowed)


def _is_silent(queue: EndpointQueue, now: float) -> bool:
    return queue.in_flight > 0 and now - queue.last_activity_at >= SILENT_SECONDS


def _is_stuck(queue: EndpointQueue, now: float) -> bool:
    return queue.full_since is not None and now - queue.full_since >= STUCK_SECONDS
