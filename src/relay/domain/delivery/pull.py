"""The leases of pull consumers, and the attempts that end them.

A pull consumer fetches deliveries from Relay's API. Each lease is one attempt. An ack completes the delivery. A nack
schedules a retry by the endpoint's retry policy. After a lease expires, the delivery is available at once, and only
the policy's attempt limit applies.

When the lease on a batch expires, any of its deliveries may have crashed the consumer. That expiry therefore
dead-letters none of them, and does not count when a later nack is checked against the attempt limit. They are soon
leased one at a time, so that only the one that causes the crash expires again.
"""

import re
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from relay.domain.auth.credentials import KEY_PREFIX
from relay.domain.delivery.attempt import AttemptRecord, snippet_text
from relay.domain.delivery.backoff import DEFAULT, RetryPolicy, next_retry_delay
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.domain.delivery.request import ErrorClass, PhaseTimings
from relay.domain.egress.masking import MASK
from relay.domain.endpoints.reference import EndpointRef

DEFAULT_MAX_AGE_SECONDS = 7 * 86_400.0
"""A pull endpoint always has a maximum age. Otherwise, an abandoned one would keep its events forever."""

LEASE_SYNTAX = "lse_([0-9a-f]{32})([0-9a-f]{32})"
"""A lease as text: `lse_`, the delivery's id, and the lease token."""

BATCH_EXPIRED = (
    f"{ErrorClass.LEASE_EXPIRED}: the consumer did not finish this delivery's batch before its lease expired"
)
"""The reason of an attempt that expired in a batch. The store counts those attempts by this text."""

MAX_REASON_BYTES = 4 * 1024
"""How much of a nack's reason is stored. It is as much as of an HTTP response."""

_API_KEY = re.compile(f"{KEY_PREFIX}[A-Za-z0-9_-]+")
_LEASE = re.compile(LEASE_SYNTAX)
_RESPONDED = EndpointFeedback(responded=True)
# The random draw that leaves a delay unchanged.
_NO_JITTER = 0.5


class PullLease(NamedTuple):
    """A consumer's claim on one delivery."""

    delivery_id: UUID
    token: UUID

    def __str__(self) -> str:
        return f"lse_{self.delivery_id.hex}{self.token.hex}"

    @classmethod
    def parse(cls, text: str) -> PullLease:
        """Parse the text form of a lease, or raise `ValueError`."""
        found = _LEASE.fullmatch(text)
        if found is None:
            raise ValueError("Use a lease exactly as `receive` returned it")
        return cls(UUID(hex=found[1]), UUID(hex=found[2]))


@dataclass(frozen=True, slots=True)
class LeasedDelivery:
    """A delivery that is leased to a consumer. `held_seconds` is the time since the claim."""

    id: UUID
    token: UUID
    receipt_id: UUID
    endpoint_id: UUID
    consumer: str
    tenant: str
    is_customer: bool
    claimed_at: datetime
    attempt: int
    generation: int
    generation_attempt: int  # The attempt's number within this generation.
    held_seconds: float
    is_expired: bool
    is_from_vendor: bool = False
    # True for an event from `relay sources test`, which gets no retry.
    is_source_test: bool = False
    is_in_batch: bool = False
    scheduled_for: datetime | None = None
    batch_expiries: int = 0
    """The number of this generation's earlier attempts that expired in a batch."""

    @property
    def endpoint(self) -> EndpointRef:
        return EndpointRef(self.consumer, self.tenant, self.endpoint_id)

    @property
    def lease(self) -> PullLease:
        return PullLease(self.id, self.token)


def isolate_after(policy: RetryPolicy) -> int:
    """Return the number of attempts after which a delivery whose lease expired is leased alone.

    One expiry usually means that the consumer restarted, so the delivery gets a second batch, unless that would be its
    last attempt.
    """
    return 2 if policy.max_attempts > 2 else 1


def acked_attempt(leased: LeasedDelivery) -> AttemptRecord:
    return AttemptRecord(
        delivery_id=leased.id,
        lease_token=leased.token,
        receipt_id=leased.receipt_id,
        endpoint_id=leased.endpoint_id,
        claimed_at=leased.claimed_at,
        attempt=leased.attempt,
        generation=leased.generation,
        outcome_class=OutcomeClass.SUCCESS,
        move=DeliveryTransition.ACK,
        delay_seconds=0.0,
        dead_reason=None,
        reason=None,
        status_code=None,
        error_class=None,
        snippet="",
        phases=PhaseTimings(total_ms=leased.held_seconds * 1000),
        display_url="",
        endpoint_feedback=_RESPONDED,
    )


def nack_response(reason: str) -> str:
    """Return a nack's reason as an attempt's response. A pull consumer's credential is its API key, so mask those."""
    masked = _API_KEY.sub(MASK, reason.replace("\x00", ""))
    return snippet_text(masked.encode(errors="replace")[:MAX_REASON_BYTES])


def nacked_attempt(leased: LeasedDelivery, policy: RetryPolicy, draw: float, response: str = "") -> AttemptRecord:
    """Return the attempt for a nack. `draw` is a random number in [0, 1) for jitter."""
    if leased.is_from_vendor and policy.for_vendors:
        policy = policy.for_vendors
    failures = leased.generation_attempt - leased.batch_expiries
    delay = next_retry_delay(policy, failed_attempt=failures, draw=draw)
    return _failed_attempt(leased, delay, "the consumer rejected the delivery (nack)")._replace(snippet=response)


def expired_attempt(leased: LeasedDelivery, policy: RetryPolicy) -> AttemptRecord:
    """Return the attempt for an expired lease. It is retried at once until the attempts run out.

    A vendor's event can have a longer policy, `policy.for_vendors`. Such an event gets at most the default number of
    immediate attempts. Its later retries follow the longer policy's delays.
    """
    delay: float | None
    vendor_policy = policy.for_vendors if leased.is_from_vendor else None
    immediate_attempts = min(policy.max_attempts, DEFAULT.max_attempts) if vendor_policy else policy.max_attempts
    if leased.is_in_batch or leased.generation_attempt < immediate_attempts:
        delay = 0.0
    elif vendor_policy and leased.generation_attempt - leased.batch_expiries < vendor_policy.max_attempts:
        # More immediate retries would use up the attempts long before the policy's retry window ends. The last
        # immediate attempt counts as failure 1, so the delays start with the shortest.
        failures = leased.generation_attempt - immediate_attempts + 1
        delay = next_retry_delay(vendor_policy, failed_attempt=failures, draw=_NO_JITTER)
    else:
        delay = None
    reason = f"{ErrorClass.LEASE_EXPIRED}: the consumer did not acknowledge the delivery before its lease expired"
    failed = _failed_attempt(leased, delay, BATCH_EXPIRED if leased.is_in_batch else reason)
    return failed._replace(error_class=ErrorClass.LEASE_EXPIRED, endpoint_feedback=None)


def _failed_attempt(leased: LeasedDelivery, delay: float | None, reason: str) -> AttemptRecord:
    """Return an attempt that is retried after `delay` seconds, or dead-lettered if that is None."""
    failed = acked_attempt(leased)._replace(outcome_class=OutcomeClass.RETRYABLE, reason=reason)
    if delay is None or leased.is_source_test:
        return failed._replace(move=DeliveryTransition.DEAD_LETTER, dead_reason=DeadReason.EXHAUSTED)
    return failed._replace(move=DeliveryTransition.RETRY, delay_seconds=delay)
