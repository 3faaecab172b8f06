"""Records of delivery attempts, for the database and for telemetry.

A stored record identifies the claim under which the attempt was made, by its lease token and time. Writing a record
twice is therefore safe, and a stale record cannot change a delivery that another dispatcher has since claimed.
"""

from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass, Verdict
from relay.domain.delivery.request import ErrorClass, PhaseTimings
from relay.domain.events.readable_json import readable_response

MAX_SUMMARY_LENGTH = 200
OMITTED_SNIPPET = "(not stored: Relay's disk was full)"


class AttemptRecord(NamedTuple):
    """The stored record of a finished delivery attempt."""

    delivery_id: UUID
    lease_token: UUID
    receipt_id: UUID
    endpoint_id: UUID
    claimed_at: datetime
    attempt: int
    generation: int
    outcome_class: OutcomeClass
    # The delivery's status transition: ACK, RECEIVE, RETRY (with `delay_seconds`) or DEAD_LETTER (with `dead_reason`).
    move: DeliveryTransition
    delay_seconds: float
    dead_reason: DeadReason | None
    # A brief explanation of a failure, for the user.
    reason: str | None
    status_code: int | None
    error_class: ErrorClass | None
    # The start of the response body.
    snippet: str
    phases: PhaseTimings
    display_url: str
    # None if the attempt revealed nothing about the endpoint's health.
    endpoint_feedback: EndpointFeedback | None = None
    # See `relay.domain.delivery.response_headers`.
    response_headers: str | None = None
    # True if the attempt does not count toward the retry policy. See `ClaimedDelivery.is_free` and `Retry.is_free`.
    is_free: bool = False


# This is a named tuple for speed.
class AttemptTelemetry(NamedTuple):
    """The timings and outcome of one delivery attempt, for logs, metrics and traces."""

    delivery_id: UUID
    receipt_id: UUID
    event_id: str
    event_type: str
    tenant: str
    consumer: str
    attempt: int
    generation: int
    outcome_class: OutcomeClass
    # The decision for the delivery, such as to retry it or to dead-letter it.
    verdict: Verdict
    status_code: int | None
    error_class: ErrorClass | None
    # The duration of the query that claimed the delivery. This field, `gate_seconds`, `send_seconds` and
    # `persist_seconds` use the dispatcher's clock.
    claim_seconds: float
    # The time from the claim until sending began, including the replication check and any wait for a concurrency slot.
    gate_seconds: float
    # The time from the start of sending until the attempt ended.
    send_seconds: float
    # The time from the end of the attempt until its outcome was recorded.
    persist_seconds: float
    # The time since the event was accepted, by the database's clock.
    total_seconds: float
    # Equal to `total_seconds` if this attempt was acknowledged, and None otherwise.
    delivery_seconds: float | None
    # The headers that carry the event's trace context.
    forwarded: tuple[tuple[str, str], ...]
    # The random bytes used for the request's span ID. Empty if no request was made.
    trace_entropy: bytes
    # The URL without credentials.
    display_url: str
    endpoint_id: UUID
    # The tenant's organization, if the tenant is a customer.
    organization: str | None = None
    # Whether a script canceled the delivery. Its outcome is then a success, although nothing was sent.
    is_canceled: bool = False


class AckTelemetry(NamedTuple):
    """Telemetry for an explicit acknowledgment, which arrived `seconds` after the event was accepted."""

    delivery_id: UUID
    receipt_id: UUID
    tenant: str
    consumer: str
    seconds: float
    endpoint_id: UUID


def for_full_disk(record: AttemptRecord) -> AttemptRecord:
    """Omit the response's body and headers to save space. A note replaces the body, unless it was empty."""
    return record._replace(snippet=record.snippet and OMITTED_SNIPPET, response_headers=None)


def snippet_text(body: bytes) -> str:
    """Convert UTF-8 to text that is safe to store. Invalid bytes become U+FFFD, and NUL is removed."""
    return body.decode("utf-8", "replace").replace("\x00", "")


def response_summary(body: bytes) -> str:
    """Return a response body as one line of at most `MAX_SUMMARY_LENGTH` characters, or "" if it is HTML or binary."""
    text = " ".join(readable_response(snippet_text(body)).split())
    if text.startswith("<") or not text.isprintable():
        return ""
    return text if len(text) <= MAX_SUMMARY_LENGTH else f"{text[: MAX_SUMMARY_LENGTH - 1]}…"
