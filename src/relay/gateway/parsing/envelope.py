"""Build an event's envelope: its ids, digest, timestamps and idempotency fingerprint."""

from __future__ import annotations

import hashlib
from datetime import datetime
from typing import NamedTuple

from relay.domain import ids
from relay.domain.events.envelope import Envelope
from relay.domain.events.idempotency import fingerprint
from relay.domain.events.schema import SchemaName
from relay.domain.runtime import Ambient
from relay.gateway.append.submission import Checked, Submission
from relay.web.auth.caller import Caller

CHANCE_BYTES = ids.ENTROPY_BYTES
"""Random bytes needed per event."""

Forwarded = tuple[tuple[str, str], ...]


class Origin(NamedTuple):
    """The data shared by all events in one request.

    `received_at` is the gateway's wall clock time. `arrived` and `validated` are monotonic times.
    """

    sender: Caller
    received_at: datetime
    arrived: float
    checked: float
    hops: int


class Posted(NamedTuple):
    """One event as the client sent it. `key` is its idempotency key.

    Without an `event_id`, it gets its receipt id with a different prefix, so it can be found without another index.
    """

    type: str
    event_id: str | None
    key: str | None
    content_type: str
    payload: bytes
    forwarded: Forwarded
    wanted: SchemaName | None = None


def wrap(origin: Origin, posted: Posted, checked: Checked, chance: bytes, ambient: Ambient) -> Submission:
    """Build the envelope and return it as a submission. `entropy` is `EVENT_ENTROPY_BYTES` random bytes."""
    received_at = origin.received_at
    made_ms = int(received_at.timestamp()) * 1000 + received_at.microsecond // 1000
    receipt_id = ids.uuid7(made_ms, chance)
    sha256 = hashlib.sha256(posted.payload).digest()
    assigned = ambient.monotonic()
    sender = origin.sender
    envelope = Envelope(
        receipt_id=receipt_id,
        event_id=posted.event_id or ids.write(ids.EVENT, receipt_id),
        type=posted.type,
        schema=checked.schema,
        tenant=sender.tenant,
        source=sender.source,
        received_at=received_at,
        content_type=posted.content_type,
        payload=posted.payload,
        payload_sha256=sha256,
        forwarded=posted.forwarded,
        hops=origin.hops,
        checked_us=_microseconds(origin.checked - origin.arrived),
        assigned_us=_microseconds(assigned - origin.arrived),
    )
    key = posted.key
    return Submission(
        envelope,
        sender,
        key,
        None if key is None else fingerprint(posted.type, sha256),
        assigned,
        wanted=posted.wanted,
        checked_by=checked.by,
    )


def _microseconds(seconds: float) -> int:
    # Clamp to the range of the 32-bit column.
    return min(int(seconds * 1e6), 2**31 - 1)
