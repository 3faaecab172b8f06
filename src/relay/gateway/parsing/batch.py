"""Parse the JSON array of a batch request.

Each payload is a byte-for-byte slice of the request. An invalid element fails only that element.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from json import JSONDecoder
from typing import Any, NamedTuple

import msgspec

from relay.domain.events.idempotency import MAX_KEY_CHARACTERS, InvalidKey, check_key
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.web.json_bodies import decode_json, lenient, text_of
from relay.web.problems import ErrorCode, Problem, refuse

MOST_EVENTS = 1_000

_ABSENT = msgspec.Raw(b"")

_BETWEEN_ELEMENTS = re.compile(rb"[ \t\n\r,]*")
_BETWEEN_MEMBERS = re.compile(r"[ \t\n\r:,]*")

_SHAPE = 'Each event in a batch must be an object with "type", "payload" and an optional "event_id".'
_NO_TYPE = Problem(ErrorCode.TYPE_MISSING, "The event has no type. Add a string `type` next to its `payload`.")
_NO_PAYLOAD = Problem(ErrorCode.MALFORMED, f"The event has no payload. {_SHAPE}")
_BAD_ID = Problem(
    ErrorCode.MALFORMED,
    (
        f"`event_id` is the idempotency key and must be 1 to {MAX_KEY_CHARACTERS} visible ASCII characters without "
        "spaces."
    ),
)
_TOO_DEEP = Problem(ErrorCode.MALFORMED, "The payload is nested too deeply.")


class Element(NamedTuple):
    """One event in a batch."""

    type: str
    event_id: str | None
    payload: bytes


class _Members(msgspec.Struct, forbid_unknown_fields=True):
    type: str | msgspec.UnsetType = msgspec.UNSET
    event_id: str | msgspec.UnsetType = msgspec.UNSET
    payload: msgspec.Raw = _ABSENT


class _Untyped(msgspec.Struct, forbid_unknown_fields=True):
    type: msgspec.Raw = _ABSENT
    event_id: msgspec.Raw = _ABSENT
    payload: msgspec.Raw = _ABSENT


# Decoding a list would allocate an object for each of possibly millions of elements before the length could be checked.
# With this struct, the decoder keeps one more than the limit and skips the rest.
_Array = msgspec.defstruct(
    "_Array", [(f"element_{place}", msgspec.Raw, _ABSENT) for place in range(MOST_EVENTS + 1)], array_like=True
)
_array = msgspec.json.Decoder(_Array)
_members = msgspec.json.Decoder(_Members)
_untyped = msgspec.json.Decoder(_Untyped)

_SHOWN = rb"\uffff"
"""Replaces lone surrogates before decoding. It is never valid in a type or an event id."""

# Keep numbers as text, because some exceed Python's limit for integer conversion.
_scanner = JSONDecoder(parse_int=str, parse_float=str, strict=False)


def read_elements(body: bytes, max_payload_bytes: int) -> list[Element | Problem]:
    """Return an event or a problem for each element, in order.

    Raises `Refused` (`malformed`, `payload_too_large`) unless the body is an array of at most `MAX_EVENTS`.
    """
    try:
        shown, raw = decode_json(_split, body)
    except msgspec.ValidationError:
        raise refuse(ErrorCode.MALFORMED, f"A batch must be a JSON array. {_SHAPE}") from None
    if len(raw) > MOST_EVENTS:
        raise refuse(
            ErrorCode.PAYLOAD_TOO_LARGE,
            f"A batch can have at most {MOST_EVENTS} events. Split it into smaller batches.",
            limit_events=MOST_EVENTS,
        )
    elements = [_read(each, max_payload_bytes) for each in raw]
    if shown is not body:
        _restore(elements, raw, body)
    return elements


@lenient
def _split(text: bytes) -> tuple[bytes, list[msgspec.Raw]]:
    """Return the text that was decoded and its first `MAX_EVENTS` + 1 elements."""
    return text, [each for each in msgspec.structs.astuple(_array.decode(text)) if each is not _ABSENT]


def _read(raw: msgspec.Raw, max_payload_bytes: int) -> Element | Problem:
    try:
        members = _members.decode(raw)
    except msgspec.ValidationError:
        read = _read_last(raw)
        if isinstance(read, Problem):
            return read
        members = read
    payload = bytes(members.payload)
    event_id = None if members.event_id is msgspec.UNSET else members.event_id
    if members.type is msgspec.UNSET or not members.type:
        return _NO_TYPE
    try:
        check_event_type(members.type)
        if event_id is not None:
            check_key(event_id)
    except InvalidEventType as fault:
        return Problem(ErrorCode.MALFORMED, f"Invalid type: {fault}.")
    except InvalidKey:
        return _BAD_ID
    if not payload:
        return _NO_PAYLOAD
    if len(payload) > max_payload_bytes:
        detail = f"The payload can be at most {max_payload_bytes} bytes."
        return Problem(ErrorCode.PAYLOAD_TOO_LARGE, detail, {"limit_bytes": max_payload_bytes})
    return Element(members.type, event_id, payload)


def _read_last(raw: msgspec.Raw) -> _Members | Problem:
    """Parse an element that failed typed decoding. A later duplicate key may override the invalid value."""
    try:
        members = _untyped.decode(raw)
    except msgspec.ValidationError as fault:
        return _told(str(fault))
    event_type, event_id = text_of(members.type), text_of(members.event_id)
    if not event_type:
        return _NO_TYPE
    if event_id is None and members.event_id:
        return _BAD_ID
    return _Members(event_type, msgspec.UNSET if event_id is None else event_id, members.payload)


def _told(fault: str) -> Problem:
    """Convert the decoder's error message to a problem."""
    if "unknown field" in fault:
        name = fault.partition("`")[2].rpartition("`")[0]
        return Problem(ErrorCode.MALFORMED, f"Unknown field {name[:64]!a}. {_SHAPE}")
    return Problem(ErrorCode.MALFORMED, _SHAPE)


def _restore(elements: list[Element | Problem], raw: Sequence[msgspec.Raw], body: bytes) -> None:
    """Restore the original bytes of payloads in which lone surrogates were replaced.

    The substitute has the same length, so offsets are the same in both texts.
    """
    for place, (each, came) in enumerate(zip(raw, _slices(raw, body), strict=True)):
        element = elements[place]
        if isinstance(element, Element) and _SHOWN in element.payload and (shown := bytes(each)) != came:
            try:
                at = _place_of(element.payload, shown)
            except RecursionError:
                elements[place] = _TOO_DEEP
            else:
                elements[place] = element._replace(payload=came[at : at + len(element.payload)])


def _slices(raw: Sequence[msgspec.Raw], body: bytes) -> Iterator[bytes]:
    """Yield each element's original bytes. Only whitespace and a comma separate the elements."""
    at = body.index(b"[") + 1
    for each in raw:
        at = _end(_BETWEEN_ELEMENTS.match(body, at), at)
        yield body[at : at + len(each)]
        at += len(each)


def _place_of(payload: bytes, element: bytes) -> int:
    """Return the offset of the last `payload` value in an element. Both arguments are valid JSON.

    The payload is not a number, so it cannot be a prefix of another value. Only the other members are parsed, and they
    are short unless `payload` is repeated.
    """
    # Latin-1 maps each byte to one character, so text offsets equal byte offsets.
    text = element.decode("latin-1")
    found = 0
    at = _next(text, 1)
    while text[at] != "}":
        name, at = _scanner.raw_decode(text, at)
        at = _next(text, at)
        if name == "payload" and element.startswith(payload, at):
            found, end = at, at + len(payload)
        else:
            _, end = _scanner.raw_decode(text, at)
        at = _next(text, end)
    return found


def _next(text: str, at: int) -> int:
    """Return the offset of the next key, value or closing brace."""
    return _end(_BETWEEN_MEMBERS.match(text, at), at)


def _end(run: re.Match[Any] | None, at: int) -> int:
    """Return the end of the match, or `offset`. A regex is used because a body can have millions of spaces."""
    return at if run is None else run.end()
