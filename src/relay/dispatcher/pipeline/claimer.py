"""Claim due deliveries, slightly ahead of the capacity to send them.

The claimer keeps the round-robin cursor over endpoints and paces the claims. It claims only after a notification, a
freed slot, a due time or the poll interval, so an idle dispatcher claims once per poll.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.dispatcher.pipeline.admission import Boarding
from relay.dispatcher.pipeline.in_flight import Flights
from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain import ids
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import (
    DeferralsRecorded,
    DeliveriesClaimed,
    LaneFoundClosed,
    Listener,
    Loop,
    LoopSucceeded,
    PermitsAwaited,
)
from relay.store.queue.deliveries import FIRST_LANE, Allowance, Claim, Queue

PACE_SECONDS = 0.010
"""Minimum time from a partial claim to the next claim.

Under load, this merges many notifications into large claims. An event in an idle system is not delayed.
"""


CONTENDED_SECONDS = 0.003
"""Replaces `PACE_SECONDS` when another dispatcher was claiming from an endpoint, which takes a few milliseconds."""


SLOW_SECONDS, SLOW_SECONDS_PER_ROW = 0.030, 0.000_150
"""The threshold for a slow claim.

A slow claim is skipping dead rows that cannot be vacuumed, because some transaction holds an old snapshot. The
following claims use the narrow scan. A wide scan locks its endpoints against other processes, so wide scans are limited
to a fortieth of the time. The shorter of the last two is used for that calculation. A single slow one usually means
that the process or the database stalled, which is also when rows arrive late.
"""
NARROW_SECONDS, NARROW_FOR_EACH = 2.0, 40.0


def _always() -> bool:
    return True


@dataclass(frozen=True, slots=True)
class ClaimTuning:
    """The maximum rows per claim, the lease duration, and the poll interval when idle.

    After a claim that takes longer than `slow_seconds`, claims are narrow for at least `narrow_seconds`.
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
        boarding: Boarding,
        flights: Flights,
        recorder: Recorder,
        alarm: Alarm,
        tuning: ClaimTuning,
        ambient: Ambient,
        emit: Listener,
    ) -> None:
        self._queue = queue
        self._boarding = boarding
        self._flights = flights
        self._recorder = recorder
        self._alarm = alarm
        self._tuning = tuning
        self._ambient = ambient
        self._emit = emit
        self._after = self._after_announced = FIRST_LANE
        self._empty_rounds = 0
        self._narrow_until = self._wide_took = 0.0

    async def run(self, goes_on: Callable[[], bool] = _always) -> None:
        """Claim due deliveries until canceled or `should_continue` returns false.

        Raises `StoreUnavailable`, which does not affect deliveries in flight.
        """
        while goes_on():
            await self.await_room()
            self._alarm.reset()
            asked_at = self._ambient.monotonic()
            claim = await self.take()
            if self._has_seen_every_lane_empty(claim):
                await self._rest()
            elif len(claim.deliveries) < self._tuning.batch:
                await self.pace(asked_at, claim)

    async def take(self, announced: Sequence[UUID] | None = None) -> Claim:
        """Claim and admit one batch, from `announced` or else from the next endpoints. Raises `StoreUnavailable`."""
        asked_at = self._ambient.monotonic()
        claim = await self._asked(announced)
        if announced is None:
            self._after = claim.resume_after
            self._judge_pace(claim, asked_at)
        else:
            self._after_announced = claim.resume_after
        self._emit(LoopSucceeded(Loop.CLAIMER, len(claim.deliveries)))
        self._tell_closed(claim)
        if claim.deliveries:
            took = self._ambient.monotonic() - asked_at
            self._emit(DeliveriesClaimed(len(claim.deliveries), _lanes(claim), took))
            await self._boarding.board(claim, asked_at)
        else:
            await self._boarding.look_ahead()
        return claim

    async def strangers(self, announced: Sequence[UUID]) -> int:
        """Count the ids that are not deliveries of this installation. Raises `StoreUnavailable`."""
        return len(await self._queue.strangers(announced))

    async def mark_closed(self, after: UUID) -> None:
        """Record the blocked endpoints after `after` that have due deliveries, without claiming any.

        Raises `StoreUnavailable`.
        """
        self._tell_closed(
            await self._queue.claim_due(
                after=after,
                batch=1,
                token=self._token(),
                lease_seconds=self._tuning.lease_seconds,
                allowance=Allowance(others=0),
            )
        )

    def _has_seen_every_lane_empty(self, claim: Claim) -> bool:
        """Return whether every endpoint was found empty since the last nonempty claim or idle wait.

        An endpoint that another dispatcher was claiming from does not count as empty.
        """
        if claim.deliveries or claim.contended:
            self._empty_rounds = 0
            return False
        if claim.resume_after != FIRST_LANE:
            # With hundreds of endpoints, one claim covers only some. Two wraparounds guarantee a full pass.
            self._empty_rounds += claim.came_around
            if self._empty_rounds < 2:
                return False
        self._empty_rounds = 0
        return True

    async def _asked(self, announced: Sequence[UUID] | None) -> Claim:
        """Run a claim. If canceled, let it finish and release its leases, which nothing else knows about."""
        asking = asyncio.ensure_future(self._claim(announced))
        try:
            return await asyncio.shield(asking)
        except asyncio.CancelledError:
            self._boarding.give_up(await asking)
            raise

    async def _claim(self, announced: Sequence[UUID] | None) -> Claim:
        return await self._queue.claim_due(
            after=self._after if announced is None else self._after_announced,
            batch=self.batch,
            token=self._token(),
            lease_seconds=self._tuning.lease_seconds,
            allowance=self._flights.lanes.allowance(self._ambient.monotonic()),
            narrow=announced is None and self._is_narrow,
            announced=announced,
        )

    def _token(self) -> UUID:
        ambient = self._ambient
        return ids.uuid7(int(ambient.now().timestamp() * 1000), ambient.entropy(ids.ENTROPY_BYTES))

    @property
    def _is_narrow(self) -> bool:
        return self._ambient.monotonic() < self._narrow_until

    def _judge_pace(self, claim: Claim, asked_at: float) -> None:
        if asked_at < self._narrow_until:
            return
        now = self._ambient.monotonic()
        before, took = self._wide_took, now - asked_at
        self._wide_took = took
        if took > self._tuning.slow_seconds + SLOW_SECONDS_PER_ROW * len(claim.deliveries):
            self._narrow_until = now + max(self._tuning.narrow_seconds, NARROW_FOR_EACH * min(took, before))

    def _tell_closed(self, claim: Claim) -> None:
        for consumer, reason in claim.found_closed:
            self._emit(LaneFoundClosed(consumer, reason))
        if claim.deferrals:
            self._emit(DeferralsRecorded(claim.deferrals))

    async def _rest(self) -> None:
        """Sleep until a delivery may be due.

        Deliveries that are due but were not claimed, such as locked rows, are retried after `PACE_SECONDS`. In narrow
        mode, such retries could stay empty for a long time, so wait for the poll interval instead.
        """
        if self._is_narrow:
            await self._alarm.wait(self._tuning.poll_seconds)
            return
        seconds = await self._queue.seconds_to_next_due(self._flights.lanes.allowance(self._ambient.monotonic()))
        poll = self._tuning.poll_seconds
        await self._alarm.wait(poll if seconds is None else min(max(seconds, PACE_SECONDS), poll))

    async def pace(self, asked_at: float, claim: Claim) -> None:
        """Wait for the minimum interval after a partial claim."""
        seconds = CONTENDED_SECONDS if claim.contended else PACE_SECONDS
        left = asked_at + seconds - self._ambient.monotonic()
        if left > 0:
            await self._ambient.sleep(left)

    @property
    def room(self) -> int:
        """How many more deliveries may be claimed. Unwritten outcomes count as in flight."""
        return self._flights.room - self._recorder.unwritten

    @property
    def batch(self) -> int:
        """The maximum size of the next claim."""
        return max(1, min(self._tuning.batch, self.room))

    async def await_room(self) -> None:
        """Wait until there is capacity for half a batch."""
        wanted = max(1, self._tuning.batch // 2)
        if self.room >= wanted:
            return
        began = self._ambient.monotonic()
        while self.room < wanted:
            self._alarm.reset()
            await self._alarm.wait(self._tuning.poll_seconds)
        self._emit(PermitsAwaited(self._ambient.monotonic() - began))


def _lanes(claim: Claim) -> int:
    return len({delivery.endpoint_id for delivery in claim.deliveries})
