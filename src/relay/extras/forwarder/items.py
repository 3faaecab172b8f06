"""Turn a message into an item of `POST /v1/events/batch`.

A body is never encoded again, so its numbers stay exact. It must be exactly one JSON value, so that it cannot add
fields or items to the batch.
"""

from dataclasses import dataclass
from hashlib import sha256
from typing import NamedTuple
from uuid import uuid4

import msgspec

from relay.domain.events import channels, deliver_at
from relay.domain.events.idempotency import InvalidIdempotencyKey, check_key
from relay.domain.events.lazy_json import child, open_container
from relay.domain.events.ordering_key import nearest_ordering_key
from relay.domain.events.type_from import TypeFrom
from relay.domain.events.unicode import allow_lone_surrogates
from relay.extras.forwarder.broker import Message
from relay.web.errors import ErrorCode, ProblemError
from relay.web.json_bodies import decode_json, decode_string
from relay.web.source_types import read_source_type

MAX_SHOWN_CHARACTERS = 100

_NULL = msgspec.Raw(b"null")


class Rejected(NamedTuple):
    """The reason why a message cannot become an event."""

    code: str
    detail: str


class Item(NamedTuple):
    """One element of a batch, its ordering key, and the tenant that it names."""

    json: bytes
    key: str | None
    tenant: str | None = None


class _Fields(msgspec.Struct):
    payload: msgspec.Raw
    event_id: msgspec.Raw = _NULL
    ordering_key: msgspec.Raw = _NULL
    tenant: msgspec.Raw = _NULL
    deliver_at: msgspec.Raw = _NULL
    channels: msgspec.Raw = _NULL


_decode_fields = allow_lone_surrogates(msgspec.json.Decoder(_Fields).decode)
_open = allow_lone_surrogates(open_container)
_decode_value = allow_lone_surrogates(msgspec.json.Decoder(msgspec.Raw).decode)


@dataclass(frozen=True, slots=True)
class MessageFormat:
    """How to read a queue's messages.

    With `type`, a message's body is the payload, and `type` is its event type or says where to find that. Without it,
    the body is a whole item: an object with `type`, `payload` and other fields.
    """

    type: str | TypeFrom | None = None
    id_prefix: str = ""

    def to_item(self, message: Message) -> Item | Rejected:
        """Convert a message. Its ID, key and headers supply the fields that its body does not set."""
        if not message.body:
            return Rejected(ErrorCode.MALFORMED, "The message is empty or a tombstone.")
        key = nearest_ordering_key(message.key or b"")
        defaults: dict[str, object] = {"event_id": self._event_id(message), "ordering_key": key}
        if time_headers := [value for name, value in message.headers if name.lower() == deliver_at.HEADER]:
            defaults["deliver_at"] = b", ".join(time_headers).decode("latin-1")  # The gateway validates it.
        if channel_headers := [value for name, value in message.headers if name.lower() == channels.HEADER]:
            defaults["channels"] = channels.split_channels(b",".join(channel_headers))
        try:
            if self.type is None:
                return _with_defaults(message.body, defaults, key)
            decode_json(_decode_value, message.body)  # Only checks that the body is exactly one JSON value.
            headers = [(name.lower().encode(), value) for name, value in message.headers]
            event_type = self.type if isinstance(self.type, str) else read_source_type(self.type, headers, message.body)
        except ProblemError as error:
            if error.problem.code is ErrorCode.TYPE_MISSING:
                return Rejected(ErrorCode.TYPE_MISSING, "The message lacks the header or field that --type-from names.")
            return Rejected(error.problem.code, error.problem.detail)
        fields = {"type": event_type, **defaults, "payload": msgspec.Raw(message.body)}
        return Item(msgspec.json.encode(fields), key)

    def describe(self, message: Message) -> str:
        """Name a message and its item's ID, type and tenant, without quoting the payload."""
        if self.type is None:
            fields = _quote_fields(message.body or b"", "event_id", "type", "tenant")
        else:
            item = self.to_item(message)
            fields = _quote_fields(item.json, "type") if isinstance(item, Item) else []
        name = f"message {message.id}" if message.id else "a message"
        fields.append(f"{len(message.body or b''):,} bytes")
        return f"{name} ({', '.join(fields)})"

    def _event_id(self, message: Message) -> str:
        """Return the prefix and the message's ID. Hash an ID that would not make a valid idempotency key."""
        # A random ID cannot reveal a redelivery, but it makes this forwarder's own retries safe.
        message_id = message.id or str(uuid4())
        try:
            return check_key(self.id_prefix + message_id)
        except InvalidIdempotencyKey:
            return self.id_prefix + sha256(message_id.encode()).hexdigest()


def _quote_fields(item: bytes, *names: str) -> list[str]:
    """Return text such as `type 'order.paid'` for each of these fields that is a string in the item."""
    try:
        fields = decode_json(_open, item)
    except ProblemError, msgspec.ValidationError:
        return []
    quoted = []
    for name in names:
        value = decode_string(child(fields, name))
        if value is not None:
            ellipsis = "..." if len(value) > MAX_SHOWN_CHARACTERS else ""
            quoted.append(f"{name} {value[:MAX_SHOWN_CHARACTERS]!r}{ellipsis}")
    return quoted


def _with_defaults(body: bytes, defaults: dict[str, object], key: str | None) -> Item | Rejected:
    """Append the default of each field that the body omits or sets to null.

    A null field then appears twice. That is safe, because Relay reads the last of two fields with the same name.
    """
    try:
        fields = decode_json(_decode_fields, body)
    except msgspec.ValidationError:
        return Rejected(
            ErrorCode.MALFORMED,
            'The message is not an object with "type" and "payload". For plain payloads, use --type or --type-from.',
        )
    if missing := {name: value for name, value in defaults.items() if getattr(fields, name) == _NULL}:
        # Join the two JSON objects as text, which leaves the body's own bytes unchanged.
        body = body.rstrip().removesuffix(b"}") + b"," + msgspec.json.encode(missing).removeprefix(b"{")
    return Item(body, decode_string(fields.ordering_key) or key, decode_string(fields.tenant))
