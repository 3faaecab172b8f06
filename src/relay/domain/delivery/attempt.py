"""Records of delivery attempts, for the store and for telemetry.

Each record carries the lease token and time of the claim that it belongs to. Writing a record twice is therefore safe,
and a late record cannot change a delivery that another dispatcher has since claimed.
"""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass, Verdict
from relay.domain.delivery.request import ErrorClass, PhaseTimings

MAX_SUMMARY_LENGTH = 200


class AttemptRecord(NamedTuple):
    """The stored record of a finished delivery attempt.

    `move` is the delivery's status transition: ACK, RECEIVE, RETRY (with `delay_seconds`) or DEAD_LETTER (with
    `dead_reason`). `reason` briefly explains a failure to the user. `snippet` is the start of the response body.
    `endpoint_feedback` is None if the attempt revealed nothing about the endpoint's health.
    """

    delivery_id: UUID
    lease_token: UUID
    receipt_id: UUID
    endpoint_id: UUID
    claimed_at: datetime
    attempt: int
    generation: int
    outcome_class: OutcomeClass
    move: DeliveryTransition
    delay_seconds: float
    dead_reason: DeadReason | None
    reason: str | None
    status_code: int | None
    error_class: ErrorClass | None
    snippet: str
    phases: PhaseTimings
    display_url: str
    endpoint_feedback: EndpointFeedback | None = None


class AttemptTelemetry(NamedTuple):
    """Telemetry for one recorded attempt. This is a named tuple for speed.

    These durations use the dispatcher's clock:

    - `claim_seconds`: the claim query that returned the delivery.
    - `gate_seconds`: from the claim until sending began, including the quorum check and any wait for a send slot.
    - `send_seconds`: from then until the attempt ended.
    - `persist_seconds`: from then until the outcome was recorded.

    `total_seconds` is the time since the event was accepted, by the database's clock. `delivery_seconds` is the same
    value if this attempt was acknowledged, and None otherwise.

    `forwarded` holds the event's trace context. `trace_entropy` holds the random bytes used for the request's span ID,
    and is empty if no request was made. `display_url` has no credentials.
    """

    delivery_id: UUID
    receipt_id: UUID
    event_id: str
    event_type: str
    tenant: str
    consumer: str
    attempt: int
    generation: int
    outcome_class: OutcomeClass
    verdict: Verdict
    status_code: int | None
    error_class: ErrorClass | None
    claim_seconds: float
    gate_seconds: float
    send_seconds: float
    persist_seconds: float
    total_seconds: float
    delivery_seconds: float | None
    forwarded: tuple[tuple[str, str], ...]
    trace_entropy: bytes
    display_url: str


class AckTelemetry(NamedTuple):
    """Telemetry for an explicit acknowledgment, which arrived `seconds` after the event was accepted."""

    delivery_id: UUID
    receipt_id: UUID
    tenant: str
    consumer: str
    seconds: float


def snippet_text(body: bytes) -> str:
    """Convert the start of a response body to text that is safe to store.

    The declared charset is ignored. The bytes are decoded as UTF-8, invalid ones become U+FFFD, and NUL is removed.
    """
    return body.decode("utf-8", "replace").replace("\x00", "")


def response_summary(body: bytes) -> str:
    """Return a response body as one line of at most `MAX_SUMMARY_LENGTH` characters, or "" if it is HTML or binary."""
    text = " ".join(snippet_text(body).split())
    if text.startswith("<") or not text.isprintable():
        return ""
    return text if len(text) <= MAX_SUMMARY_LENGTH else f"{text[: MAX_SUMMARY_LENGTH - 1]}…"
