"""Claim due deliveries as soon as there are concurrency slots for them.

An endpoint gets a "turn" when a claim includes it, and waits for that in the `ClaimRotation`. It joins the rotation
when its new deliveries are announced, or when the `Scanner` finds them. The scanner reads the database one page of
endpoints at a time. A new endpoint is first "identified": the claimer looks up its tenant and health.

Each claim follows a `ClaimPlan`, which says how many deliveries to take from each endpoint. A `ClaimAllowance` adds the
endpoints' concurrency limits. At light load, each announcement gets its own claim at once. As the load rises, claims
are spaced further apart, so that each takes more deliveries.

An idle claimer can "offer" its next claim to a gateway in the same process. The gateway then leases an event's
deliveries in the statement that stores the event (the "append"). The claimer runs no other claim until the append ends
or the offer expires, so the planned slots need no reservation. If the append ends after the offer has expired, the
claimer releases the append's leases.
"""

import asyncio
import math
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import partial
from uuid import UUID

from relay.dispatcher.pipeline.admission import UNAVAILABLE_DELAY_SECONDS, Admission
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.rotation import CONTENDED_SECONDS, ClaimRotation
from relay.dispatcher.pipeline.scanner import NARROW_SECONDS, SLOW_SECONDS, Scanner
from relay.dispatcher.pipeline.turns import ClaimPlan
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain import ids
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.delivery.pacing import MAX_PAUSE_SECONDS, pause_after
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    ConcurrencySlotAwaited,
    DeferralsRecorded,
    DeliveriesClaimed,
    EndpointBlocked,
    Listener,
    Loop,
    LoopSucceeded,
)
from relay.store.queue.claims import MAX_ENDPOINTS_PER_CLAIM, Claim, ClaimInterrupted, LeaseOffer, LeaseRequest
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import ClaimAllowance
from relay.store.queue.scans import SCAN_SIZE

LARGE_CLAIM = 32
"""A claim of this many deliveries is worth its fixed cost, so the next one needs no pause if deliveries remain."""

CLAIM_TO_SCAN_RATIO, MAX_PAGE_PAUSE_SECONDS = 9, 0.1
"""While endpoints wait for a turn, a scan pauses for this multiple of each page's query time, up to the maximum."""

DELAYED_SECONDS = 0.5
"""How long an endpoint waits for a free slot before the database records the wait, and how often that is checked."""

OFFER_SECONDS = 0.1
"""How long an append can delay other claims, and how outdated its view of an endpoint's limits can be."""


@dataclass(slots=True)
class _OpenOffer:
    """A claim that was offered to an append. The append fills `claim`, and `is_closed` is set when it has ended."""

    plan: ClaimPlan
    requested_at: float
    claim: Claim
    is_closed: bool = False


@dataclass(frozen=True, slots=True)
class ClaimConfig:
    """The maximum rows per claim, the lease duration, and the settings of the `Scanner`."""

    batch: int
    lease_seconds: float
    poll_seconds: float
    slow_seconds: float = SLOW_SECONDS
    narrow_seconds: float = NARROW_SECONDS


class Claimer:
    """The loop that claims deliveries for one process.

    `wakeup` signals that a slot is free. `scan_requests` signals that deliveries may be due at any endpoint, and must
    be forwarded to `wakeup`. `on_empty_turn` is called when a claim gets nothing from one of its endpoints. The methods
    that claim raise `StoreUnavailable`, which does not affect deliveries in flight.
    """

    def __init__(  # noqa: PLR0913 - all are keyword-only collaborators
        self,
        *,
        queue: Queue,
        admission: Admission,
        in_flight: InFlightDeliveries,
        recorder: Recorder,
        wakeup: Wakeup,
        scan_requests: Wakeup,
        on_empty_turn: Callable[[], None],
        config: ClaimConfig,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._queue = queue
        self._admission = admission
        self._in_flight = in_flight
        self._recorder = recorder
        self._wakeup = wakeup
        self._scan_requests = scan_requests
        self._on_empty_turn = on_empty_turn
        self._config = config
        self._runtime = runtime
        self._emit = emit
        self._scan_paused_until = self._delays_marked_at = self._next_identify_at = 0.0
        self.is_idle = False
        """Whether the loop is waiting for deliveries, and so has no use for a free slot."""
        self.is_waiting_for_capacity = False
        self._offer: _OpenOffer | None = None
        self._scanner = Scanner(
            queue.scans,
            runtime.monotonic,
            poll_seconds=config.poll_seconds,
            slow_seconds=config.slow_seconds,
            narrow_seconds=config.narrow_seconds,
        )
        self._rotation = ClaimRotation(in_flight, horizon_seconds=self._scanner.horizon_seconds)

    def notify_due(self, endpoints: Collection[UUID]) -> None:
        """Report that these endpoints have new deliveries."""
        self._rotation.add(endpoints, self._runtime.monotonic())
        self._wakeup.notify()

    def offer(self, endpoints: Sequence[UUID]) -> LeaseOffer | None:
        """Plan a claim of one delivery per endpoint, for an append to run. Return None if the claimer is busy."""
        if not self.is_idle or self._offer or self._rotation.is_active or self._admission.needs_quorum:
            return None
        if len(endpoints) > min(MAX_ENDPOINTS_PER_CLAIM, self.batch):
            return None
        now = self._runtime.monotonic()
        self._rotation.add(endpoints, now)
        plan = self._rotation.turns.take(len(endpoints), len(endpoints), now)
        if len(plan.max_deliveries) < len(endpoints):
            return None
        allowance = self._in_flight.queues.allowance(plan.max_deliveries, now)
        request = LeaseRequest(
            endpoints, len(endpoints), self._new_token(), self._config.lease_seconds, allowance, quorum=False
        )
        self._offer = offer = _OpenOffer(plan, now, Claim())
        return LeaseOffer(
            request, partial(self._close_offer, offer), partial(self._release, request.token), offer.claim
        )

    def _release(self, token: UUID, deliveries: Sequence[UUID]) -> None:
        self._recorder.release(
            [(delivery, token) for delivery in deliveries], HandBackReason.LOCAL, UNAVAILABLE_DELAY_SECONDS
        )

    def _close_offer(self, offer: _OpenOffer) -> None:
        """Handle the end of an append. If its offer was withdrawn, release the leases that it took."""
        offer.is_closed = True
        if offer is self._offer:
            self._wakeup.notify()
        else:
            self._admission.release_claim(offer.claim, HandBackReason.LOCAL)

    def _withdraw_offer(self, reason: HandBackReason) -> None:
        """Give up the open offer, if any. If its append is still running, `_close_offer` releases the leases later."""
        offer, self._offer = self._offer, None
        if offer is not None and offer.is_closed:
            self._admission.release_claim(offer.claim, reason)

    async def _admit_offer(self, offer: _OpenOffer) -> None:
        """Wait for the append to end, and send the deliveries that it leased. Withdraw an offer that expires first."""
        while (remaining := offer.requested_at + OFFER_SECONDS - self._runtime.monotonic()) > 0:
            if offer.is_closed:
                self._offer = None
                await self._start_sending(offer.claim, offer.plan, offer.requested_at)
                self._note_payload_sizes(offer.plan, offer.claim)
                return
            self._wakeup.reset()
            await self._wakeup.wait(remaining)
        self._withdraw_offer(HandBackReason.LOCAL)

    async def run(self, should_continue: Callable[[], bool] = lambda: True) -> None:
        """Claim due deliveries until canceled or `should_continue` returns false."""
        self._scanner.request()
        paused_until = 0.0
        while should_continue():
            await self.wait_for_capacity()
            if self._rotation.is_active:
                await self._sleep_until(paused_until)
            self._wakeup.reset()
            if self._is_page_due():
                await self._scan()
            plan = await self._plan(MAX_ENDPOINTS_PER_CLAIM)
            started = self._runtime.monotonic()
            if plan.max_deliveries:
                is_behind = len(plan.max_deliveries) >= LARGE_CLAIM and bool(self._rotation.turns)
                # The claim is not assigned to a variable, which would keep its payloads in memory.
                paused_until = started + self._pause_after(await self._run_plan(plan), is_behind=is_behind)
            if not should_continue():
                return
            if not self._rotation.is_active:
                await self._wait_for_work()
            elif not (plan.max_deliveries or self._rotation.unidentified() or self._rotation.turns.can_take(started)):
                # Endpoints are waiting, but none of them can get a slot.
                await self._wait_for_slots()

    async def poll(self) -> Claim:
        """Scan the next page of the queue, and run one claim."""
        await self._scan()
        return await self._run_plan(await self._plan(SCAN_SIZE))

    async def claim_announced(self, announced: Sequence[UUID]) -> tuple[Claim, dict[UUID, UUID]]:
        """Give a turn to the endpoints of the delivery IDs that a message broker announced, and run one claim.

        Return the claim, and the announced deliveries that are still worth claiming soon, mapped to their endpoints.
        """
        due = await self._queue.scans.locate(announced) if announced else {}
        now = self._runtime.monotonic()
        self._rotation.add(due, now)
        if due and now >= self._next_identify_at:
            # The broker replaces the scans, so only this lookup finds a second tenant, or a change in an endpoint's
            # health that another dispatcher recorded.
            self._next_identify_at = now + self._config.poll_seconds
            await self._identify(list(due))
        plan = await self._plan(SCAN_SIZE)
        claim = await self._run_plan(plan, retried_by_caller=due)
        left_over = claim.left_over(due)
        for endpoint, deliveries in due.items():
            if endpoint not in plan.max_deliveries:  # It is still waiting for its turn.
                left_over.update(dict.fromkeys(deliveries, endpoint))
        return claim, left_over

    @property
    def has_work(self) -> bool:
        """Whether any endpoint is waiting for a claim, now or later."""
        return self._rotation.is_active or self._rotation.next_timer < math.inf

    def has_turn(self, endpoint: UUID) -> bool:
        """Return whether the endpoint will get its turn as soon as its tenant's share allows."""
        return endpoint in self._rotation.turns

    async def count_unknown(self, announced: Sequence[UUID]) -> int:
        """Count the given delivery ids that do not exist in this database."""
        return len(await self._queue.unknown_ids(announced))

    async def mark_blocked(self, after: UUID) -> None:
        """Record which endpoints have due deliveries but are blocked, for example by an open circuit breaker.

        Nothing is claimed. Only the next page of endpoints with an id greater than `after` is checked.
        """
        page = await self._queue.scans.page(after)
        # A claim of zero deliveries from each endpoint only records the blocks.
        self._emit_blocked(await self._lease(ClaimPlan(dict.fromkeys(page.due, 0)), ClaimAllowance(others=0)))

    def _is_page_due(self) -> bool:
        """Return whether to scan a page now. First request a scan if one was signaled or an endpoint was dropped."""
        if self._scan_requests.take() or self._rotation.has_overflowed:
            self._rotation.has_overflowed = False
            self._scanner.request()
        return self._next_page_at() <= self._runtime.monotonic()

    def _next_page_at(self) -> float:
        """Return when to scan the next page, or infinity while the rotation is full.

        The scan does not wait until the endpoints that it found have had their turns, because later pages may hold
        other tenants' endpoints.
        """
        if not self._rotation.wants_page:
            return math.inf
        return max(self._scanner.next_page_at, self._scan_paused_until if self._rotation.turns else 0.0)

    def _next_work_at(self) -> float:
        return min(self._rotation.next_timer, self._next_page_at(), self._scan_requests.scheduled_at)

    async def _wait_for_work(self) -> None:
        """Wait while no endpoint needs a claim. The claimer makes offers only during this wait."""
        self.is_idle = True
        try:
            await self._wakeup.wait(self._next_work_at() - self._runtime.monotonic())
            self.is_idle = False
            if self._offer is not None:
                await self._admit_offer(self._offer)
        finally:
            self.is_idle = False
            self._withdraw_offer(HandBackReason.DRAINING)

    async def _wait_for_slots(self) -> None:
        now, next_at = self._runtime.monotonic(), self._next_work_at()
        if self._rotation.turns:
            await self._wait_while_full(min(next_at - now, DELAYED_SECONDS), since=now)
        else:
            await self._wakeup.wait(next_at - now)

    async def _wait_while_full(self, timeout: float, *, since: float) -> None:
        """Wait for a wakeup while this process has no capacity, and report the time waited from `since`."""
        self.is_waiting_for_capacity = True
        try:
            await self._wakeup.wait(timeout)
        finally:
            self.is_waiting_for_capacity = False
        self._emit(ConcurrencySlotAwaited(self._runtime.monotonic() - since))

    async def _scan(self) -> None:
        started = self._runtime.monotonic()
        page = await self._scanner.next_page()
        now = self._runtime.monotonic()
        self._scan_paused_until = now + min(CLAIM_TO_SCAN_RATIO * (now - started), MAX_PAGE_PAUSE_SECONDS)
        self._rotation.add_page(page, now)
        self._emit(LoopSucceeded(Loop.CLAIMER))
        await self._admission.refresh_quorum()

    async def _identify(self, endpoints: list[UUID]) -> None:
        """Look up each endpoint's tenant and health, which decide its share of the slots."""
        ownership = await self._queue.scans.identify(endpoints)
        self._rotation.identify(endpoints, ownership, self._runtime.monotonic())

    async def _plan(self, max_endpoints: int) -> ClaimPlan:
        await self._mark_delays()
        if endpoints := self._rotation.unidentified():
            await self._identify(endpoints)
        return self._rotation.take(max_endpoints, self.batch, self._runtime.monotonic())

    async def _mark_delays(self) -> None:
        """Record in the database which endpoints are waiting for this process's capacity."""
        now = self._runtime.monotonic()
        if now - self._delays_marked_at >= DELAYED_SECONDS:
            self._delays_marked_at = now
            if endpoints := self._rotation.pop_delayed(now - DELAYED_SECONDS):
                await self._queue.claims.mark_capacity_waits(endpoints)

    async def _run_plan(self, plan: ClaimPlan, *, retried_by_caller: Collection[UUID] = ()) -> Claim:
        """Run the planned claim. Endpoints with deliveries left rejoin the rotation, unless `retried_by_caller`."""
        started = self._runtime.monotonic()
        allowance = self._in_flight.queues.allowance(plan.max_deliveries, started)
        has_waited_for_rate_limit = self._rotation.end_refills(plan.max_deliveries)
        if has_waited_for_rate_limit:
            allowance = replace(allowance, is_rate_limited=True)
        claim = await self._lease_and_send(plan, allowance)
        self._note_payload_sizes(plan, claim)
        remainders = {
            endpoint: left for endpoint, left in claim.remainders.items() if endpoint not in retried_by_caller
        }
        now = self._runtime.monotonic()
        self._rotation.put_back(remainders, allowance.busy, now, contended=claim.contended, claim_seconds=now - started)
        return claim

    def _note_payload_sizes(self, plan: ClaimPlan, claim: Claim) -> None:
        """Expect each endpoint's next payloads to be like these, so that claims rarely exceed the byte budget."""
        if not plan.has_large_payloads and not claim.large:
            return
        sizes = {delivery.endpoint_id: 0 for delivery in claim.deliveries}
        for endpoint, _, size in claim.large.values():  # An endpoint without a large payload keeps the size 0.
            sizes[endpoint] = max(size, sizes.get(endpoint, 0))
        for endpoint, size in sizes.items():
            self._in_flight.queues.directory.set_payload_size(endpoint, size)

    async def _lease_and_send(self, plan: ClaimPlan, allowance: ClaimAllowance) -> Claim:
        requested_at = self._runtime.monotonic()
        claim = await self._shielded_lease(plan, allowance) if plan.max_deliveries else Claim()
        await self._start_sending(claim, plan, requested_at)
        return claim

    async def _start_sending(self, claim: Claim, plan: ClaimPlan, requested_at: float) -> None:
        """Report a finished claim, and pass its deliveries on to be sent."""
        duration = self._runtime.monotonic() - requested_at
        self._admission.settle_unread(claim)  # Release or dead-letter the deliveries that came without a payload.
        self._emit_blocked(claim)
        endpoints = {delivery.endpoint_id for delivery in claim.deliveries}
        if len(endpoints) < len(plan.max_deliveries):
            self._on_empty_turn()
        if claim.deliveries:
            self._emit(DeliveriesClaimed(len(claim.deliveries), len(endpoints), duration))
            await self._admission.admit(claim, plan.holders, requested_at)
        elif claim.remainders:  # Deliveries are pending, but none was claimed.
            await self._admission.refresh_quorum()
        self._emit(LoopSucceeded(Loop.CLAIMER, len(claim.deliveries)))

    async def _shielded_lease(self, plan: ClaimPlan, allowance: ClaimAllowance) -> Claim:
        """Lease deliveries. If the caller is canceled, finish the claim and release its leases."""
        task = asyncio.ensure_future(self._lease(plan, allowance))
        try:
            return await asyncio.shield(task)
        except asyncio.CancelledError:
            self._admission.release_claim(await task)
            raise

    async def _lease(self, plan: ClaimPlan, allowance: ClaimAllowance) -> Claim:
        try:
            return await self._queue.claims.claim(
                list(plan.max_deliveries),
                batch=self.batch,
                token=self._new_token(),
                lease_seconds=self._config.lease_seconds,
                allowance=allowance,
                quorum=self._admission.needs_quorum,
                select_payloads=partial(self._in_flight.payloads.select, plan.holders),
            )
        except ClaimInterrupted as error:
            self._recorder.release(error.leases, HandBackReason.LOCAL, UNAVAILABLE_DELAY_SECONDS)
            raise

    def _new_token(self) -> UUID:
        return ids.uuid7(int(self._runtime.now().timestamp() * 1000), self._runtime.entropy(ids.ENTROPY_BYTES))

    def _emit_blocked(self, claim: Claim) -> None:
        for endpoint, reason in claim.newly_blocked:
            self._emit(EndpointBlocked(endpoint, reason))
        if claim.deferrals:
            self._emit(DeferralsRecorded(claim.deferrals))

    def _pause_after(self, claim: Claim, *, is_behind: bool) -> float:
        """Return the time between this claim's start and the next. `is_behind` means that many endpoints wait."""
        # An endpoint has more deliveries that are due now, or that wait only for its rate limit.
        is_unfinished = any(
            remainder.seconds <= 0 or remainder.awaits_tokens for remainder in claim.remainders.values()
        )
        is_large = len(claim.deliveries) >= min(LARGE_CLAIM, self._config.batch)
        if is_behind or (is_large and (is_unfinished or self._rotation.turns)):
            return 0.0
        return pause_after(len(claim.deliveries))

    async def pace(self, requested_at: float, claim: Claim) -> None:
        """Wait for the minimum interval after a claim of announced deliveries."""
        await self._sleep_until(requested_at + (CONTENDED_SECONDS if claim.contended else MAX_PAUSE_SECONDS))

    async def _sleep_until(self, at: float) -> None:
        remaining = at - self._runtime.monotonic()
        if remaining > 0:
            await self._runtime.sleep(remaining)

    @property
    def capacity(self) -> int:
        """How many more outcomes this process can buffer: one per slot, and one batch that is being written.

        Outcomes that are postponed because their endpoint is locked do not use up this capacity.
        """
        return self._in_flight.slots.free() + self._config.batch - self._recorder.unwritten + self._recorder.postponed

    @property
    def batch(self) -> int:
        """The maximum number of deliveries in the next claim."""
        return max(1, min(self._config.batch, self.capacity))

    async def wait_for_capacity(self, *, slots: int = 0) -> None:
        """Wait until this process can buffer the outcomes of half a batch, and has `slots` free slots."""
        while self.capacity < max(1, self._config.batch // 2) or self._in_flight.slots.free() < slots:
            started = self._runtime.monotonic()
            self._recorder.hurry()
            self._wakeup.reset()
            await self._mark_delays()
            await self._wait_while_full(self._config.poll_seconds, since=started)
