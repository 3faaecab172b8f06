"""Detect and parse CloudEvents in the HTTP binary and structured content modes.

In binary mode, the body is the data, and the attributes are `ce-` headers that are forwarded with every attempt. In
structured mode, the whole body is the payload and the only source of attributes. Neither the body nor the headers are
rewritten.
"""

import re
from base64 import b64decode
from enum import Enum, auto
from typing import Annotated, NamedTuple, assert_never

import msgspec

from relay.domain.delivery.headers import NO_CONTENT_TYPE_MARK
from relay.domain.events import cloudevents
from relay.domain.events.cloudevents import CloudEvent, InvalidCloudEvent
from relay.domain.events.lazy_json import batches, open_container
from relay.domain.events.unicode import allow_lone_surrogates
from relay.gateway.ingest.parsing.headers import (
    CLOUDEVENT,
    CLOUDEVENT_PREFIX,
    CONTENT_TYPE,
    EVENT_TYPE,
    Forwarded,
    Headers,
    read_any_content_type,
    read_json_content_type,
)
from relay.web.errors import ErrorCode, ProblemError, reject
from relay.web.json_bodies import decode_json

MAX_HEADER_BYTES = 64 * 1024
"""Maximum total size of the `ce-` headers. The specification requires forwarding events of up to 64 KiB."""

STRUCTURED_CONTENT_TYPE = "application/cloudevents+json"

_MEDIA_TYPE_PREFIX = b"application/cloudevents"
_STRUCTURED = STRUCTURED_CONTENT_TYPE.encode()
_BATCH = re.compile(rb"application/cloudevents-batch\+json[ \t]*(?:;|$)", re.IGNORECASE)
_UNSUPPORTED_FORMAT = (
    "Unsupported CloudEvents format. Use binary mode, application/cloudevents+json or "
    "application/cloudevents-batch+json. To deliver this body unchanged, set the Relay-Event-Type header."
)

_MAX_INVALID_MEMBERS = 100_000
"""The most invalid members of a huge JSON object to keep before giving up on the rest.

An invalid member is not rejected at once, because a later member with the same name would replace it.
"""

_OBJECT = re.compile(rb"\s*\{")
_URI_ATTRIBUTES = frozenset({"source", "dataschema"})
_USED_MEMBERS = cloudevents.STRING_ATTRIBUTES | {"data", "data_base64"}
_Int32 = Annotated[int, msgspec.Meta(ge=-(2**31), lt=2**31)]


class ContentMode(Enum):
    """The CloudEvents content mode of a request."""

    BINARY = auto()
    STRUCTURED = auto()


class ParsedCloudEvent(NamedTuple):
    """A CloudEvent and the headers to forward with it."""

    event: CloudEvent
    forwarded: Forwarded


def is_cloudevents_batch(headers: Headers) -> bool:
    """Return whether the request is a CloudEvents batch. `Relay-Event-Type` makes any body one opaque payload."""
    return _BATCH.match(headers.get(CONTENT_TYPE, b"")) is not None and EVENT_TYPE not in headers


def read_mode(headers: Headers) -> ContentMode | None:
    """Return the content mode, or None if the request is not a CloudEvent. Raises `ProblemError` (`content_type`)."""
    content_type = headers.get(CONTENT_TYPE, b"")
    if content_type[: len(_MEDIA_TYPE_PREFIX)].lower() != _MEDIA_TYPE_PREFIX:
        return ContentMode.BINARY if CLOUDEVENT in headers else None
    if content_type.partition(b";")[0].strip().lower() == _STRUCTURED:
        return ContentMode.STRUCTURED
    if EVENT_TYPE in headers:
        return None
    raise reject(ErrorCode.CONTENT_TYPE, _UNSUPPORTED_FORMAT)


def read_cloudevents_content_type(mode: ContentMode, headers: Headers) -> str:
    return read_any_content_type(headers) if mode is ContentMode.BINARY else read_json_content_type(headers)


def read_cloudevent(mode: ContentMode, headers: Headers, body: bytes) -> ParsedCloudEvent:
    """Parse the request's CloudEvent. Raises `ProblemError` (`malformed`)."""
    match mode:
        case ContentMode.BINARY:
            parsed = _read_headers(headers)
        case ContentMode.STRUCTURED:
            parsed = ParsedCloudEvent(read_structured_event(body), ())
        case _:
            assert_never(mode)
    header_type = headers.get(EVENT_TYPE)
    if header_type is not None and header_type.decode("latin-1") != parsed.event.type:
        raise _malformed("its type differs from the Relay-Event-Type header. Remove that header")
    return parsed


def _read_headers(headers: Headers) -> ParsedCloudEvent:
    """Parse an event in binary mode, whose attributes are the `ce-` headers."""
    # Relay adds the pseudo-header `CLOUDEVENT` to a request with `ce-` headers. It is empty, or names a repeated one.
    if duplicate := headers[CLOUDEVENT].decode("latin-1"):
        raise _malformed(f"the {duplicate[:64]} header appears more than once")
    forwarded: list[tuple[str, str]] = []
    attributes: dict[str, str] = {}
    size = 0
    for header, value in headers.items():
        if not header.startswith(CLOUDEVENT_PREFIX):
            continue
        name = header[len(CLOUDEVENT_PREFIX) :].decode("latin-1")
        size += len(header) + len(value)
        decoded, original = _decode_header(name, value)
        attributes[name] = decoded
        forwarded.append((f"ce-{name}", original))
    if size > MAX_HEADER_BYTES:
        raise _malformed(f"the ce- headers can total at most {MAX_HEADER_BYTES} bytes")
    if "datacontenttype" in attributes:
        raise _malformed("in binary mode, use the Content-Type header instead of ce-datacontenttype")
    if not headers.get(CONTENT_TYPE):
        forwarded.append(NO_CONTENT_TYPE_MARK)
    return ParsedCloudEvent(_validate(attributes), tuple(forwarded))


def _decode_header(name: str, value: bytes) -> tuple[str, str]:
    """Return a header's decoded value and its original text."""
    try:
        text = value.decode()
    except UnicodeDecodeError:
        raise _malformed(f"non-ASCII characters in ce-{name[:64]} must be percent-encoded UTF-8") from None
    try:
        decoded = cloudevents.decode_header(text)
    except InvalidCloudEvent as error:
        raise _malformed(f"ce-{name[:64]} {error}") from None
    if name in _URI_ATTRIBUTES and not cloudevents.is_uri_reference(decoded):
        # Some libraries do not encode attributes, so the percent escapes belong to the URI itself.
        return text, text
    return decoded, text


def read_structured_event(body: bytes) -> CloudEvent:
    """Parse a CloudEvent in the JSON format. Raises `ProblemError` (`malformed`)."""
    try:
        members = decode_json(_read_members, body)
    except msgspec.ValidationError:
        raise _malformed("the event must be a JSON object") from None
    data, base64 = members.pop("data", None), members.pop("data_base64", None)
    if base64 is not None and bytes(base64) != b"null":
        if data is not None:
            raise _malformed("use either data or data_base64, not both")
        _check_base64(bytes(base64))
    attributes = {}
    for name, member in members.items():
        text = _read_member(name, member)
        if text is not None:
            attributes[name] = text
    return _validate(attributes)


@allow_lone_surrogates
def _read_members(body: bytes) -> dict[str, msgspec.Raw]:
    """Return the members of an event's JSON object, undecoded.

    A huge object is read in batches to save memory. Its extension (custom) attributes are then checked, and the valid
    ones are dropped. Invalid ones are kept, so that the caller rejects them.
    """
    # For any JSON other than an object, `_decode_object` raises the error that the caller expects.
    container = open_container(body) if _OBJECT.match(body) else _decode_object(body)
    if isinstance(container, dict):
        return container
    members: dict[str, msgspec.Raw] = {}
    for batch in batches(container):
        assert isinstance(batch, dict)
        for name, member in batch.items():
            if name in _USED_MEMBERS or not _is_valid_extension(name, member):
                members[name] = member
            else:
                members.pop(name, None)  # It replaces any earlier, invalid member with this name.
        if len(members) > _MAX_INVALID_MEMBERS:
            break
    return members


def _is_valid_extension(name: str, member: msgspec.Raw) -> bool:
    try:
        if (text := _read_member(name, member)) is not None:
            cloudevents.check_attribute(name, text)
    except ProblemError, InvalidCloudEvent:
        return False
    return True


_decode_object = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode
_decode_string = msgspec.json.Decoder(str | None).decode
_decode_extension = msgspec.json.Decoder(str | bool | _Int32 | None).decode


def _read_member(name: str, member: msgspec.Raw) -> str | None:
    """Return an attribute's value as a string, or None for null, which counts as absent."""
    must_be_string = name in cloudevents.STRING_ATTRIBUTES
    try:
        value = _decode_string(member) if must_be_string else _decode_extension(member)
    except msgspec.DecodeError:
        if must_be_string:
            raise _malformed(f"{name} must be a string") from None
        raise _malformed(f"the attribute {name[:64]!a} must be a string, a boolean or a 32-bit integer") from None
    return value if value is None or isinstance(value, str) else str(value).lower()


def _check_base64(member: bytes) -> None:
    try:
        b64decode(msgspec.json.decode(member, type=str), validate=True)
    except msgspec.ValidationError, ValueError:
        raise _malformed("data_base64 must be a Base64 string") from None


def _validate(attributes: dict[str, str]) -> CloudEvent:
    try:
        return cloudevents.check_cloudevent(attributes)
    except InvalidCloudEvent as error:
        raise _malformed(str(error)) from None


def _malformed(detail: str) -> ProblemError:
    return reject(ErrorCode.MALFORMED, f"Invalid CloudEvent: {detail}.")
