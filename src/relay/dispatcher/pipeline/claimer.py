"""Claim due deliveries as soon as there are send slots for them.

Each claim visits the next endpoints in the `Rotation`. Endpoints join it when a gateway announces new deliveries for
them, or when the `Scanner` finds them. At light load, each announcement gets its own claim at once. As the load rises,
claims are spaced further apart, so that each takes more deliveries.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.dispatcher.pipeline.admission import UNAVAILABLE_DELAY_SECONDS, Admission
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.rotation import CONTENDED_SECONDS, Rotation
from relay.dispatcher.pipeline.scanner import NARROW_SECONDS, SLOW_SECONDS, Scanner
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain import ids
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.delivery.pacing import MAX_PAUSE_SECONDS, pause_after
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    DeferralsRecorded,
    DeliveriesClaimed,
    LaneFoundClosed,
    Listener,
    Loop,
    LoopSucceeded,
    PermitsAwaited,
)
from relay.store.queue.claims import MAX_ENDPOINTS_PER_CLAIM, Claim, ClaimInterrupted
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import Allowance
from relay.store.queue.scans import SCAN_SIZE

LARGE_CLAIM = 32
"""A claim of this many deliveries is worth its fixed cost, so the next one needs no pause if deliveries remain."""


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
    be forwarded to `wakeup`. The methods that claim raise `StoreUnavailable`, which does not affect deliveries in
    flight.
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
        self._config = config
        self._runtime = runtime
        self._emit = emit
        self._rotation = Rotation(in_flight.queues, horizon_seconds=2 * config.poll_seconds)
        self._scanner = Scanner(
            queue.scans,
            runtime.monotonic,
            poll_seconds=config.poll_seconds,
            slow_seconds=config.slow_seconds,
            narrow_seconds=config.narrow_seconds,
        )

    def announce(self, endpoints: Collection[UUID]) -> None:
        """Report that these endpoints have new deliveries."""
        self._rotation.add(endpoints)
        self._wakeup.notify()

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
            started = self._runtime.monotonic()
            if endpoints := self._rotation.take(min(MAX_ENDPOINTS_PER_CLAIM, self.batch), started):
                is_behind = self._rotation.has_ready
                claim = await self._take_turns(endpoints)
                paused_until = started + (
                    0 if is_behind or self._is_large(claim) else pause_after(len(claim.deliveries))
                )
            else:
                next_at = min(self._rotation.next_timer, self._scanner.next_page_at, self._scan_requests.scheduled_at)
                await self._wakeup.wait(next_at - started)

    async def poll(self) -> Claim:
        """Scan the next page of the queue, and run one claim."""
        await self._scan()
        return await self._take_turns(self._rotation.take(SCAN_SIZE, self._runtime.monotonic()))

    async def claim_announced(self, announced: Sequence[UUID]) -> tuple[Claim, dict[UUID, UUID]]:
        """Claim from the endpoints of deliveries that were read from the broker.

        Also return the announced deliveries that are still due and worth retrying soon, mapped to their endpoints.
        """
        due = await self._queue.scans.locate(announced)
        claim = await self._claim(list(due), self._in_flight.queues.allowance(due, self._runtime.monotonic()))
        return claim, claim.left_over(due)

    async def count_unknown(self, announced: Sequence[UUID]) -> int:
        """Count the given delivery ids that do not exist in this database."""
        return len(await self._queue.unknown_ids(announced))

    async def mark_blocked(self, after: UUID) -> None:
        """Record which endpoints have due deliveries but are blocked, for example by an open circuit breaker.

        Nothing is claimed. Only the next page of endpoints with an id greater than `after` is checked.
        """
        page = await self._queue.scans.page(after)
        self._emit_blocked(await self._lease(page.due, Allowance(others=0)))

    def _is_page_due(self) -> bool:
        if self._scan_requests.take() or self._rotation.has_overflowed:
            self._rotation.has_overflowed = False
            self._scanner.request()
        return self._rotation.wants_page and self._scanner.next_page_at <= self._runtime.monotonic()

    async def _scan(self) -> None:
        page = await self._scanner.next_page()
        self._rotation.add_page(page.due_in, self._runtime.monotonic())
        self._emit(LoopSucceeded(Loop.CLAIMER))
        await self._admission.refresh_quorum()

    async def _take_turns(self, endpoints: list[UUID]) -> Claim:
        allowance = self._in_flight.queues.allowance(endpoints, self._runtime.monotonic())
        claim = await self._claim(endpoints, allowance)
        self._rotation.put_back(claim.remainders, allowance.busy, self._runtime.monotonic(), contended=claim.contended)
        return claim

    async def _claim(self, endpoints: list[UUID], allowance: Allowance) -> Claim:
        """Claim one batch of deliveries and start sending them."""
        requested_at = self._runtime.monotonic()
        claim = await self._shielded_lease(endpoints, allowance) if endpoints else Claim()
        duration = self._runtime.monotonic() - requested_at
        self._admission.dead_letter_missing(claim)
        self._emit_blocked(claim)
        if claim.deliveries:
            self._emit(
                DeliveriesClaimed(len(claim.deliveries), len({each.endpoint_id for each in claim.deliveries}), duration)
            )
            await self._admission.admit(claim, requested_at)
        elif claim.remainders:
            await self._admission.refresh_quorum()
        self._emit(LoopSucceeded(Loop.CLAIMER, len(claim.deliveries)))
        return claim

    async def _shielded_lease(self, endpoints: list[UUID], allowance: Allowance) -> Claim:
        """Lease deliveries. If the caller is canceled, finish the claim and release its leases."""
        task = asyncio.ensure_future(self._lease(endpoints, allowance))
        try:
            return await asyncio.shield(task)
        except asyncio.CancelledError:
            self._admission.release_claim(await task)
            raise

    async def _lease(self, endpoints: list[UUID], allowance: Allowance) -> Claim:
        runtime = self._runtime
        try:
            return await self._queue.claims.claim(
                endpoints,
                batch=self.batch,
                token=ids.uuid7(int(runtime.now().timestamp() * 1000), runtime.entropy(ids.ENTROPY_BYTES)),
                lease_seconds=self._config.lease_seconds,
                allowance=allowance,
                quorum=self._admission.needs_quorum,
            )
        except ClaimInterrupted as error:
            self._recorder.release(error.leases, HandBackReason.LOCAL, UNAVAILABLE_DELAY_SECONDS)
            raise

    def _emit_blocked(self, claim: Claim) -> None:
        for consumer, reason in claim.newly_blocked:
            self._emit(LaneFoundClosed(consumer, reason))
        if claim.deferrals:
            self._emit(DeferralsRecorded(claim.deferrals))

    def _is_large(self, claim: Claim) -> bool:
        is_unfinished = any(each.seconds <= 0 for each in claim.remainders.values())
        return is_unfinished and len(claim.deliveries) >= min(LARGE_CLAIM, self._config.batch)

    async def pace(self, requested_at: float, claim: Claim) -> None:
        """Wait for the minimum interval after a claim of announced deliveries."""
        await self._sleep_until(requested_at + (CONTENDED_SECONDS if claim.contended else MAX_PAUSE_SECONDS))

    async def _sleep_until(self, at: float) -> None:
        remaining = at - self._runtime.monotonic()
        if remaining > 0:
            await self._runtime.sleep(remaining)

    @property
    def capacity(self) -> int:
        """How many more deliveries this process may claim. A delivery occupies a slot until its outcome is stored."""
        return self._in_flight.capacity - self._recorder.unwritten

    @property
    def batch(self) -> int:
        return max(1, min(self._config.batch, self.capacity))

    async def wait_for_capacity(self) -> None:
        """Wait until this process has enough free slots to claim half a batch of deliveries."""
        required = max(1, self._config.batch // 2)
        if self.capacity >= required:
            return
        started = self._runtime.monotonic()
        while self.capacity < required:
            self._recorder.hurry()
            self._wakeup.reset()
            await self._wakeup.wait(self._config.poll_seconds)
        self._emit(PermitsAwaited(self._runtime.monotonic() - started))
