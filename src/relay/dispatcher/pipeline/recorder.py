"""Write attempt outcomes to the database in batches, and emit telemetry for them.

One batch is written at a time, and outcomes that arrive meanwhile join the next batch. An outcome stays buffered until
it is written, even if the loop crashes or loses its connection.

If the database rejects an outcome, it is retried without its response details, and dropped only if that also fails.
The lease then expires and the delivery is tried again, until `MAX_REJECTED_ATTEMPT`. An outage or a full disk is not a
rejection.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import assert_never
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries, InFlightDelivery
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.delivery import response_headers
from relay.domain.delivery.attempt import AttemptRecord, AttemptTelemetry, response_summary, snippet_text
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import (
    Acked,
    Decision,
    HandBack,
    HandBackReason,
    MoveToDeadLetters,
    OutcomeClass,
    OutcomeReason,
    Received,
    Retry,
    retry_after_config_change,
)
from relay.domain.delivery.request import PhaseTimings, SendResult
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    BreakerMoved,
    DeadLettered,
    DeliveriesHandedBack,
    DeliveryMetBug,
    EndpointDisabled,
    LaneHeld,
    LeasesLost,
    Listener,
    Loop,
    LoopSucceeded,
    ReceiptsClosed,
    RetriesScheduled,
    TelemetryEvent,
    attempts_recorded,
)
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.queue.deliveries import Queue
from relay.store.queue.outcomes import RecordResult

BATCH = 500

QUIET_SECONDS = 30.0
"""When idle, the loop reports success at this interval to show that it is alive."""

PACE_SECONDS = 0.010
"""Minimum time between the starts of two small batches."""

RELAXED_PACE_SECONDS = 0.050
"""The same, if every outcome is a success that nothing is waiting for."""

SMALL_BATCH = 100
"""A batch with at least this many outcomes is not delayed."""

MAX_DETAIL_LENGTH = 500

MAX_REJECTED_ATTEMPT = 3
"""If the database rejects this attempt of a delivery, or a later one, the delivery becomes a dead letter."""


@dataclass(slots=True)
class PendingOutcome:
    """The outcome of an attempt that has not been written to the database yet.

    `accepted_at` is when Relay accepted the event, and `finished_at` is when the attempt ended. Both are monotonic
    times and do not depend on this machine's wall clock.
    """

    record: AttemptRecord
    decision: Decision
    endpoint: CachedEndpoint
    event_id: str
    event_type: str
    claim_seconds: float
    gate_seconds: float
    send_seconds: float
    accepted_at: float
    finished_at: float
    forwarded: tuple[tuple[str, str], ...]
    trace_entropy: bytes

    @property
    def consumer(self) -> str:
        return self.endpoint.consumer


@dataclass(frozen=True, slots=True)
class PendingRelease:
    """The leases of unsent deliveries, waiting to be released in the database.

    `error` describes an internal failure. If `dead_reason` is also set, the deliveries are dead-lettered.
    """

    leases: tuple[tuple[UUID, UUID], ...]
    reason: HandBackReason
    delay_seconds: float
    error: str | None = None
    dead_reason: DeadReason | None = None

    def can_merge(self, other: PendingRelease) -> bool:
        return (self.reason, self.delay_seconds, self.error, self.dead_reason) == (
            other.reason,
            other.delay_seconds,
            other.error,
            other.dead_reason,
        )


class Recorder:
    """Buffers the results of delivery attempts and writes them to the database in batches."""

    def __init__(
        self,
        *,
        queue: Queue,
        in_flight: InFlightDeliveries,
        wakeup: Wakeup,
        runtime: Runtime,
        emit: Listener,
        quiet_seconds: float = QUIET_SECONDS,
        on_recorded: Callable[[], None] = lambda: None,
        is_awaited: Callable[[], bool] = lambda: False,
    ) -> None:
        """`is_awaited` returns whether deliveries may be waiting for successes to be recorded, as ordered ones do."""
        self._is_awaited = is_awaited
        self._urgent = Wakeup(runtime.monotonic)
        self._on_recorded = on_recorded
        self._queue = queue
        self._quiet_seconds = quiet_seconds
        self._in_flight = in_flight
        self._wakeup = wakeup
        self._runtime = runtime
        self._emit = emit
        self._outcomes: list[PendingOutcome] = []
        self._releases: list[PendingRelease] = []
        self._is_stalled = False
        self._has_work = asyncio.Event()
        self._drained = asyncio.Event()
        self._drained.set()

    @property
    def unwritten(self) -> int:
        return len(self._outcomes) + len(self._releases)

    def is_stalled(self) -> bool:
        """Return whether outcomes are waiting for the database to recover."""
        return self._is_stalled

    def add(self, delivery: InFlightDelivery, result: SendResult, decision: Decision, *, wait_ms: float) -> None:
        """Add an attempt's outcome to the buffer that `run` writes to the database."""
        self._outcomes.append(_build_outcome(delivery, result, decision, wait_ms, self._runtime.monotonic()))
        self._signal_work(is_urgent=not isinstance(decision.verdict, Acked) or self._is_awaited())

    def release(self, leases: Sequence[tuple[UUID, UUID]], reason: HandBackReason, delay_seconds: float) -> None:
        """Buffer leases for release. Their deliveries become due again after the delay."""
        self._releases.append(PendingRelease(tuple(leases), reason, delay_seconds))
        self._signal_work()

    def release_failed(self, lease: tuple[UUID, UUID], delay_seconds: float, error: str) -> None:
        """Buffer a lease for release after an internal failure, which `error` describes."""
        self._releases.append(PendingRelease((lease,), HandBackReason.LOCAL, delay_seconds, _storable(error)))
        self._signal_work()

    def dead_letter_unsent(self, leases: Sequence[tuple[UUID, UUID]], reason: DeadReason, error: str) -> None:
        """Buffer the leases of deliveries to dead-letter without an attempt."""
        self._releases.append(PendingRelease(tuple(leases), HandBackReason.LOCAL, 0.0, _storable(error), reason))
        self._signal_work()

    async def run(self) -> None:
        """Write outcomes until canceled. Raises `StoreUnavailable`, in which case unwritten outcomes stay buffered."""
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self._quiet_seconds):
                    await self._has_work.wait()
            started = self._runtime.monotonic()
            self._urgent.reset()
            # Write outcomes first, so that a pause requested by an endpoint (429) is stored before its deliveries are
            # released.
            await self._write_outcomes()
            await self._write_releases()
            self._emit(LoopSucceeded(Loop.RECORDER))
            if not self.unwritten:
                self._has_work.clear()
                self._drained.set()
            await self._collect(started)

    async def _collect(self, started: float) -> None:
        """Wait for more outcomes to join the next batch."""
        if len(self._outcomes) < SMALL_BATCH:
            await self._urgent.wait(started + RELAXED_PACE_SECONDS - self._runtime.monotonic())
        remaining = started + PACE_SECONDS - self._runtime.monotonic()
        if remaining > 0 and len(self._outcomes) < SMALL_BATCH:
            await self._runtime.sleep(remaining)

    def hurry(self) -> None:
        """Write the next batch without the longer pause for successes, because the caller is waiting for it."""
        self._urgent.notify()

    async def drain(self) -> None:
        """Wait until the buffer is empty. `run` must be running."""
        self.hurry()
        await self._drained.wait()

    def _signal_work(self, *, is_urgent: bool = True) -> None:
        if is_urgent or len(self._outcomes) >= SMALL_BATCH:
            self._urgent.notify()
        self._has_work.set()
        self._drained.clear()

    async def _write_releases(self) -> None:
        while self._releases:
            first = self._releases[0]
            mergeable = [each for each in self._releases if each.can_merge(first)]
            leases = [lease for each in mergeable for lease in each.leases]
            events = await self._write_release(first, leases)
            # More releases may have been added during the write.
            written = set(map(id, mergeable))
            self._releases = [each for each in self._releases if id(each) not in written]
            for event in events:
                self._emit(event)
            self._wakeup.notify_after(first.delay_seconds)

    async def _write_release(self, release: PendingRelease, leases: list[tuple[UUID, UUID]]) -> list[TelemetryEvent]:
        """Apply `release` to all of `leases`, and return the telemetry events to emit."""
        if release.dead_reason is not None and release.error is not None:
            counts = await self._queue.dead_letter_unsent(leases, release.dead_reason, release.error)
            return [DeadLettered(consumer, release.dead_reason, count) for consumer, count in counts.items()]
        await self._queue.release(leases, delay_seconds=release.delay_seconds, error=release.error)
        return [DeliveriesHandedBack(len(leases), release.reason, tuple([delivery for delivery, _ in leases]))]

    async def _write_outcomes(self) -> None:
        batch = self._outcomes[:BATCH]
        if not batch:
            return
        try:
            await self._write(await self._retry_if_reconfigured(batch), batch)
        except WriteRejected:
            await self._write_alone(batch[0])
        except StoreUnavailable:
            self._is_stalled = True
            raise

    async def _write_alone(self, outcome: PendingOutcome) -> None:
        """Write one outcome of a rejected batch. If it is also rejected, retry without the response details."""
        try:
            await self._write(await self._retry_if_reconfigured([outcome]), [outcome])
        except WriteRejected:
            bare = outcome.record._replace(snippet="", reason=None, status_code=None, response_headers=None)
            try:
                await self._write([replace(outcome, record=bare)], [outcome])
            except WriteRejected as error:
                self._drop([outcome])
                self._emit(DeliveryMetBug(outcome.record.delivery_id, outcome.consumer, error))
                if bare.attempt >= MAX_REJECTED_ATTEMPT:
                    await self._dead_letter_rejected(bare)
                raise  # This reports the error as a loop crash.

    async def _dead_letter_rejected(self, record: AttemptRecord) -> None:
        """Dead-letter a delivery without its attempt. This is not buffered, because it could be rejected too."""
        reason = DeadReason.INTERNAL_ERROR
        error = "the database rejected the record of the last attempt; the endpoint may have received the event"
        counts = await self._queue.dead_letter_unsent([(record.delivery_id, record.lease_token)], reason, error)
        for consumer, count in counts.items():
            self._emit(DeadLettered(consumer, reason, count))

    async def _retry_if_reconfigured(self, batch: list[PendingOutcome]) -> list[PendingOutcome]:
        """Turn permanent failures into retries if their endpoint has changed since the claim.

        For example, a receiver may switch to a new secret as soon as it is rotated, and reject requests in flight that
        were signed with the old one. That response says nothing about the current configuration.
        """
        revisions = {o.record.endpoint_id: o.endpoint.revision for o in batch if _is_permanent_failure(o)}
        changed = await self._queue.changed_since(revisions) if revisions else set()
        if not changed:
            return batch
        return [_as_retry(o) if _is_permanent_failure(o) and o.record.endpoint_id in changed else o for o in batch]

    async def _write(self, batch: list[PendingOutcome], originals: list[PendingOutcome]) -> None:
        """Write `batch`, then remove `originals`, the buffered outcomes that it was built from.

        Telemetry comes last, so that an exception in a listener cannot cause a second write.
        """
        started = self._runtime.monotonic()
        recorded = await self._queue.record([outcome.record for outcome in batch])
        self._drop(originals)
        self._on_recorded()
        failed = [outcome for outcome in batch if outcome.record.outcome_class is not OutcomeClass.SUCCESS]
        if failed or recorded.blocked:
            self._mark_blocked(failed, recorded)
        self._emit_attempts(batch, recorded, self._runtime.monotonic() - started)
        if failed or recorded.breakers:
            self._emit_failures_and_changes(batch, recorded)

    def _drop(self, originals: list[PendingOutcome]) -> None:
        del self._outcomes[: len(originals)]
        self._is_stalled = False
        for outcome in originals:
            if _blocks_endpoint(outcome):
                self._in_flight.queues.resume(outcome.record.endpoint_id)

    def _mark_blocked(self, batch: list[PendingOutcome], recorded: RecordResult) -> None:
        """Stop a claim in progress from sending to the endpoints that these outcomes blocked."""
        blocked = recorded.blocked.union(each.record.endpoint_id for each in batch if _blocks_endpoint(each))
        self._in_flight.queues.mark_blocked(blocked, self._runtime.monotonic())

    def _emit_attempts(self, batch: list[PendingOutcome], recorded: RecordResult, seconds: float) -> None:
        emit = self._emit
        now = self._runtime.monotonic()
        emit(attempts_recorded([_telemetry(outcome, now) for outcome in batch], seconds))
        if recorded.lost:
            emit(LeasesLost(len(recorded.lost), tuple([delivery for delivery, _ in recorded.lost])))
        closed = [*recorded.closed.values()]
        for outcome in set(closed):
            emit(ReceiptsClosed(outcome, closed.count(outcome)))

    def _emit_failures_and_changes(self, batch: list[PendingOutcome], recorded: RecordResult) -> None:
        emit = self._emit
        if unchanged := recorded.lost | recorded.acked_concurrently:
            batch = [o for o in batch if (o.record.delivery_id, o.record.lease_token) not in unchanged]
        delays = [o.record.delay_seconds for o in batch if o.record.move is DeliveryTransition.RETRY]
        if delays:
            emit(RetriesScheduled(len(delays)))
            self._wakeup.notify_after(min(delays))
        dead_letters = Counter(
            (o.consumer, o.record.dead_reason, o.endpoint.organization is not None)
            for o in batch
            if o.record.dead_reason is not None
        )
        for (consumer, reason, is_customer), count in dead_letters.items():
            # An internal error is Relay's fault, whoever owns the endpoint.
            emit(DeadLettered(consumer, reason, count, (), is_customer and reason is not DeadReason.INTERNAL_ERROR))
        self._emit_endpoint_changes(batch, recorded)

    def _emit_endpoint_changes(self, batch: list[PendingOutcome], recorded: RecordResult) -> None:
        names = {outcome.record.endpoint_id: outcome.consumer for outcome in batch}
        for transition in recorded.breakers:
            self._emit(
                BreakerMoved(
                    names[transition.endpoint_id], transition.state, transition.trips, transition.cooldown_seconds
                )
            )
            # An unblocked endpoint may have deliveries to claim.
            self._wakeup.notify()
        hold_seconds: dict[UUID, float] = {}
        disable_reasons: dict[UUID, str] = {}
        for outcome in filter(_blocks_endpoint, batch):
            feedback, endpoint = outcome.decision.endpoint_feedback, outcome.record.endpoint_id
            assert feedback is not None, "an endpoint cannot be blocked without endpoint feedback"
            hold_seconds[endpoint] = max(
                hold_seconds.get(endpoint, 0.0), math.inf if feedback.disable else feedback.hold_seconds
            )
            if feedback.disable:
                disable_reasons.setdefault(endpoint, outcome.record.reason or "")
        for endpoint, seconds in hold_seconds.items():
            if endpoint not in recorded.blocked:  # The response to a test event blocks nothing.
                continue
            if seconds == math.inf:
                self._emit(EndpointDisabled(names[endpoint], disable_reasons[endpoint]))
            else:
                self._emit(LaneHeld(names[endpoint], seconds))
                self._wakeup.notify_after(seconds)


def _is_permanent_failure(outcome: PendingOutcome) -> bool:
    return outcome.record.dead_reason is DeadReason.PERMANENT_FAILURE


def _as_retry(outcome: PendingOutcome) -> PendingOutcome:
    decision = retry_after_config_change(outcome.decision)
    transition, delay_seconds, dead_reason = _transition(decision)
    record = outcome.record._replace(
        outcome_class=decision.outcome_class,
        move=transition,
        delay_seconds=delay_seconds,
        dead_reason=dead_reason,
        reason=f"{outcome.record.reason}; the endpoint was updated during the attempt",
        endpoint_feedback=decision.endpoint_feedback,
    )
    return replace(outcome, record=record, decision=decision)


def _blocks_endpoint(outcome: PendingOutcome) -> bool:
    feedback = outcome.decision.endpoint_feedback
    return feedback is not None and (feedback.disable or feedback.hold_seconds > 0)


def _telemetry(outcome: PendingOutcome, now: float) -> AttemptTelemetry:
    record, decision = outcome.record, outcome.decision
    total_seconds = max(now - outcome.accepted_at, 0.0)
    return AttemptTelemetry(
        record.delivery_id,
        record.receipt_id,
        outcome.event_id,
        outcome.event_type,
        outcome.endpoint.tenant,
        outcome.endpoint.consumer,
        record.attempt,
        record.generation,
        record.outcome_class,
        decision.verdict,
        record.status_code,
        record.error_class,
        outcome.claim_seconds,
        outcome.gate_seconds,
        outcome.send_seconds,
        now - outcome.finished_at,
        total_seconds,
        total_seconds if record.move is DeliveryTransition.ACK else None,
        outcome.forwarded,
        outcome.trace_entropy,
        record.display_url,
        record.endpoint_id,
        outcome.endpoint.organization,
    )


def _build_outcome(
    delivery: InFlightDelivery, result: SendResult, decision: Decision, wait_ms: float, finished_at: float
) -> PendingOutcome:
    claimed, endpoint = delivery.claimed, delivery.endpoint
    transition, delay_seconds, dead_reason = _transition(decision)
    # Keyword arguments would make this call four times slower, and it runs for every delivery.
    record = AttemptRecord(
        claimed.id,
        claimed.lease_token,
        claimed.receipt_id,
        claimed.endpoint_id,
        claimed.claimed_at,
        claimed.attempt,
        claimed.generation,
        decision.outcome_class,
        transition,
        delay_seconds,
        dead_reason,
        None if transition is DeliveryTransition.ACK else _failure_reason(result, decision),
        result.status_code,
        result.error_class,
        snippet_text(result.snippet) if result.snippet else "",
        PhaseTimings(wait_ms, *result.phases[1:]),
        endpoint.prepared.display_url,
        decision.endpoint_feedback,
        response_headers.to_text(result.header_lines) if result.header_lines else None,
    )
    age_at_claim = (claimed.claimed_at - claimed.received_at).total_seconds()
    return PendingOutcome(
        record,
        decision,
        endpoint,
        claimed.event_id,
        claimed.type,
        delivery.claimed_at - delivery.requested_at,
        wait_ms / 1000,
        result.phases.total_ms / 1000,
        delivery.claimed_at - age_at_claim,
        finished_at,
        claimed.forwarded,
        delivery.trace_entropy,
    )


def _transition(decision: Decision) -> tuple[DeliveryTransition, float, DeadReason | None]:
    match decision.verdict:
        case Acked():
            return DeliveryTransition.ACK, 0.0, None
        case Received():
            return DeliveryTransition.RECEIVE, 0.0, None
        case Retry(delay_seconds=delay):
            return DeliveryTransition.RETRY, delay, None
        case MoveToDeadLetters(dead_reason=reason):
            return DeliveryTransition.DEAD_LETTER, 0.0, reason
        case HandBack():
            raise AssertionError("a lease release cannot be recorded as an attempt")
        case verdict:
            assert_never(verdict)


def _failure_reason(result: SendResult, decision: Decision) -> str:
    """Describe why the attempt was not acknowledged. For a rejection, summarize the response body too."""
    status = str(result.status_code) if result.status_code is not None else str(result.error_class or "not sent")
    detail = f": {result.detail}" if result.detail else f" ({decision.reason})"
    if decision.reason is OutcomeReason.REJECTED:
        summary = response_summary(result.snippet)
        detail += f": {summary}" if summary else ""
    return _storable(status + detail)


def _storable(error: str) -> str:
    return error.replace("\x00", "")[:MAX_DETAIL_LENGTH]
