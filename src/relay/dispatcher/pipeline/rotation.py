"""Track which endpoints the next claims should take deliveries from.

An endpoint with due deliveries waits in `ClaimTurns` for its "turn", when a claim includes it. A new endpoint must
first be "identified": the claimer looks up its "holder", which is its tenant and its health. Its "profile" is that
holder and an expected payload size. Endpoints with the same profile wait in one "line".

An endpoint that still has deliveries after its turn goes to the back of its line. It may instead have to wait for a
concurrency slot, for a later time, or for the token bucket of its rate limit to refill.

The rotation is only a hint. Its sizes are bounded, and the next scan of the queue finds any endpoint that was dropped.
"""

import heapq
import math
from collections.abc import Iterable, Mapping
from itertools import islice
from uuid import UUID

from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.turns import ClaimPlan, ClaimTurns
from relay.domain.delivery.outcome import DeferralReason
from relay.domain.delivery.pacing import MAX_PAUSE_SECONDS
from relay.store.queue.claims import UnclaimedBacklog
from relay.store.queue.scans import SCAN_SIZE, Ownership, ScanPage

MAX_WAITING = 100_000
"""The limit on endpoints that wait for a later time, to be identified, or for a turn.

An endpoint that would start a new line can still wait for a turn, until twice this number are waiting.
"""

RETRY_SECONDS = 0.010
"""Minimum time before revisiting an endpoint that yielded nothing, for example because its next delivery is locked."""

CONTENDED_SECONDS = 0.003
"""Replaces `RETRY_SECONDS` if another dispatcher had locked an endpoint. Such locks last milliseconds."""

MAX_REFILL_SECONDS = 0.7
"""If an endpoint's rate limit refills within this time, the endpoint gets no turn until then.

A raised rate limit can therefore take this long to apply.
"""


class ClaimRotation:
    """The endpoints that may have deliveries to claim, in one process. Times are monotonic seconds.

    An endpoint that is not due within `horizon_seconds` is left to a later scan. `has_overflowed` is set when a due
    endpoint is dropped.
    """

    def __init__(self, in_flight: InFlightDeliveries, *, horizon_seconds: float, limit: int = MAX_WAITING) -> None:
        self._in_flight = in_flight
        self._queues = in_flight.queues
        self._horizon_seconds = horizon_seconds
        self._limit = limit
        self.turns = ClaimTurns(in_flight)
        # This dictionary serves as an ordered set.
        self._unidentified: dict[UUID, None] = {}
        # An endpoint is "full" at its concurrency limit. This maps each one to its deliveries in flight at that limit.
        self._full: dict[UUID, int] = {}
        # A heap of (time, endpoint). An entry is outdated unless `_scheduled` has the same time for the endpoint.
        self._timers: list[tuple[float, UUID]] = []
        self._scheduled: dict[UUID, float] = {}
        # When each rate-limited endpoint has the tokens for its next claim.
        self._refills: dict[UUID, float] = {}
        self.has_overflowed = False

    @property
    def is_active(self) -> bool:
        """Whether any endpoint is waiting for its turn or for a slot."""
        return bool(self.turns or self._full or self._unidentified)

    @property
    def wants_page(self) -> bool:
        """Whether there is space for another page of a scan."""
        return len(self.turns) < self._limit

    @property
    def next_timer(self) -> float:
        return self._timers[0][0] if self._timers else math.inf

    def unidentified(self) -> list[UUID]:
        """Return the next endpoints that need `identify` before they get a turn."""
        return list(islice(self._unidentified, SCAN_SIZE))

    def identify(self, endpoints: Iterable[UUID], ownership: Ownership, now: float) -> None:
        """Record the result of looking up `endpoints`. Give a turn to those in `ownership`, and forget the others."""
        if ownership.holders:
            # The lookup also says whether several tenants share the concurrency slots and the memory for payloads.
            for shares in (self._in_flight.slots, self._in_flight.payloads.shares):
                shares.has_several_tenants = ownership.has_several_tenants
        self._queues.identify(ownership.holders, now)
        for endpoint in endpoints:
            self._unidentified.pop(endpoint, None)
        self.add(ownership.holders, now, extra=SCAN_SIZE)

    def add(self, endpoints: Iterable[UUID], now: float, *, extra: int = 0) -> None:
        """Give each endpoint a turn, unless it is already waiting for one. `extra` is added to the size limit.

        Skip an endpoint that is waiting for a script worker or for its rate limit.
        """
        turns, limit = self.turns, self._limit + extra
        for endpoint in endpoints:
            if endpoint in self._queues.awaiting_script or (self._refills and self.awaits_tokens(endpoint, now)):
                continue
            profile = self._queues.directory.get(endpoint)
            if profile is None and len(self._unidentified) < limit:
                self._unidentified[endpoint] = None
            elif profile and (len(turns) < limit or (len(turns) < 2 * limit and not turns.has_line(profile))):
                turns.add(endpoint, profile, now)
            elif endpoint not in turns:
                self.has_overflowed = True

    def awaits_tokens(self, endpoint: UUID, now: float) -> bool:
        """Return whether the endpoint's rate limit allows nothing now, and a timer will soon give it a turn."""
        return 0 < self._refills.get(endpoint, now) - now <= MAX_REFILL_SECONDS

    def end_refills(self, endpoints: Iterable[UUID]) -> bool:
        """Forget the endpoints' waits for tokens before a claim, and return whether there were any."""
        waited = self._refills.keys() & endpoints
        for endpoint in waited:
            del self._refills[endpoint]
        return bool(waited)

    def add_page(self, page: ScanPage, now: float) -> None:
        """Add the result of a scan. If `wants_page` is true, no due endpoint is dropped, so that none can starve."""
        self.identify((), page.ownership, now)  # The scan has already looked up the endpoints that are due now.
        for endpoint, seconds in page.due_in.items():
            if 0 < seconds <= self._horizon_seconds and not self.awaits_tokens(endpoint, now):
                self._schedule(endpoint, now + seconds)

    def take(self, visits: int, batch: int, now: float) -> ClaimPlan:
        """Plan a claim of up to `batch` deliveries from up to `visits` endpoints."""
        self._end_waits(now)
        return self.turns.take(visits, batch, now)

    def pop_delayed(self, before: float) -> list[UUID]:
        """Return the endpoints that have waited for a turn since `before`, although their own limits allow a claim.

        This process's capacity is the cause of such a delay. Each wait is returned only once.
        """
        return [endpoint for endpoint in self.turns.pop_delayed(before, 2 * SCAN_SIZE) if endpoint not in self._full]

    def put_back(
        self,
        remainders: Mapping[UUID, UnclaimedBacklog],
        busy: Mapping[UUID, int],
        now: float,
        *,
        contended: bool,
        claim_seconds: float = 0.0,
    ) -> None:
        """Decide what each endpoint waits for after a claim has left deliveries there.

        A remainder has the seconds until the next delivery can be claimed, the number that the claim took, and the
        limit that blocks the endpoint. `busy` has each endpoint's deliveries in flight before the claim. `contended`
        means that another dispatcher had locked an endpoint.
        """
        for endpoint, (seconds, claimed, blocked_by, awaits_tokens) in remainders.items():
            is_full = blocked_by is DeferralReason.ENDPOINT_CONCURRENCY
            if is_full and claimed:
                # The endpoint can still take more if it is failing and has slots left for first attempts, or if it has
                # "credit", which lets a burst exceed its adaptive concurrency limit.
                is_full = not self._queues.free_failing_slots(endpoint) and not self._queues.credit(endpoint, now)
            in_flight = busy.get(endpoint, 0) + claimed
            if awaits_tokens:
                # The token bucket kept refilling while the claim ran. If it holds only one token, any extra wait
                # lowers the rate, so subtract the claim's duration.
                already_waited = claim_seconds if claimed == 1 else 0
                self._await_tokens(endpoint, seconds - already_waited, claimed, now)
            elif seconds > 0:
                if seconds <= self._horizon_seconds:
                    self._schedule(endpoint, now + max(seconds, RETRY_SECONDS))
            elif is_full and in_flight:
                self._full[endpoint] = in_flight
            elif claimed:
                # Use only half of the size limit, to leave space for the endpoints that a scan finds.
                self.add([endpoint], now, extra=-self._limit // 2)
            else:
                self._schedule(endpoint, now + (CONTENDED_SECONDS if contended else RETRY_SECONDS))

    def _await_tokens(self, endpoint: UUID, seconds: float, claimed: int, now: float) -> None:
        """Give a rate-limited endpoint its next turn when its tokens arrive, which is in `seconds`."""
        if seconds > self._horizon_seconds or len(self._timers) >= self._limit:
            return
        if len(self._refills) >= self._limit:
            self._refills.clear()  # An endpoint that was dropped before its turn leaves an entry behind.
        if claimed > 1 and seconds < MAX_PAUSE_SECONDS:
            # The tokens arrive within the claimer's usual pause between batches, so no timer is needed.
            self._refills[endpoint] = now
            self.add([endpoint], now, extra=-self._limit // 2)
        else:
            self._refills[endpoint] = now + seconds
            self._scheduled.pop(endpoint, None)
            self._schedule(endpoint, now + seconds)

    def _schedule(self, endpoint: UUID, at: float) -> None:
        """Give the endpoint a turn at the given time, unless it has one by then."""
        if at < self._scheduled.get(endpoint, math.inf) and len(self._timers) < self._limit:
            self._scheduled[endpoint] = at
            heapq.heappush(self._timers, (at, endpoint))

    def _end_waits(self, now: float) -> None:
        """Give a turn to the endpoints whose timer is due, and to the full ones that have a free slot again."""
        while self.next_timer <= now:
            at, endpoint = heapq.heappop(self._timers)
            if self._scheduled.get(endpoint) == at:
                del self._scheduled[endpoint]
                if endpoint in self._refills:
                    # A scan may have set this timer earlier than the refill. End that wait, so that `add` accepts it.
                    self._refills[endpoint] = now
                self.add([endpoint], now)
        if self._full:
            freed = [endpoint for endpoint, limit in self._full.items() if self._queues.in_flight(endpoint) < limit]
            for endpoint in freed:
                del self._full[endpoint]
            self.add(freed, now)
