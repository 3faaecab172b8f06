"""Read an event's type from the header or JSON field that its source's `type_from` option names.

Both the gateway and `relay forward` use this.
"""

from collections.abc import Iterable
from functools import partial

import msgspec

from relay.domain.events.lazy_json import child, open_container
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.events.type_from import UNSUPPORTED_TYPE_FROM, TypeFrom, TypeHeader
from relay.domain.events.unicode import allow_lone_surrogates
from relay.web.errors import ErrorCode, reject
from relay.web.json_bodies import decode_json, decode_string

_open = allow_lone_surrogates(open_container)


def read_source_type(type_from: TypeFrom, raw_headers: Iterable[tuple[bytes, bytes]], payload: bytes) -> str:
    """Return the event type from the header or body field that a source's `type_from` names."""
    if type_from is UNSUPPORTED_TYPE_FROM:
        detail = "This gateway does not support the source's type_from. Upgrade it, or change that option."
        raise reject(ErrorCode.SOURCE_NOT_READY, detail)
    if isinstance(type_from, TypeHeader):
        wanted = type_from.name.encode()
        text = b", ".join([value for name, value in raw_headers if name == wanted]).decode("latin-1")
        place = f"the {type_from.name} header"
    else:
        text = _read_field(payload, type_from.path)
        place = f"a string at `{'.'.join(type_from.path)}` in the JSON body"
    if not text:
        raise reject(ErrorCode.TYPE_MISSING, f"The event has no type. Send {place}, or change the source's type_from.")
    return check_type(text)


def _read_field(payload: bytes, path: tuple[str, ...]) -> str:
    """Return the JSON string at `path`, or "" if there is none. The last duplicate wins."""
    try:
        value = decode_json(partial(_find, path), payload)
    except msgspec.ValidationError:
        return ""
    return decode_string(value) or ""


def _find(path: tuple[str, ...], payload: bytes) -> msgspec.Raw:
    """Return the undecoded JSON value at `path`. It is empty, and therefore false, if any step is missing."""
    value = child(_open(payload), path[0])
    for step in path[1:]:
        value = value and child(open_container(value), step)
    return value


def check_type(text: str) -> str:
    try:
        return check_event_type(text)
    except InvalidEventType as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid type: {error}.") from None
