"""Events, results and pulled messages, and the encoding of payloads."""

from __future__ import annotations

import json
from dataclasses import KW_ONLY, dataclass, field
from datetime import datetime
from typing import Any, NoReturn
from uuid import uuid4


class InvalidPayload(ValueError):
    """A payload for a batch is not JSON."""


def new_key() -> str:
    return str(uuid4())


@dataclass(frozen=True, slots=True)
class Event:
    """One event of a batch. It keeps its idempotency key, so you can safely send the same object again."""

    type: str
    payload: object
    _: KW_ONLY
    tenant: str | None = None
    idempotency_key: str = field(default_factory=new_key)
    ordering_key: str | None = None
    subject: str | None = None


@dataclass(frozen=True, slots=True)
class Accepted:
    """An event that Relay has stored durably."""

    receipt_id: str
    event_id: str
    journal_pos: str
    received_at: datetime
    deliveries: list[dict[str, Any]]


@dataclass(frozen=True, slots=True)
class Message:
    """A delivery that was leased from a pull endpoint. `attempt` starts at 1."""

    delivery_id: str
    receipt_id: str
    event_id: str
    type: str
    attempt: int
    lease: str
    payload: bytes
    content_type: str
    ordering_key: str | None = None

    def json(self) -> Any:
        """Parse the payload as JSON."""
        return json.loads(self.payload)


def encode(payload: object) -> bytes:
    """Return bytes unchanged, and anything else as JSON. Raise `TypeError` or `ValueError` if it has no JSON form."""
    if isinstance(payload, bytes | bytearray | memoryview):
        return bytes(payload)
    text = json.dumps(payload, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    return text.encode(errors="backslashreplace")  # This turns a lone surrogate into its JSON escape.


def encode_json(payload: object) -> bytes:
    """Encode a payload that will be embedded in a batch, where invalid JSON would corrupt the other events."""
    encoded = encode(payload)
    try:
        json.loads(encoded.decode(), parse_int=str, parse_float=str, parse_constant=_reject_constant)
    except (ValueError, RecursionError) as error:
        raise InvalidPayload(f"The payload must be valid JSON in UTF-8: {error}") from None
    return encoded


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not a JSON value")
