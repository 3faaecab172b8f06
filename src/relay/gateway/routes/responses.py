"""Build the 202 response to an accepted event.

The body contains the event's journal position, which is unknown until the event is stored. It is therefore built as a
prefix and a suffix. Both are stored with the idempotency key, so that a duplicate request gets exactly the same bytes.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime
from uuid import UUID

import msgspec

from relay.domain import ids
from relay.domain.events.envelope import Envelope
from relay.domain.events.routing import Rule
from relay.store.replication.barrier import Durability
from relay.web import timestamps

_RECEIPT_START = len(f'{{"receipt_id":"{ids.RECEIPT}')
_RECEIPT_DIGITS = slice(_RECEIPT_START, _RECEIPT_START + 32)


def head(envelope: Envelope) -> bytes:
    """Return the part of the 202 response body that comes before the journal position."""
    return (
        f'{{"receipt_id":"{ids.write(ids.RECEIPT, envelope.receipt_id)}",'
        f'"event_id":{_json_string(envelope.event_id)},"journal_pos":"'
    ).encode()


def receipt_of(body: bytes) -> UUID:
    """Return the receipt ID in a 202 response body."""
    return UUID(body[_RECEIPT_DIGITS].decode())


def tail(received_at: datetime, durability: Durability, deliveries: Iterable[tuple[UUID, str]]) -> bytes:
    """Return the part of the 202 response body that comes after the journal position.

    `deliveries` pairs each delivery id with the JSON fragment that `target` returned for its endpoint.
    """
    items = ",".join([f'{{"id":"{delivery}",{fragment}' for delivery, fragment in deliveries])
    return (
        f'","received_at":"{timestamps.write(received_at)}",'
        f'"durability":{{"confirmed":{durability.confirmed},"of":{durability.of}}},"deliveries":[{items}]}}'
    ).encode()


def target(rule: Rule) -> str:
    """Return the JSON fragment that ends a delivery in the 202 response: its `endpoint_id` and `consumer` fields."""
    return f'"endpoint_id":"{ids.write(ids.ENDPOINT, rule.endpoint_id)}","consumer":{_json_string(rule.consumer)}}}'


def _json_string(value: str) -> str:
    return msgspec.json.encode(value).decode()
