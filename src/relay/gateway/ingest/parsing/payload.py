"""Check that a payload is JSON and read its event type.

Only the type is decoded, so large numbers, duplicate keys, escaped NULs and lone surrogates pass through unchanged. The
payload must be RFC 8259 JSON in UTF-8 without a byte order mark.
"""

import msgspec

from relay.domain.events.unicode import allow_lone_surrogates
from relay.gateway.ingest.parsing.headers import EVENT_TYPE, Headers
from relay.web.errors import ErrorCode, reject
from relay.web.json_bodies import decode_json, decode_string
from relay.web.source_types import check_type


class _StringType(msgspec.Struct):
    type: str | msgspec.UnsetType = msgspec.UNSET


class _AnyType(msgspec.Struct):
    type: msgspec.Raw = msgspec.Raw(b"")


_decode_string_type = allow_lone_surrogates(msgspec.json.Decoder(_StringType).decode)
_decode_any_type = allow_lone_surrogates(msgspec.json.Decoder(_AnyType).decode)


def read_event_type(headers: Headers, payload: bytes) -> str:
    """Return the event type from the `Relay-Event-Type` header or, without it, from the payload's `type` field."""
    header = headers.get(EVENT_TYPE)
    text = _read_payload_type(payload) if header is None else header.decode("latin-1")
    if not text:
        raise reject(
            ErrorCode.TYPE_MISSING,
            (
                "The event has no type. Add a top-level string `type` to the JSON body, or set the "
                "Relay-Event-Type header."
            ),
        )
    return check_type(text)


def _read_payload_type(payload: bytes) -> str:
    """Return the top-level string `type`, or "" if there is none. The last duplicate wins."""
    try:
        event_type = decode_json(_decode_string_type, payload).type
    except msgspec.ValidationError:
        try:
            # Decoding may have stopped at a `type` that is not a string, which a later duplicate can override.
            return decode_string(decode_json(_decode_any_type, payload).type) or ""
        except msgspec.ValidationError:
            raise reject(ErrorCode.MALFORMED, "The body must be a JSON object.") from None
    return "" if event_type is msgspec.UNSET else event_type
