"""Build an event's envelope: its ids, digest, timestamps and idempotency fingerprint."""

import hashlib
from datetime import datetime

from msgspec import Struct

from relay.domain import ids
from relay.domain.delivery.vendor_retries import VENDOR_MARK
from relay.domain.events.envelope import Envelope
from relay.domain.events.idempotency import ANY_CONTENT, content_fingerprint
from relay.domain.runtime import Runtime
from relay.domain.schemas.name import SchemaName
from relay.gateway.ingest.append.submission import Submission, Validated
from relay.gateway.ingest.parsing.headers import Forwarded
from relay.web.auth.caller import Caller


class RequestInfo(Struct, frozen=True):
    """The data shared by all events in one request.

    `received_at` is the gateway's wall clock time. `arrived` and `validated` are the monotonic times at which the
    request arrived and passed validation.
    """

    caller: Caller
    received_at: datetime
    arrived: float
    validated: float
    hops: int  # How many Relay instances the events have passed through.


class PostedEvent(Struct, frozen=True):
    """One event as the client sent it. `key` is its idempotency key. If `event_id` is None, Relay generates the id."""

    type: str
    event_id: str | None
    key: str | None
    content_type: str
    payload: bytes
    forwarded: Forwarded  # Headers to store with the event, such as its trace context.
    requested_schema: SchemaName | None = None
    subject_digest: bytes | None = None
    deliver_at: datetime | None = None
    channels: tuple[str, ...] = ()
    has_unique_id: bool = False  # Whether the event is a conflict if its tenant already has its `event_id`.
    payload_retention_seconds: int | None = None
    compares_content: bool = True  # If not, a repeated `key` is a duplicate even if the content differs.


def build_submission(
    request: RequestInfo, posted: PostedEvent, validated: Validated, entropy: bytes, runtime: Runtime
) -> Submission:
    """Assign the event's ids and build its envelope. `entropy` is `ids.ENTROPY_BYTES` random bytes."""
    received_at = request.received_at
    received_ms = int(received_at.timestamp()) * 1000 + received_at.microsecond // 1000
    receipt_id = ids.uuid7(received_ms, entropy)
    sha256 = hashlib.sha256(posted.payload).digest()
    assigned = runtime.monotonic()
    caller = request.caller
    envelope = Envelope(  # The arguments are positional because that is twice as fast.
        receipt_id,
        # A generated event id is the receipt id with another prefix, so looking it up needs no extra index.
        posted.event_id or ids.write(ids.EVENT, receipt_id),
        posted.type,
        validated.schema,
        caller.tenant,
        caller.source,
        received_at,
        posted.content_type,
        posted.payload,
        sha256,
        posted.forwarded if caller.presented.vendor is None else (*posted.forwarded, VENDOR_MARK),
        request.hops,
        _microseconds(request.validated - request.arrived),
        _microseconds(assigned - request.arrived),
        posted.subject_digest,
        posted.channels,
        posted.has_unique_id,
        posted.payload_retention_seconds,
        posted.deliver_at,
        posted.requested_schema is not None,
    )
    fingerprint = None
    if posted.key is not None:
        fingerprint = (
            content_fingerprint(posted.type, sha256, posted.channels) if posted.compares_content else ANY_CONTENT
        )
    return Submission(
        envelope,
        caller,
        posted.key,
        fingerprint,
        assigned,
        requested_schema=posted.requested_schema,
        catalog_version=validated.catalog_version,
    )


def _microseconds(seconds: float) -> int:
    # Clamp to the range of the 32-bit column.
    return min(int(seconds * 1e6), 2**31 - 1)
