"""Turn a finished attempt into the outcome that the recorder stores."""

from dataclasses import dataclass, replace
from typing import assert_never

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.domain.delivery import response_headers
from relay.domain.delivery.attempt import AttemptRecord, response_summary, snippet_text
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import (
    Acked,
    Decision,
    HandBack,
    MoveToDeadLetters,
    OutcomeClass,
    OutcomeReason,
    Received,
    Retry,
    after_config_change,
)
from relay.domain.delivery.request import PhaseTimings, SendResult
from relay.domain.events.source_test import TEST_MARK

MAX_DETAIL_LENGTH = 500

CANCELED = Decision(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, Acked(), None)
"""The decision for a delivery that its script canceled."""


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
    claim_seconds: float  # The duration of the claim query.
    gate_seconds: float  # The wait between the claim and the send.
    send_seconds: float
    accepted_at: float
    finished_at: float
    # The headers that were stored with the event.
    forwarded: tuple[tuple[str, str], ...]
    # The random bytes for the request's trace IDs. They are empty if no request was sent.
    trace_entropy: bytes
    # The number of consecutive earlier tries that failed inside Relay.
    internal_failures: int
    # How many of those tries may have reached the endpoint.
    cut_short_tries: int

    @property
    def is_source_test(self) -> bool:
        return TEST_MARK in self.forwarded


def is_refusal(outcome: PendingOutcome) -> bool:
    """Return whether the receiver permanently refused this delivery or later ones.

    `control` is the instruction in the response's `webhook-delivery` header, if there was one.
    """
    return outcome.record.dead_reason is DeadReason.PERMANENT_FAILURE or outcome.decision.control is not None


def without_refusal(outcome: PendingOutcome) -> PendingOutcome:
    """Return the outcome with its refusal overruled, because the endpoint was updated during the attempt."""
    decision = after_config_change(outcome.decision)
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


def blocks_endpoint(outcome: PendingOutcome) -> bool:
    """Return whether the outcome asks to disable the endpoint, or to suspend sending to it for a time."""
    feedback = outcome.decision.endpoint_feedback
    return feedback is not None and (feedback.disable or feedback.hold_seconds > 0)


def build_outcome(
    delivery: InFlightDelivery, result: SendResult, decision: Decision, wait_ms: float, finished_at: float
) -> PendingOutcome:
    claimed, endpoint = delivery.claimed, delivery.endpoint
    transition, delay_seconds, dead_reason = _transition(decision)
    was_sent = delivery.started_at is not None
    is_plain_success = transition is DeliveryTransition.ACK and not decision.control and was_sent
    # A free attempt does not count toward the retry policy.
    is_free = claimed.is_free or (isinstance(decision.verdict, Retry) and decision.verdict.is_free)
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
        None if is_plain_success else _failure_reason(result, decision),
        result.status_code,
        result.error_class,
        snippet_text(result.snippet) if result.snippet else "",
        PhaseTimings(wait_ms, *result.phases[1:]),
        endpoint.prepared.display_url,
        decision.endpoint_feedback,
        response_headers.to_text(result.header_lines) if result.header_lines else None,
        is_free,
    )
    # `claimed.claimed_at` is the database's time, and `delivery.claimed_at` is a monotonic time in this process.
    age_at_claim = (claimed.claimed_at - (claimed.scheduled_for or claimed.received_at)).total_seconds()
    accepted_at = delivery.claimed_at - age_at_claim
    claim_seconds = delivery.claimed_at - delivery.requested_at
    return PendingOutcome(
        record,
        decision,
        endpoint,
        claimed.event_id,
        claimed.type,
        claim_seconds,
        wait_ms / 1000,
        result.phases.total_ms / 1000,
        accepted_at,
        finished_at,
        claimed.forwarded,
        delivery.trace_entropy,
        claimed.internal_failures,
        claimed.cut_short_tries,
    )


def _transition(decision: Decision) -> tuple[DeliveryTransition, float, DeadReason | None]:
    """Return the delivery's transition, the seconds until its retry, and the reason if it becomes a dead letter."""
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
    """Describe why the attempt was not a plain success. For a rejection, summarize the response body too."""
    status = str(result.status_code) if result.status_code is not None else str(result.error_class or "not sent")
    detail = f": {result.detail}" if result.detail else f" ({decision.reason})"
    if decision.control:
        detail = f" (webhook-delivery: {decision.control})"
    if decision.reason is OutcomeReason.REJECTED:
        summary = response_summary(result.snippet)
        detail += f": {summary}" if summary else ""
    return storable(status + detail)


def storable(error: str) -> str:
    """Shorten an error, and remove the NUL characters that PostgreSQL cannot store."""
    return error.replace("\x00", "")[:MAX_DETAIL_LENGTH]
