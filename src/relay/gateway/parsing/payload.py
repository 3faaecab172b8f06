"""Check that a payload is JSON and read its event type.

Only the type is decoded, so large numbers, duplicate keys, escaped NULs and lone surrogates pass through unchanged. The
payload must be RFC 8259 JSON in UTF-8 without a byte order mark.
"""

from __future__ import annotations

from functools import partial

import msgspec

from relay.domain.events.lazy_json import child, open_container
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.events.type_from import TypeFrom, TypeHeader
from relay.domain.events.unicode import allow_lone_surrogates
from relay.gateway.parsing.headers import EVENT_TYPE, Headers, RawHeaders
from relay.web.json_bodies import decode_json, decode_string
from relay.web.problems import ErrorCode, reject


class _Typed(msgspec.Struct):
    type: str | msgspec.UnsetType = msgspec.UNSET


class _Untyped(msgspec.Struct):
    type: msgspec.Raw = msgspec.Raw(b"")


_decode = allow_lone_surrogates(msgspec.json.Decoder(_Typed).decode)
_decode_untyped = allow_lone_surrogates(msgspec.json.Decoder(_Untyped).decode)
_open = allow_lone_surrogates(open_container)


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
    return _check_type(text)


def read_source_type(type_from: TypeFrom, raw_headers: RawHeaders, payload: bytes) -> str:
    """Return the event type from the header or body field that a source's `type_from` names."""
    if isinstance(type_from, TypeHeader):
        wanted = type_from.name.encode()
        text = b", ".join([value for name, value in raw_headers if name == wanted]).decode("latin-1")
        place = f"the {type_from.name} header"
    else:
        text = _read_field(payload, type_from.path)
        place = f"a string at `{'.'.join(type_from.path)}` in the JSON body"
    if not text:
        raise reject(ErrorCode.TYPE_MISSING, f"The event has no type. Send {place}, or change the source's type_from.")
    return _check_type(text)


def _read_field(payload: bytes, path: tuple[str, ...]) -> str:
    """Return the JSON string at `path`, or "" if there is none. The last duplicate wins."""
    try:
        value = decode_json(partial(_find, path), payload)
    except msgspec.ValidationError:
        return ""
    return decode_string(value) or ""


def _find(path: tuple[str, ...], payload: bytes) -> msgspec.Raw:
    value = child(_open(payload), path[0])
    for step in path[1:]:
        value = value and child(open_container(value), step)
    return value


def _check_type(text: str) -> str:
    try:
        return check_event_type(text)
    except InvalidEventType as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid type: {error}.") from None


def _read_payload_type(payload: bytes) -> str:
    """Return the top-level string `type`, or "" if there is none. The last duplicate wins."""
    try:
        event_type = decode_json(_decode, payload).type
    except msgspec.ValidationError as error:
        if str(error).endswith("`$.type`"):
            # Decoding stopped at a `type` that is not a string, but a later duplicate may override it.
            return decode_string(decode_json(_decode_untyped, payload).type) or ""
        raise reject(ErrorCode.MALFORMED, "The body must be a JSON object.") from None
    return "" if event_type is msgspec.UNSET else event_type
