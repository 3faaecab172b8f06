"""Build the 202 response to an accepted event.

The body contains the event's journal position, which is unknown until the event is stored. It is therefore built as a
prefix and a suffix. Both are stored with the idempotency key, so that a duplicate request gets exactly the same bytes.
"""

from collections.abc import Sequence
from datetime import datetime
from uuid import UUID

import msgspec

from relay.domain import ids
from relay.domain.events.envelope import Envelope
from relay.domain.events.routing import Rule
from relay.store.replication.barrier import Durability
from relay.web import timestamps

# Every body starts with the receipt ID, so its 32 hexadecimal digits are at a fixed position.
_RECEIPT_START = len(f'{{"receipt_id":"{ids.RECEIPT}')
_RECEIPT_DIGITS = slice(_RECEIPT_START, _RECEIPT_START + 32)

_json = msgspec.json.Encoder().encode


def head(envelope: Envelope) -> bytes:
    """Return the part of the 202 response body that comes before the journal position."""
    receipt = _json(ids.write(ids.RECEIPT, envelope.receipt_id))
    return b'{"receipt_id":%b,"event_id":%b,"journal_pos":"' % (receipt, _json(envelope.event_id))


def receipt_of(body: bytes) -> UUID:
    """Return the receipt ID in a 202 response body."""
    return UUID(int=int(body[_RECEIPT_DIGITS], 16))


def tail(received_at: datetime, durability: Durability, deliveries: Sequence[UUID], targets: Sequence[bytes]) -> bytes:
    """Return the part of the 202 response body that comes after the journal position.

    `targets` has, for each delivery, the JSON fragment that `target` returned for its endpoint.
    """
    return b'","received_at":"%b","durability":{"confirmed":%d,"of":%d},"deliveries":[%b]}' % (
        timestamps.write(received_at).encode(),
        durability.confirmed,
        durability.of,
        b",".join(map(_delivery, deliveries, targets, strict=True)),
    )


def target(rule: Rule) -> bytes:
    """Return the JSON fragment that ends a delivery in the 202 response: its `endpoint_id` and `consumer` fields."""
    return b'"endpoint_id":%b,"consumer":%b}' % (_json(ids.write(ids.ENDPOINT, rule.endpoint_id)), _json(rule.consumer))


def _delivery(delivery: UUID, fragment: bytes) -> bytes:
    return b'{"id":%b,%b' % (_json(delivery), fragment)
