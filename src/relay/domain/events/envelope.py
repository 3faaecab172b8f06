"""The envelope, which is the immutable record of an event, and its position in the journal.

The payload is hashed, stored, signed and sent as the exact bytes that were received.
"""

import re
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from msgspec import Struct

PARTITIONS = 16
"""Number of journal partitions. All of a tenant's events go to the same partition."""

MAX_SEQUENCE_NUMBER = (1 << 63) - 1

_POSITION = re.compile(r"p([0-9]{2}):([1-9][0-9]{0,18})")


class JournalPosition(Struct, frozen=True):
    """An event's position in the journal: a partition (0–15) and a gapless sequence number that starts at 1.

    The position is assigned at commit.
    """

    partition: int
    number: int

    def __str__(self) -> str:
        return f"p{self.partition:02d}:{self.number}"

    @classmethod
    def parse(cls, text: str) -> JournalPosition:
        """Parse a position such as `p07:18442913`, or raise `ValueError`."""
        match = _POSITION.fullmatch(text)
        if match is None or int(match[1]) >= PARTITIONS or int(match[2]) > MAX_SEQUENCE_NUMBER:
            raise ValueError("a journal position must look like p07:18442913")
        return cls(int(match[1]), int(match[2]))


# This is a named tuple for speed.
class Envelope(NamedTuple):
    """An incoming event and its metadata, before it is written to the journal."""

    receipt_id: UUID
    event_id: str
    type: str
    schema: str | None
    tenant: str
    source: str
    # When the request arrived, in UTC by the gateway's clock.
    received_at: datetime
    content_type: str
    payload: bytes
    payload_sha256: bytes
    # The headers for each attempt (trace context, ordering key, `ce-*`, a vendor's headers), with lowercase names.
    forwarded: tuple[tuple[str, str], ...] = ()
    # The number of Relay installations that the event has already passed through.
    hops: int = 0
    # Microseconds from arrival until validation finished.
    checked_us: int = 0
    # Microseconds from arrival until a receipt ID was assigned.
    assigned_us: int = 0
    # The SHA-256 of the event's subject, if it has one.
    subject_digest: bytes | None = None
    # The channels that endpoints can subscribe to. A channel contains no comma.
    channels: tuple[str, ...] = ()
    # Whether the event is rejected if its tenant already has an event with this `event_id`.
    has_unique_id: bool = False
    # The retention that a Svix message asked for.
    payload_retention_seconds: int | None = None
    # The time before which no delivery is sent, unless it had passed on arrival.
    deliver_at: datetime | None = None
    # Whether the sender named `schema`, instead of getting the newest version.
    is_schema_pinned: bool = False
