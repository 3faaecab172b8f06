"""Parse the JSON array of a batch request, in Relay's format or the CloudEvents batch format.

Each payload is a byte-for-byte slice of the request. An invalid element fails only that element. Null in an optional
field means absent, except in `tenant`, where that would send a customer's event to another tenant.

Parsing has two fallbacks:

- If a field has the wrong type, the element is decoded again with raw fields, which are then checked one by one.
- msgspec rejects lone surrogates (unpaired escapes in the range D800 to DFFF), although JSON allows them. A body that
  has any is decoded from a copy with a substitute of the same length for each. The offsets in the copy then locate
  each element in the original body, and its payload is taken from there.
"""

import re
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import NamedTuple

import msgspec

from relay.domain.events.channels import MAX_EVENT_CHANNELS, InvalidChannels, check_channels
from relay.domain.events.cloudevents import CloudEvent
from relay.domain.events.deliver_at import InvalidDeliverAt, parse_deliver_at
from relay.domain.events.idempotency import MAX_KEY_CHARACTERS, InvalidIdempotencyKey, check_key
from relay.domain.events.ordering_key import InvalidOrderingKey, check_ordering_key
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.events.subject import InvalidSubject, subject_digest
from relay.domain.events.unicode import allow_lone_surrogates
from relay.domain.schemas.name import InvalidSchemaName, SchemaName, parse_schema_pin, pinned_schema
from relay.gateway.ingest.parsing.cloudevents import read_structured_event
from relay.web.errors import ErrorCode, Problem, ProblemError, reject
from relay.web.json_bodies import decode_json, decode_string

MAX_EVENTS = 1_000

_MAX_CHANNELS_BYTES = 16 * 1024
"""A longer `channels` is rejected without decoding it, because it can have millions of elements."""

_ABSENT = msgspec.Raw(b"")
_NULL = msgspec.Raw(b"null")

# Separators are skipped with a regex for speed, because a body can contain millions of spaces.
_BETWEEN_ELEMENTS = re.compile(rb"[ \t\n\r,]*")

_FORMAT_HINT = (
    'Each event must be an object with "type", "payload" and optionally "event_id", "ordering_key", "schema", '
    '"subject", "deliver_at", "channels" and "tenant".'
)
_NO_TYPE = Problem(ErrorCode.TYPE_MISSING, "The event has no type. Add a string `type` next to its `payload`.")
_NO_PAYLOAD = Problem(ErrorCode.MALFORMED, f"The event has no payload. {_FORMAT_HINT}")
_BAD_ID = Problem(
    ErrorCode.MALFORMED,
    (
        f"`event_id` is the idempotency key and must be 1 to {MAX_KEY_CHARACTERS} visible ASCII characters without "
        "spaces."
    ),
)
_FIELD_OF_ERROR = {
    InvalidSubject: "subject",
    InvalidOrderingKey: "ordering_key",
    InvalidDeliverAt: "deliver_at",
    InvalidChannels: "channels",
}
_BAD_TENANT = Problem(ErrorCode.MALFORMED, "`tenant` must be a string: a tenant's id or a customer's uid.")


class BatchEvent(NamedTuple):
    """One event in a batch. `tenant` is an id or uid that overrides the request's tenant.

    If `has_deliver_at` is true, `deliver_at` overrides the request's time. It is None if the event's time has passed.
    Likewise, `channels` overrides the request's channels unless it is None.
    """

    type: str
    event_id: str | None
    payload: bytes
    tenant: str | None = None
    subject_digest: bytes | None = None
    ordering_key: str | None = None
    schema: SchemaName | None = None
    deliver_at: datetime | None = None
    has_deliver_at: bool = False
    channels: tuple[str, ...] | None = None


class BatchCloudEvent(NamedTuple):
    """One event in a CloudEvents batch. `payload` is the whole element."""

    event: CloudEvent
    payload: bytes


class _EventFields(msgspec.Struct, forbid_unknown_fields=True):
    """An element's fields. A `Raw` field is undecoded JSON text."""

    type: str | msgspec.UnsetType = msgspec.UNSET
    event_id: str | None = None
    payload: msgspec.Raw = _ABSENT
    tenant: str | msgspec.UnsetType = msgspec.UNSET
    subject: msgspec.Raw = _NULL
    ordering_key: msgspec.Raw = _NULL
    schema: msgspec.Raw = _NULL
    deliver_at: msgspec.Raw = _NULL
    channels: msgspec.Raw = _NULL


class _RawEventFields(msgspec.Struct, forbid_unknown_fields=True):
    """The same fields, all undecoded, so that no value can have the wrong type."""

    type: msgspec.Raw = _ABSENT
    event_id: msgspec.Raw = _NULL
    payload: msgspec.Raw = _ABSENT
    tenant: msgspec.Raw = _ABSENT
    subject: msgspec.Raw = _NULL
    ordering_key: msgspec.Raw = _NULL
    schema: msgspec.Raw = _NULL
    deliver_at: msgspec.Raw = _NULL
    channels: msgspec.Raw = _NULL


# Decoding a list would allocate an object for each of possibly millions of elements before the length could be checked.
# With this struct, the decoder keeps one more than the limit and skips the rest.
_Array = msgspec.defstruct(
    "_Array", [(f"element_{index}", msgspec.Raw, _ABSENT) for index in range(MAX_EVENTS + 1)], array_like=True
)
_array_decoder = msgspec.json.Decoder(_Array)
_fields_decoder = msgspec.json.Decoder(_EventFields)
_channels_decoder = msgspec.json.Decoder(list[str])
_raw_fields_decoder = msgspec.json.Decoder(_RawEventFields)


def parse_batch(body: bytes, max_payload_bytes: int, now: datetime) -> list[BatchEvent | Problem]:
    """Return an event or a problem for each element, in order.

    Raises `ProblemError` (`malformed`, `payload_too_large`) unless the body is an array of at most `MAX_EVENTS`
    elements.
    """
    parsed_text, elements = _read_array(body, _FORMAT_HINT)
    events = [_parse_event(element, max_payload_bytes, now) for element in elements]
    if parsed_text is not body:  # It is the copy without lone surrogates.
        _restore_payloads(events, elements, body)
    return events


def parse_cloudevents_batch(body: bytes, max_payload_bytes: int) -> Iterator[tuple[BatchCloudEvent | Problem, int]]:
    """Yield a CloudEvent or a problem for each element, with its size. Raises the same errors as `parse_batch`."""
    _, elements = _read_array(body, "Each element must be a CloudEvent.")
    for payload in _original_elements(elements, body):
        yield _parse_cloudevent(payload, max_payload_bytes), len(payload)


def _parse_cloudevent(payload: bytes, max_payload_bytes: int) -> BatchCloudEvent | Problem:
    if len(payload) > max_payload_bytes:
        return _too_large(max_payload_bytes)
    try:
        return BatchCloudEvent(read_structured_event(payload), payload)
    except ProblemError as error:
        return error.problem


def _too_large(max_payload_bytes: int) -> Problem:
    detail = f"The payload can be at most {max_payload_bytes} bytes."
    return Problem(ErrorCode.PAYLOAD_TOO_LARGE, detail, {"limit_bytes": max_payload_bytes})


def _read_array(body: bytes, format_hint: str) -> tuple[bytes, list[msgspec.Raw]]:
    """Return the text that was parsed and its elements. That text is `body` itself unless it had lone surrogates."""
    try:
        parsed_text, elements = decode_json(_split, body)
    except msgspec.ValidationError:
        raise reject(ErrorCode.MALFORMED, f"A batch must be a JSON array. {format_hint}") from None
    if len(elements) > MAX_EVENTS:
        raise reject(
            ErrorCode.PAYLOAD_TOO_LARGE,
            f"A batch can have at most {MAX_EVENTS} events. Split it into smaller batches.",
            limit_events=MAX_EVENTS,
        )
    return parsed_text, elements


@allow_lone_surrogates
def _split(text: bytes) -> tuple[bytes, list[msgspec.Raw]]:
    """Split a JSON array into undecoded elements, and return them with the `text` that was split.

    At most `MAX_EVENTS` + 1 elements are returned, which is enough to detect an oversized batch.
    """
    slots = msgspec.structs.astuple(_array_decoder.decode(text))
    return text, [element for element in slots if element is not _ABSENT]


def _parse_event(raw: msgspec.Raw, max_payload_bytes: int, now: datetime) -> BatchEvent | Problem:
    try:
        fields = _fields_decoder.decode(raw)
    except msgspec.ValidationError:
        reparsed = _parse_raw_fields(raw)
        if isinstance(reparsed, Problem):
            return reparsed
        fields = reparsed
    payload = bytes(fields.payload)
    event_id = fields.event_id
    has_deliver_at = fields.deliver_at != _NULL
    if fields.type is msgspec.UNSET or not fields.type:
        return _NO_TYPE
    try:
        check_event_type(fields.type)
        if event_id is not None:
            check_key(event_id)
        # A value that is not a string becomes "", which the checks reject.
        subject = None if fields.subject == _NULL else subject_digest(decode_string(fields.subject) or "")
        ordering_key = (
            None if fields.ordering_key == _NULL else check_ordering_key(decode_string(fields.ordering_key) or "")
        )
        schema_pin = None if fields.schema == _NULL else parse_schema_pin(decode_string(fields.schema) or "")
        deliver_at = parse_deliver_at(decode_string(fields.deliver_at), now) if has_deliver_at else None
        channels = None if fields.channels == _NULL else _parse_channels(fields.channels)
    except (InvalidSubject, InvalidOrderingKey, InvalidDeliverAt, InvalidChannels) as error:
        return Problem(ErrorCode.MALFORMED, f"Invalid `{_FIELD_OF_ERROR[type(error)]}`. {error}.")
    except (InvalidEventType, InvalidSchemaName) as error:
        name = "type" if isinstance(error, InvalidEventType) else "`schema`"
        return Problem(ErrorCode.MALFORMED, f"Invalid {name}: {error}.")
    except InvalidIdempotencyKey:
        return _BAD_ID
    if not payload:
        return _NO_PAYLOAD
    if len(payload) > max_payload_bytes:
        return _too_large(max_payload_bytes)
    tenant = None if fields.tenant is msgspec.UNSET else fields.tenant
    schema = pinned_schema(schema_pin, fields.type)
    return BatchEvent(
        fields.type, event_id, payload, tenant, subject, ordering_key, schema, deliver_at, has_deliver_at, channels
    )


def _parse_channels(raw: msgspec.Raw) -> tuple[str, ...]:
    try:
        names = _channels_decoder.decode(raw) if len(raw) <= _MAX_CHANNELS_BYTES else None
    except msgspec.ValidationError:
        names = None
    if names is None:
        raise InvalidChannels(f'Give an array of up to {MAX_EVENT_CHANNELS} names, such as ["2026-03-01"]')
    return check_channels(names)


def _parse_raw_fields(raw: msgspec.Raw) -> _EventFields | Problem:
    """Parse an element that failed typed decoding, and return its problem if it has one.

    It may still be valid. Typed decoding rejects a repeated field if any of its values has the wrong type, but only the
    last value counts.
    """
    try:
        fields = _raw_fields_decoder.decode(raw)
    except msgspec.ValidationError as error:
        return _decode_problem(str(error))
    event_type, event_id = decode_string(fields.type), decode_string(fields.event_id)
    if not event_type:
        return _NO_TYPE
    if event_id is None and fields.event_id != _NULL:
        return _BAD_ID
    tenant = decode_string(fields.tenant)
    if tenant is None and fields.tenant != _ABSENT:
        return _BAD_TENANT
    return _EventFields(
        event_type,
        event_id,
        fields.payload,
        msgspec.UNSET if tenant is None else tenant,
        fields.subject,
        fields.ordering_key,
        fields.schema,
        fields.deliver_at,
        fields.channels,
    )


def _decode_problem(error: str) -> Problem:
    if "unknown field" in error:
        name = error.partition("`")[2].rpartition("`")[0]
        return Problem(ErrorCode.MALFORMED, f"Unknown field {name[:64]!a}. {_FORMAT_HINT}")
    return Problem(ErrorCode.MALFORMED, _FORMAT_HINT)


def _restore_payloads(events: list[BatchEvent | Problem], elements: Sequence[msgspec.Raw], body: bytes) -> None:
    """Give each event whose lone surrogates were replaced its original payload from `body`."""
    originals = _original_elements(elements, body)
    for index, (element, original) in enumerate(zip(elements, originals, strict=True)):
        event = events[index]
        if isinstance(event, BatchEvent) and bytes(element) != original:
            events[index] = event._replace(payload=_original_payload(element, original))


def _original_elements(elements: Sequence[msgspec.Raw], body: bytes) -> Iterator[bytes]:
    """Yield each element's bytes from `body`. Only whitespace and a comma separate the elements."""
    offset = body.index(b"[") + 1
    for element in elements:
        if separator := _BETWEEN_ELEMENTS.match(body, offset):
            offset = separator.end()
        yield body[offset : offset + len(element)]
        offset += len(element)


def _original_payload(element: msgspec.Raw, original: bytes) -> bytes:
    """Return the exact payload of a valid element whose lone surrogates were replaced."""
    buffer = bytearray(element)
    payload = _raw_fields_decoder.decode(buffer).payload
    buffer[:] = original  # The payload is a view of the buffer, and the original has the same offsets.
    return bytes(payload)
