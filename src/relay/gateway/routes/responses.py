"""Build the 202 response to an accepted event.

The append assigns the journal position, so the body is built as two pieces around it. The pieces are stored with the
idempotency key, so a replay returns exactly the same bytes.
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


def head(envelope: Envelope) -> bytes:
    """Return the part of the 202 response body that comes before the journal position."""
    return (
        f'{{"receipt_id":"{ids.write(ids.RECEIPT, envelope.receipt_id)}",'
        f'"event_id":{_json_string(envelope.event_id)},"journal_pos":"'
    ).encode()


def tail(received_at: datetime, durability: Durability, deliveries: Iterable[tuple[UUID, str]]) -> bytes:
    """Return the rest of the 202 response body. `deliveries` has (delivery id, result of `target`) pairs."""
    items = ",".join([f'{{"id":"{delivery}",{fragment}' for delivery, fragment in deliveries])
    return (
        f'","received_at":"{timestamps.write(received_at)}",'
        f'"durability":{{"confirmed":{durability.confirmed},"of":{durability.of}}},"deliveries":[{items}]}}'
    ).encode()


def target(rule: Rule) -> str:
    """Return the `endpoint_id` and `consumer` fields that end a delivery object in the 202 response."""
    return f'"endpoint_id":"{ids.write(ids.ENDPOINT, rule.endpoint_id)}","consumer":{_json_string(rule.consumer)}}}'


def _json_string(value: str) -> str:
    return msgspec.json.encode(value).decode()
