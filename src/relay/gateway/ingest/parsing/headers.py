"""Parse the headers of an ingest request.

A repeated header is combined into a list (RFC 9110, section 5.3) or rejected. Relay never silently picks one of two
conflicting values.
"""

import re
from collections.abc import Iterable, Mapping
from datetime import datetime

from msgspec import Struct

from relay.domain.delivery.trace_context import parse_traceparent
from relay.domain.events.channels import InvalidChannels, check_channels, split_channels
from relay.domain.events.deliver_at import InvalidDeliverAt, parse_deliver_at
from relay.domain.events.idempotency import InvalidIdempotencyKey, parse_key
from relay.domain.events.ordering_key import InvalidOrderingKey, check_ordering_key
from relay.domain.events.subject import InvalidSubject, subject_digest
from relay.domain.events.type_from import TypeFrom, TypeHeader
from relay.domain.schemas.name import InvalidSchemaName, SchemaName, parse_schema_pin
from relay.web import unknown_headers
from relay.web.auth import authenticator
from relay.web.errors import ErrorCode, reject
from relay.web.json_bodies import MAX_CONTENT_TYPE_LENGTH, json_content_type_error

CHANNELS = b"relay-channels"
CONTENT_TYPE = b"content-type"
CONTENT_LENGTH = b"content-length"
CONTENT_DIGEST = b"relay-content-digest"
CONTENT_ENCODING = b"content-encoding"
TRANSFER_ENCODING = b"transfer-encoding"
DELIVER_AT = b"relay-deliver-at"
EVENT_TYPE = b"relay-event-type"
HOPS = b"relay-hops"
IDEMPOTENCY_KEY = b"idempotency-key"
ORDERING_KEY = b"relay-ordering-key"
SCHEMA = b"relay-schema"
SUBJECT = b"relay-subject"
TRACEPARENT = b"traceparent"
TRACESTATE = b"tracestate"
WEBHOOK_REQUEST_ORIGIN = b"webhook-request-origin"

CLOUDEVENT_PREFIX = b"ce-"

CLOUDEVENT = b"(cloudevent)"
"""A pseudo-header that `read_headers` adds to its result if the request has any `ce-` header.

Its value is empty, unless a `ce-` header appears twice. In that case, the value is the name of that header.
"""

UNKNOWN = b"(unknown)"
"""A pseudo-header that `read_headers` adds to its result if the request has an unknown `Relay-` header."""

_SHORT_PREFIXES = frozenset(prefix[:3] for prefix in (CLOUDEVENT_PREFIX, *unknown_headers.PREFIXES))
"""The first three bytes of `ce-` and `Relay-` headers. One lookup rules out both for an unrelated header."""

INGEST_HEADERS = frozenset(
    {
        CHANNELS,
        CONTENT_TYPE,
        CONTENT_LENGTH,
        CONTENT_DIGEST,
        CONTENT_ENCODING,
        TRANSFER_ENCODING,
        DELIVER_AT,
        EVENT_TYPE,
        HOPS,
        IDEMPOTENCY_KEY,
        ORDERING_KEY,
        SCHEMA,
        SUBJECT,
        TRACEPARENT,
        TRACESTATE,
        WEBHOOK_REQUEST_ORIGIN,
        *authenticator.HEADERS,
    }
)

MAX_HOPS = 8
"""Maximum number of Relay instances that an event may pass through. More hops indicate a forwarding loop."""

DEFAULT_CONTENT_TYPE = "application/octet-stream"

# Printable ASCII, with spaces and tabs only between other characters.
_PRINTABLE = re.compile(r"[!-~](?:[\t -~]*[!-~])?")


# The limits of the W3C `tracestate` header, which is a list of members such as "vendor=value".
_MAX_STATE_MEMBERS = 32
_MAX_STATE_LENGTH = 512
_LONG_STATE_MEMBER = 128
# The value is printable ASCII without "," and "=", and does not end in a space.
_STATE_MEMBER = re.compile(r"[a-z0-9][a-z0-9_*/@-]{0,255}=[ -+\--<>-~]{0,255}[!-+\--<>-~]")

RawHeaders = Iterable[tuple[bytes, bytes]]
Headers = Mapping[bytes, bytes]
Forwarded = tuple[tuple[str, str], ...]
"""The names and values of headers that are stored with an event and passed on to its endpoints."""


class EventOptions(Struct, frozen=True):
    """The values of the headers that most events do not have."""

    hops: int = 0
    schema: SchemaName | int | None = None  # From `Relay-Schema`: a full name, or only a version number.
    subject_digest: bytes | None = None
    ordering_key: str | None = None
    trace_context: Forwarded = ()
    deliver_at: datetime | None = None
    channels: tuple[str, ...] = ()


_OPTION_HEADERS = frozenset({HOPS, SCHEMA, SUBJECT, ORDERING_KEY, TRACEPARENT, DELIVER_AT, CHANNELS})
_NO_OPTIONS = EventOptions()


def read_headers(raw: RawHeaders) -> Headers:
    """Return the ingest and CloudEvents headers, keyed by lowercase name."""
    headers: dict[bytes, bytes] = {}
    for name, value in raw:
        if name in INGEST_HEADERS:
            if name in headers:
                # Subjects and ordering keys may contain commas, so repeated ones are joined with a newline,
                # which their validation then rejects.
                separator = b"\n" if name in (SUBJECT, ORDERING_KEY) else b", "
                headers[name] += separator + value
            else:
                headers[name] = value
        elif name[:3] in _SHORT_PREFIXES:
            if name.startswith(CLOUDEVENT_PREFIX):
                if name in headers:
                    headers[CLOUDEVENT] = name
                elif CLOUDEVENT not in headers:
                    headers[CLOUDEVENT] = b""
                headers[name] = value
            elif name.startswith(unknown_headers.PREFIXES):
                headers[UNKNOWN] = b""
    return headers


def read_content_type(headers: Headers, type_from: TypeFrom | None = None) -> str:
    """Return the payload's content type, which must be JSON unless the event type is in a header."""
    if EVENT_TYPE in headers or isinstance(type_from, TypeHeader):
        return read_any_content_type(headers)
    return read_json_content_type(headers, " To send any other content type, set the Relay-Event-Type header.")


def read_json_content_type(headers: Headers, hint: str = "") -> str:
    """Return the content type, which must be JSON. `hint` is appended to the error message."""
    _reject_content_encoding(headers)
    value = headers.get(CONTENT_TYPE, b"")
    error = json_content_type_error(value)
    if error is not None:
        raise reject(ErrorCode.CONTENT_TYPE, error + hint)
    return value.decode("ascii").strip()


def read_any_content_type(headers: Headers) -> str:
    """Return the payload's content type, which need not be JSON."""
    _reject_content_encoding(headers)
    value = headers.get(CONTENT_TYPE, b"")
    if len(value) > MAX_CONTENT_TYPE_LENGTH:
        raise reject(ErrorCode.CONTENT_TYPE, f"Content-Type can be at most {MAX_CONTENT_TYPE_LENGTH} characters long.")
    if value and not _PRINTABLE.fullmatch(value.decode("latin-1")):
        raise reject(ErrorCode.CONTENT_TYPE, "Content-Type must contain only printable ASCII characters.")
    return value.decode("ascii").strip() or DEFAULT_CONTENT_TYPE


def read_options(headers: Headers, now: datetime) -> EventOptions:
    if _OPTION_HEADERS.isdisjoint(headers):
        return _NO_OPTIONS
    return EventOptions(
        read_hops(headers),
        read_schema(headers),
        read_subject(headers),
        read_ordering_key(headers),
        read_trace_context(headers),
        read_deliver_at(headers, now),
        read_channels(headers),
    )


def read_hops(headers: Headers) -> int:
    """Count the Relay instances the event has passed through. Raises `ProblemError` (`malformed`, `relay_loop`)."""
    value = headers.get(HOPS)
    if value is None:
        return 0
    if not value.isdigit():
        raise reject(ErrorCode.MALFORMED, "Relay-Hops must be a non-negative integer.")
    digits = value.lstrip(b"0")
    if len(digits) > 1 or int(value[-1:]) > MAX_HOPS:  # `MAX_HOPS` has one digit, so no long number is parsed.
        raise reject(
            ErrorCode.RELAY_LOOP,
            f"The event passed through more than {MAX_HOPS} Relay instances. Check your endpoints for a loop.",
        )
    return int(digits or b"0")


def read_idempotency_key(headers: Headers) -> str | None:
    value = headers.get(IDEMPOTENCY_KEY)
    if value is None:
        return None
    try:
        return parse_key(value.decode("latin-1"))
    except InvalidIdempotencyKey as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid header: {error}.") from None


def read_schema(headers: Headers) -> SchemaName | int | None:
    value = headers.get(SCHEMA)
    if value is None:
        return None
    try:
        return parse_schema_pin(value.decode("latin-1").strip())
    except InvalidSchemaName as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid Relay-Schema header: {error}.") from None


def read_subject(headers: Headers) -> bytes | None:
    """Return the digest of the event's subject, if it has one."""
    value = headers.get(SUBJECT)
    if value is None:
        return None
    try:
        return subject_digest(value.strip(b" \t").decode(errors="surrogateescape"))
    except InvalidSubject as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid Relay-Subject header. {error}. Send it once, in UTF-8.") from None


def read_ordering_key(headers: Headers) -> str | None:
    value = headers.get(ORDERING_KEY)
    if value is None:
        return None
    try:
        return check_ordering_key(value.strip(b" \t").decode("latin-1"))
    except InvalidOrderingKey as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid Relay-Ordering-Key header. {error}. Send it once.") from None


def read_deliver_at(headers: Headers, now: datetime) -> datetime | None:
    value = headers.get(DELIVER_AT)
    if value is None:
        return None
    try:
        return parse_deliver_at(value.strip(b" \t").decode("latin-1"), now)
    except InvalidDeliverAt as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid Relay-Deliver-At header. {error}.") from None


def read_channels(headers: Headers) -> tuple[str, ...]:
    value = headers.get(CHANNELS)
    if value is None:
        return ()
    try:
        return check_channels(split_channels(value))
    except InvalidChannels as error:
        detail = f"Invalid Relay-Channels header. {error}. Separate channels with commas, or omit the header."
        raise reject(ErrorCode.MALFORMED, detail) from None


def read_trace_context(headers: Headers) -> Forwarded:
    """Return the trace headers to forward. Invalid ones are dropped, and `traceparent` is rewritten as version 00.

    See W3C Trace Context Level 2, sections 3.2.2.3 and 3.3.1.
    """
    value = headers.get(TRACEPARENT)
    parent = parse_traceparent(value.decode("latin-1").strip()) if value is not None else None
    if parent is None:
        return ()
    field = f"00-{parent.trace_id}-{parent.parent_id}-{parent.flags:02x}"
    state = _read_tracestate(headers.get(TRACESTATE, b"").decode("latin-1"))
    return (("traceparent", field), ("tracestate", state)) if state else (("traceparent", field),)


def _reject_content_encoding(headers: Headers) -> None:
    # Relay would have to forward the encoding, and endpoints may not support it.
    coding = headers.get(CONTENT_ENCODING)
    if coding is not None and coding.strip().lower() != b"identity":
        raise reject(ErrorCode.CONTENT_TYPE, "Content-Encoding is not supported. Send the body uncompressed.")


def _read_tracestate(text: str) -> str:
    """Return `tracestate`, or "" if it is invalid.

    If the value is too long, drop long list members first, then members from the end.
    """
    members = []
    for part in text.split(","):
        member = part.strip(" \t")
        if member:
            members.append(member)
    if len(members) > _MAX_STATE_MEMBERS or not all(map(_STATE_MEMBER.fullmatch, members)):
        return ""
    if len(",".join(members)) > _MAX_STATE_LENGTH:
        members = [member for member in members if len(member) <= _LONG_STATE_MEMBER]
    while len(",".join(members)) > _MAX_STATE_LENGTH:
        members.pop()
    return ",".join(members)
