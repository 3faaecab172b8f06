"""Turn a payload into an event's bytes, in the same way for `send`, batches and the outbox."""

import json
import re
from datetime import UTC, datetime
from typing import NoReturn

from relay_client._double_encoding import warn_if_encoded_twice
from relay_client._json import Encoder, dumps

_BYTES = bytes | bytearray | memoryview
_JSON_TYPE = re.compile(r"[^;]*[/+](x-)?json\s*(;|$)", re.IGNORECASE)
# JSON is valid under general types such as text/plain, and may be under a vendor's type. It is never one of these.
_OTHER_FORMAT = re.compile(
    r"(multipart|image|audio|video)/"
    r"|[^;]*\b(xml|html|csv|tab-separated-values|urlencoded|protobuf|msgpack|cbor|avro|pdf|g?zip)\s*(;|$)",
    re.IGNORECASE,
)
_CHARSET = re.compile(r';\s*charset="?([^\s";]+)', re.IGNORECASE)


class InvalidPayload(ValueError):
    """A payload for a batch or an envelope is not JSON."""


def encode_payload(
    event_type: str,
    payload: object,
    *,
    encoder: Encoder | None = None,
    envelope: bool = False,
    timestamp: datetime | str | None = None,
    has_own_key: bool = False,
    content_type: str | None = None,
) -> bytes:
    """Return an event's bytes, or raise `TypeError` or `ValueError`.

    `has_own_key` says whether the user chose the idempotency key. Without `content_type`, the result is always valid
    JSON, so that it cannot corrupt the other events of a batch.
    """
    occurred_at = envelope_time(envelope=envelope, timestamp=timestamp, has_own_key=has_own_key)
    if content_type is not None and not _JSON_TYPE.match(content_type):
        if envelope:
            raise ValueError(f"An envelope is JSON, not {content_type}. Omit `envelope` or `content_type`.")
        if isinstance(payload, str):
            return _encode_text(payload, content_type)
        if _OTHER_FORMAT.match(content_type) and not isinstance(payload, _BYTES):
            raise TypeError(f"The client cannot serialize a payload as {content_type}. Pass text or bytes.")
    body = encode(payload, encoder)
    if isinstance(payload, _BYTES) and (envelope or content_type is None):
        _check_json(body)
    warn_if_encoded_twice(event_type, body)
    if occurred_at is None:
        return body
    time = occurred_at.isoformat().replace("+00:00", "Z")
    return b'{"type":%b,"timestamp":%b,"data":%b}' % (dumps(event_type), dumps(time), body)


def envelope_time(*, envelope: bool, timestamp: datetime | str | None, has_own_key: bool) -> datetime | None:
    """Return the envelope's time in UTC, or None if there is no envelope."""
    if not envelope:
        if timestamp is not None:
            raise ValueError("`timestamp` is sent only in an envelope. Add `envelope=True`.")
        return None
    if timestamp is None:
        if has_own_key:
            raise ValueError(
                "With `envelope` and your own `idempotency_key`, a repeated call must send the same bytes. "
                "Pass the time of the event as `timestamp`."
            )
        return datetime.now(UTC)
    return to_utc("timestamp", timestamp)


def to_utc(name: str, value: datetime | str) -> datetime:
    """Return the time in the argument `name`, which must have a time zone."""
    time: object = datetime.fromisoformat(value) if isinstance(value, str) else value
    if not isinstance(time, datetime):
        raise TypeError(f"`{name}` must be a datetime or an ISO 8601 string.")
    if time.utcoffset() is None:
        raise ValueError(f"`{name}` needs a time zone, as in `datetime.now(UTC)`.")
    return time.astimezone(UTC)


def encode(value: object, encoder: Encoder | None = None) -> bytes:
    """Return bytes unchanged, and anything else as JSON."""
    return bytes(value) if isinstance(value, _BYTES) else dumps(value, encoder)


def _encode_text(text: str, content_type: str) -> bytes:
    charset = _CHARSET.search(content_type)
    try:
        return text.encode(charset[1] if charset else "utf-8")
    except LookupError:
        raise ValueError(f"The charset of {content_type} is unknown. Pass the payload as bytes.") from None


def _check_json(body: bytes) -> None:
    try:
        json.loads(body.decode(), parse_int=str, parse_float=str, parse_constant=_reject_constant)
    except (ValueError, RecursionError) as error:
        raise InvalidPayload(f"The payload must be valid JSON in UTF-8: {error}") from None


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not a JSON value")
