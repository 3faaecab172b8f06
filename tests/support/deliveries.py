"""Factories for claimed deliveries and destinations. Tests override only the fields that they care about."""

import hashlib
import os
import time
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.endpoints.config import DeliveryOptions
from relay.domain.endpoints.destination import Destination
from relay.domain.events.envelope import JournalPosition

PAYLOAD = b'{"type":"order.paid","amount":4999}'


def new_id() -> UUID:
    """Return a UUIDv7 for the current time."""
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))


def claimed(**changes: Any) -> ClaimedDelivery:
    """Return a delivery that was just claimed for its first attempt."""
    receipt = changes.get("receipt_id", new_id())
    fields: dict[str, Any] = {
        "id": ids.delivery_id(receipt, os.urandom(ids.SIBLING_BYTES)),
        "lease_token": new_id(),
        "receipt_id": receipt,
        "endpoint_id": new_id(),
        "endpoint_revision": 1,
        "sign_with_previous": False,
        "attempt": 1,
        "generation": 0,
        "generation_attempt": 1,
        "claimed_at": datetime.now(UTC),
        "event_id": "evt_1",
        "type": "order.paid",
        "received_at": datetime.now(UTC),
        "position": JournalPosition(6, 1),
        "content_type": "application/json",
        "payload": PAYLOAD,
        "payload_sha256": hashlib.sha256(PAYLOAD).digest(),
        "forwarded": (),
        "hops": 0,
    }
    return ClaimedDelivery(**{**fields, **changes})


def destination(**changes: Any) -> Destination:
    """Return a loopback destination with Relay's signature profile."""
    fields: dict[str, Any] = {
        "endpoint_id": new_id(),
        "tenant": "acct_default",
        "revision": 1,
        "name": "ledger-writer",
        "url": "http://127.0.0.1:9099/ok",
        "transport": "http",
        "options": DeliveryOptions(),
        "secret": Secret("whsec_" + "A" * 43 + "="),
        "previous_secret": None,
        "headers": (),
        "retry": DEFAULT,
    }
    return changed(Destination(**fields), **changes)


def changed(target: Destination, **changes: Any) -> Destination:
    """Return a destination with other values of its fields or its delivery options."""
    options = {name: changes.pop(name) for name in list(changes) if hasattr(target.options, name)}
    return replace(target, options=replace(target.options, **options), **changes)
