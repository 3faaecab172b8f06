"""The delivery state machine.

Every status change is one of `TRANSITIONS`, from which the diagram in the documentation is generated. Every transition
after a claim checks that claim's lease token.
"""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import NamedTuple
from uuid import UUID

from relay.domain.events.envelope import JournalPosition


class DeliveryStatus(StrEnum):
    """A delivery's status. Users never see `void`, which means that the event was never acknowledged to its sender."""

    PENDING = "pending"
    IN_FLIGHT = "in_flight"
    DELIVERED = "delivered"
    DEAD = "dead"
    VOID = "void"


class DeliveryTransition(StrEnum):
    """An action that changes a delivery's status."""

    CLAIM = "claim"
    HAND_BACK = "hand_back"
    REAP = "reap"
    RECEIVE = "receive"
    """The endpoint returned 2xx, and its explicit acknowledgment is outstanding."""
    ACK = "ack"
    RETRY = "retry"
    BURY = "bury"
    REDRIVE = "redrive"
    VOID = "void"
    REVIVE = "revive"


TRANSITIONS: dict[tuple[DeliveryStatus, DeliveryTransition], DeliveryStatus] = {
    (DeliveryStatus.PENDING, DeliveryTransition.CLAIM): DeliveryStatus.IN_FLIGHT,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.HAND_BACK): DeliveryStatus.PENDING,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.REAP): DeliveryStatus.PENDING,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.RECEIVE): DeliveryStatus.IN_FLIGHT,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.ACK): DeliveryStatus.DELIVERED,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.RETRY): DeliveryStatus.PENDING,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.BURY): DeliveryStatus.DEAD,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    (DeliveryStatus.PENDING, DeliveryTransition.BURY): DeliveryStatus.DEAD,
    # A re-drive can skip the wait for the next retry, or resend a completed delivery.
    (DeliveryStatus.PENDING, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    (DeliveryStatus.DELIVERED, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    # An explicit acknowledgment counts at any time, even while a retry is pending or after dead-lettering.
    (DeliveryStatus.PENDING, DeliveryTransition.ACK): DeliveryStatus.DELIVERED,
    (DeliveryStatus.DEAD, DeliveryTransition.ACK): DeliveryStatus.DELIVERED,
    (DeliveryStatus.DEAD, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    (DeliveryStatus.PENDING, DeliveryTransition.VOID): DeliveryStatus.VOID,
    # The delivery is claimed but unsent, because nothing is sent before the quorum has confirmed it.
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.VOID): DeliveryStatus.VOID,
    (DeliveryStatus.VOID, DeliveryTransition.REVIVE): DeliveryStatus.PENDING,
}


class IllegalTransition(ValueError):
    """The transition is not allowed from this status."""


def next_status(status: DeliveryStatus, transition: DeliveryTransition) -> DeliveryStatus:
    """Return the status after a transition, or raise `IllegalTransition`."""
    try:
        return TRANSITIONS[status, transition]
    except KeyError:
        raise IllegalTransition(f"cannot {transition} a delivery that is {status}") from None


class DeadReason(StrEnum):
    """The reason why a delivery is in the dead-letter queue."""

    EXHAUSTED = "exhausted"
    PERMANENT_FAILURE = "permanent_failure"
    REFUSED = "refused"
    NO_ROUTE = "no_route"
    TOO_LARGE = "too_large"
    ENDPOINT_REMOVED = "endpoint_removed"


class ClaimedDelivery(NamedTuple):
    """A claimed delivery with the envelope fields needed to send it. This is a tuple for speed.

    `attempt` numbers this attempt over the delivery's whole life, from 1. Each re-drive starts a new `generation`.
    `generation_attempt` counts only the attempts since the last re-drive, which is what retry policies limit.
    `generation_age` is the seconds from the first of those attempts to `claimed_at`, by the database's clock.
    `sign_with_previous` is true while a replaced signing secret is still valid.
    """

    id: UUID
    lease_token: UUID
    receipt_id: UUID
    endpoint_id: UUID
    endpoint_revision: int
    sign_with_previous: bool
    attempt: int
    generation: int
    generation_attempt: int
    generation_age: float
    claimed_at: datetime
    event_id: str
    type: str
    received_at: datetime
    position: JournalPosition
    content_type: str
    payload: bytes
    payload_sha256: bytes
    forwarded: tuple[tuple[str, str], ...]
    hops: int
