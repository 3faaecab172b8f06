"""Claim due deliveries shortly before send slots become free.

The claimer visits endpoints in round-robin order and limits how often claims run. It wakes up when a notification
arrives, a slot is freed, a delivery becomes due or the poll interval passes. An idle dispatcher therefore runs one
claim per poll interval.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.dispatcher.pipeline.admission import Admission
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain import ids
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
from relay.store.queue.deliveries import FIRST_ENDPOINT, Allowance, Claim, Queue

PACE_SECONDS = 0.010
"""Minimum time between a claim that did not fill its batch and the next claim.

Under load, this pause lets one large claim serve many notifications. It does not delay an event in an idle system.
"""


CONTENDED_SECONDS = 0.003
"""Pause before claiming again when another dispatcher had locked an endpoint. Such locks last milliseconds."""


SLOW_SECONDS, SLOW_SECONDS_PER_ROW = 0.030, 0.000_150
"""A claim is slow if it takes longer than `SLOW_SECONDS` plus `SLOW_SECONDS_PER_ROW` for each claimed row."""
NARROW_SECONDS, NARROW_TO_WIDE_RATIO = 2.0, 40.0

MAX_ENDPOINTS_PER_CLAIM = 64
"""The number of endpoints that `claim_due` takes deliveries from."""


@dataclass(frozen=True, slots=True)
class ClaimConfig:
    """The maximum rows per claim, the lease duration, and the poll interval when idle.

    If a claim takes longer than `slow_seconds`, the claimer switches to a cheaper query for at least `narrow_seconds`.
    That query reads only the recent part of each endpoint's queue.
    """

    batch: int
    lease_seconds: float
    poll_seconds: float
    slow_seconds: float = SLOW_SECONDS
    narrow_seconds: float = NARROW_SECONDS


class Claimer:
    """The loop that claims deliveries for one process."""

    def __init__(
        self,
        *,
        queue: Queue,
        admission: Admission,
        in_flight: InFlightDeliveries,
        recorder: Recorder,
        wakeup: Wakeup,
        config: ClaimConfig,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._queue = queue
        self._admission = admission
        self._in_flight = in_flight
        self._recorder = recorder
        self._wakeup = wakeup
        self._config = config
        self._runtime = runtime
        self._emit = emit
        self._after = self._after_announced = FIRST_ENDPOINT
        self._empty_rounds = 0
        self._narrow_until = self._last_wide_seconds = self._idle_scan_seconds = 0.0

    async def run(self, should_continue: Callable[[], bool] = lambda: True) -> None:
        """Claim due deliveries until canceled or `should_continue` returns false.

        Raises `StoreUnavailable`, which does not affect deliveries in flight.
        """
        while should_continue():
            await self.wait_for_capacity()
            self._wakeup.reset()
            requested_at = self._runtime.monotonic()
            claim = await self.claim_batch()
            if self._all_queues_empty(claim):
                await self._wait_for_work()
            elif len(claim.deliveries) < self._config.batch:
                await self.pace(requested_at, claim)

    async def claim_batch(self, announced: Sequence[UUID] | None = None) -> Claim:
        """Claim one batch of deliveries and start sending them. `announced` limits it to ids read from the broker."""
        requested_at = self._runtime.monotonic()
        claim = await self._shielded_claim(announced)
        self._admission.dead_letter_missing(claim)
        if announced is None:
            self._after = claim.resume_after
            self._update_scan_mode(claim, requested_at)
        else:
            self._after_announced = claim.resume_after
        self._emit(LoopSucceeded(Loop.CLAIMER, len(claim.deliveries)))
        self._emit_blocked(claim)
        if claim.deliveries:
            duration = self._runtime.monotonic() - requested_at
            endpoints = len({delivery.endpoint_id for delivery in claim.deliveries})
            self._emit(DeliveriesClaimed(len(claim.deliveries), endpoints, duration))
            await self._admission.admit(claim, requested_at)
        else:
            await self._admission.refresh_quorum()
        return claim

    async def count_unknown(self, announced: Sequence[UUID]) -> int:
        """Count the given delivery ids that do not exist in this database."""
        return len(await self._queue.unknown_ids(announced))

    async def mark_blocked(self, after: UUID) -> None:
        """Record which endpoints have due deliveries but are blocked, for example by an open circuit breaker.

        Nothing is claimed. Only endpoints with an id greater than `after` are checked. Raises `StoreUnavailable`.
        """
        self._emit_blocked(
            await self._queue.claim_due(
                after=after,
                batch=1,
                token=self._new_lease_token(),
                lease_seconds=self._config.lease_seconds,
                allowance=Allowance(others=0),
            )
        )

    def _all_queues_empty(self, claim: Claim) -> bool:
        """Return whether the latest claims have visited every endpoint and found nothing to deliver.

        An endpoint that another dispatcher had locked does not count as visited.
        """
        if claim.deliveries or claim.missing_events or claim.contended:
            self._empty_rounds = 0
            return False
        if claim.resume_after != FIRST_ENDPOINT:
            # With hundreds of endpoints, one claim covers only some. Two wraparounds guarantee a full pass.
            self._empty_rounds += claim.wrapped_around
            if self._empty_rounds < 2:
                return False
        self._empty_rounds = 0
        return True

    async def _shielded_claim(self, announced: Sequence[UUID] | None) -> Claim:
        """Claim deliveries. If the caller is canceled, finish the claim and release its leases."""
        task = asyncio.ensure_future(self._claim(announced))
        try:
            return await asyncio.shield(task)
        except asyncio.CancelledError:
            self._admission.release_claim(await task)
            raise

    async def _claim(self, announced: Sequence[UUID] | None) -> Claim:
        return await self._queue.claim_due(
            after=self._after if announced is None else self._after_announced,
            batch=self.batch,
            token=self._new_lease_token(),
            lease_seconds=self._config.lease_seconds,
            allowance=self._in_flight.queues.allowance(self._runtime.monotonic()),
            narrow=announced is None and self._use_narrow_scan,
            announced=announced,
            quorum=self._admission.needs_quorum,
        )

    def _new_lease_token(self) -> UUID:
        runtime = self._runtime
        return ids.uuid7(int(runtime.now().timestamp() * 1000), runtime.entropy(ids.ENTROPY_BYTES))

    @property
    def _use_narrow_scan(self) -> bool:
        return self._runtime.monotonic() < self._narrow_until

    def _update_scan_mode(self, claim: Claim, requested_at: float) -> None:
        now = self._runtime.monotonic()
        if requested_at < self._narrow_until:
            # A narrow scan also visits idle endpoints. With very many of them, one round costs more than a full scan.
            if claim.wrapped_around:
                self._idle_scan_seconds = 0.0
            elif len(claim.deliveries) < min(MAX_ENDPOINTS_PER_CLAIM, self._config.batch):
                self._idle_scan_seconds += now - requested_at
                if self._idle_scan_seconds > self._last_wide_seconds:
                    self._narrow_until = self._idle_scan_seconds = 0.0
            return
        previous, duration = self._last_wide_seconds, now - requested_at
        self._last_wide_seconds = duration
        # Claims become slow when a long-running transaction prevents PostgreSQL from vacuuming dead rows. The claimer
        # then switches to a "narrow" scan, which reads only the recent part of each endpoint's queue. A full ("wide")
        # scan locks other processes out of its endpoints, so full scans may use only a fortieth of the time.
        if duration > self._config.slow_seconds + SLOW_SECONDS_PER_ROW * len(claim.deliveries):
            # Use the faster of the last two full scans. A single slow scan usually means a stall, after which rows
            # arrive late and need another full scan soon.
            self._narrow_until = now + max(self._config.narrow_seconds, NARROW_TO_WIDE_RATIO * min(duration, previous))

    def _emit_blocked(self, claim: Claim) -> None:
        for consumer, reason in claim.newly_blocked:
            self._emit(LaneFoundClosed(consumer, reason))
        if claim.deferrals:
            self._emit(DeferralsRecorded(claim.deferrals))

    async def _wait_for_work(self) -> None:
        """Sleep until a delivery may be due."""
        if self._use_narrow_scan:
            # A narrow scan may keep missing a due delivery, so quick retries would be wasted.
            await self._wakeup.wait(self._config.poll_seconds)
            return
        seconds = await self._queue.seconds_to_next_due(self._in_flight.queues.allowance(self._runtime.monotonic()))
        poll = self._config.poll_seconds
        # A due delivery may be unclaimable, for example because its row is locked, so always wait a little.
        await self._wakeup.wait(poll if seconds is None else min(max(seconds, PACE_SECONDS), poll))

    async def pace(self, requested_at: float, claim: Claim) -> None:
        """Wait for the minimum interval after a claim that did not fill its batch."""
        seconds = CONTENDED_SECONDS if claim.contended else PACE_SECONDS
        remaining = requested_at + seconds - self._runtime.monotonic()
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
            self._wakeup.reset()
            await self._wakeup.wait(self._config.poll_seconds)
        self._emit(PermitsAwaited(self._runtime.monotonic() - started))
