"""Emit telemetry for recorded outcomes, and wake the claimer when they make deliveries due."""

import math
from collections import Counter
from uuid import UUID

from relay.dispatcher.pipeline.pending_outcome import (
    CANCELED,
    PendingOutcome,
    blocks_endpoint,
)
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.delivery.attempt import AttemptTelemetry
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.telemetry.events import (
    BreakerMoved,
    DeadLettered,
    EndpointDisabled,
    EndpointThrottled,
    LeasesLost,
    Listener,
    ReceiptsClosed,
    RetriesScheduled,
    attempts_recorded,
)
from relay.store.queue.outcomes import RecordResult


def report_attempts(
    batch: list[PendingOutcome], recorded: RecordResult, emit: Listener, *, now: float, seconds: float
) -> None:
    """Report the batch's attempts, lost leases and closed receipts. Recording the batch took `seconds`."""
    emit(attempts_recorded([_telemetry(outcome, now) for outcome in batch], seconds))
    if recorded.lost:
        _report_lost_leases(batch, recorded, emit)
    receipt_outcomes = [*recorded.closed.values()]
    for receipt_outcome in set(receipt_outcomes):
        emit(ReceiptsClosed(receipt_outcome, receipt_outcomes.count(receipt_outcome)))


def _report_lost_leases(batch: list[PendingOutcome], recorded: RecordResult, emit: Listener) -> None:
    lost: dict[EndpointRef, list[UUID]] = {}
    for outcome in batch:
        if (outcome.record.delivery_id, outcome.record.lease_token) in recorded.lost:
            lost.setdefault(outcome.endpoint.ref, []).append(outcome.record.delivery_id)
    for endpoint, deliveries in lost.items():
        emit(LeasesLost(endpoint, len(deliveries), tuple(deliveries)))


def report_failures_and_changes(
    batch: list[PendingOutcome], recorded: RecordResult, emit: Listener, wakeup: Wakeup
) -> None:
    """Report the batch's retries and dead letters, and its effects on endpoints, such as an opened circuit breaker."""
    batch = _without(batch, recorded.lost)
    # If an explicit ack or a cancellation came first, an attempt can change its endpoint, but not its delivery.
    _report_failures(_without(batch, recorded.acked_concurrently), emit, wakeup)
    _report_endpoint_changes(batch, recorded, emit, wakeup)


def _without(batch: list[PendingOutcome], leases: frozenset[tuple[UUID, UUID]]) -> list[PendingOutcome]:
    if not leases:
        return batch
    return [outcome for outcome in batch if (outcome.record.delivery_id, outcome.record.lease_token) not in leases]


def _report_failures(batch: list[PendingOutcome], emit: Listener, wakeup: Wakeup) -> None:
    delays = [outcome.record.delay_seconds for outcome in batch if outcome.record.move is DeliveryTransition.RETRY]
    if delays:
        emit(RetriesScheduled(len(delays)))
        wakeup.notify_after(min(delays))
    dead_letters: Counter[tuple[EndpointRef, DeadReason, bool]] = Counter()
    for outcome in batch:
        if outcome.record.dead_reason is not None and not outcome.is_source_test:
            is_customer = outcome.endpoint.organization is not None
            dead_letters[outcome.endpoint.ref, outcome.record.dead_reason, is_customer] += 1
    for (endpoint, reason, is_customer), count in dead_letters.items():
        # An internal error is Relay's fault, even on a customer's endpoint.
        is_customers_fault = is_customer and reason is not DeadReason.INTERNAL_ERROR
        emit(DeadLettered(endpoint, reason, count, is_customer=is_customers_fault))


def _report_endpoint_changes(
    batch: list[PendingOutcome], recorded: RecordResult, emit: Listener, wakeup: Wakeup
) -> None:
    endpoints = {outcome.record.endpoint_id: outcome.endpoint for outcome in batch}
    for transition in recorded.breakers:
        moved = endpoints[transition.endpoint_id].ref
        emit(BreakerMoved(moved, transition.state, transition.trips, transition.cooldown_seconds))
        # An unblocked endpoint may have deliveries to claim.
        wakeup.notify()
    # How long each endpoint is blocked. Infinity means that it is disabled.
    hold_seconds: dict[UUID, float] = {}
    disable_reasons: dict[UUID, str] = {}
    for outcome in filter(blocks_endpoint, batch):
        feedback, endpoint = outcome.decision.endpoint_feedback, outcome.record.endpoint_id
        assert feedback is not None, "an endpoint cannot be blocked without endpoint feedback"
        requested = math.inf if feedback.disable else feedback.hold_seconds
        hold_seconds[endpoint] = max(hold_seconds.get(endpoint, 0.0), requested)
        if feedback.disable:
            disable_reasons.setdefault(endpoint, outcome.record.reason or "")
    for endpoint, seconds in hold_seconds.items():
        if endpoint not in recorded.blocked:  # The response to a test event blocks nothing.
            continue
        if seconds == math.inf:
            emit(EndpointDisabled(endpoints[endpoint].ref, disable_reasons[endpoint]))
        else:
            emit(EndpointThrottled(endpoints[endpoint].ref, seconds))
            wakeup.notify_after(seconds)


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
        decision is CANCELED,
    )
