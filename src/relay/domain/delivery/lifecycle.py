"""The delivery state machine.

Every status change is listed in scripts/docs/state_tables.py, from which the diagram in the documentation is generated.
Every transition after a claim checks that claim's lease token.
"""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import NamedTuple
from uuid import UUID

from relay.domain.events.envelope import JournalPosition


class DeliveryStatus(StrEnum):
    """A delivery's status.

    A delivery is `void` if too few database servers confirmed its event. A void delivery is never shown or sent.
    """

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
    """The endpoint returned 2xx but has not yet called the API to acknowledge the event."""
    ACK = "ack"
    RETRY = "retry"
    DEAD_LETTER = "bury"
    REDRIVE = "redrive"
    VOID = "void"
    REVIVE = "revive"


class DeadReason(StrEnum):
    """The reason why a delivery is in the dead-letter queue."""

    EXHAUSTED = "exhausted"
    PERMANENT_FAILURE = "permanent_failure"
    REFUSED = "refused"
    NO_ROUTE = "no_route"
    TOO_LARGE = "too_large"
    ENDPOINT_REMOVED = "endpoint_removed"


class ClaimedDelivery(NamedTuple):
    """A claimed delivery with the envelope fields needed to send it. This is a named tuple for speed.

    `attempt` is the attempt number, starting at 1, and is never reset. `generation` increases with each re-drive.
    `generation_attempt` counts only the attempts since the last re-drive, and is the count that retry policies limit.
    `generation_age` is the time in seconds from the first of those attempts to `claimed_at`, by the database's clock.
    `sign_with_previous` is true while the endpoint's previous signing secret is still valid.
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
