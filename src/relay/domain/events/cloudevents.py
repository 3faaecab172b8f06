"""Validate CloudEvents 1.0 attributes, decode their headers and derive idempotency keys.

Events are never modified. See CloudEvents 1.0.2: spec.md, and section 3.1.3.2 of the HTTP protocol binding.
"""

import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass
from urllib.parse import unquote_to_bytes

from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.times import parse_rfc_3339

SPECVERSION = "1.0"
MAX_ID_LENGTH = 255
"""Maximum length of an event ID. The specification has no limit, but Relay looks up receipts by this ID."""

_REQUIRED = ("specversion", "id", "source", "type")
STRING_ATTRIBUTES = frozenset({*_REQUIRED, "subject", "time", "dataschema", "datacontenttype"})
"""The attributes that must be strings. Extension attributes may also be booleans or integers."""

_NAME = re.compile(r"[a-z0-9]+")
# C0 and C1 control characters, lone surrogates and the noncharacters of each plane.
_FORBIDDEN_CHARACTERS = re.compile(
    "[\x00-\x1f\x7f-\x9f\ud800-\udfff\ufdd0-\ufdef"
    + "".join(f"{chr(n + 0xFFFE)}{chr(n + 0xFFFF)}" for n in range(0, 0x110000, 0x10000))
    + "]"
)
_URI_CHARACTERS = r"[A-Za-z0-9._~:/?@!$&'()*+,;=\[\]%-]*"
# Every % must be followed by two hexadecimal digits.
_NO_BAD_ESCAPE = r"(?!.*%(?![0-9A-Fa-f]{2}))"
# `(?=.)` rejects an empty text. There can be one #, which starts the fragment.
_URI_REFERENCE = re.compile(rf"(?=.){_NO_BAD_ESCAPE}{_URI_CHARACTERS}(?:#{_URI_CHARACTERS})?")
_SCHEME = re.compile(r"[A-Za-z][A-Za-z0-9+.-]*:.")
MEDIA_TYPE = re.compile(r"[!#$%&'*+.^_`|~0-9A-Za-z-]+/[!#$%&'*+.^_`|~0-9A-Za-z-]+[ \t]*(?:;[\t -~]*)?")
_QUOTED = re.compile(r'"((?:[^"\\]|\\.)*)"')
_ESCAPED = re.compile(r"\\(.)")


class InvalidCloudEvent(ValueError):
    """The CloudEvent is invalid. The message names the attribute and its expected format."""


@dataclass(frozen=True, slots=True)
class CloudEvent:
    """The attributes of a CloudEvent that Relay uses."""

    id: str
    source: str
    type: str

    @property
    def key(self) -> str:
        """The idempotency key derived from the CloudEvent's `source` and `id`.

        The key is `cloudevent-` followed by the hexadecimal SHA-256 of `<source> <id>`. The space is an unambiguous
        separator, because a source cannot contain one.
        """
        return f"cloudevent-{hashlib.sha256(f'{self.source} {self.id}'.encode()).hexdigest()}"


def check_cloudevent(attributes: Mapping[str, str]) -> CloudEvent:
    """Validate decoded context attributes and return the event, or raise `InvalidCloudEvent`."""
    for name, value in attributes.items():
        check_attribute(name, value)
    for name in _REQUIRED:
        if not attributes.get(name):
            raise InvalidCloudEvent(f"the CloudEvent attribute {name} is required and must not be empty")
    if attributes["specversion"] != SPECVERSION:
        raise InvalidCloudEvent(f"specversion must be {SPECVERSION}")
    if len(attributes["id"]) > MAX_ID_LENGTH:
        raise InvalidCloudEvent(f"id must be at most {MAX_ID_LENGTH} characters long")
    if not is_uri_reference(attributes["source"]):
        raise InvalidCloudEvent("source must be a URI reference (RFC 3986), such as /billing or https://example.com/a")
    try:
        check_event_type(attributes["type"])
    except InvalidEventType as error:
        raise InvalidCloudEvent(f"type is invalid: {error}") from None
    _check_optional(attributes)
    return CloudEvent(attributes["id"], attributes["source"], attributes["type"])


def decode_header(value: str) -> str:
    """Unquote a `ce-` header value and percent-decode it once.

    A percent sign that does not start an escape is kept, because older libraries send such values. Raises
    `InvalidCloudEvent` if the result is not UTF-8.
    """
    quoted = _QUOTED.fullmatch(value)
    text = value if quoted is None else _ESCAPED.sub(r"\1", quoted[1])
    if "%" not in text:
        return text
    try:
        return unquote_to_bytes(text).decode()
    except UnicodeDecodeError:
        raise InvalidCloudEvent("is not valid UTF-8 after percent-decoding") from None


def is_uri_reference(text: str) -> bool:
    """Return whether the text is non-empty and uses only the characters of a URI reference (RFC 3986, 4.1)."""
    return _URI_REFERENCE.fullmatch(text) is not None


def check_attribute(name: str, value: str) -> None:
    """Apply the rules that all attributes share. Raise `InvalidCloudEvent`."""
    if not _NAME.fullmatch(name) or name == "data":
        raise InvalidCloudEvent(
            f"{name[:64]!a} is not a valid attribute name: use only a-z and 0-9; the name 'data' is reserved"
        )
    if not value.isprintable() and _FORBIDDEN_CHARACTERS.search(value):
        raise InvalidCloudEvent(f"{name} must not contain control characters, lone surrogates or noncharacters")


def _check_optional(attributes: Mapping[str, str]) -> None:
    if attributes.get("subject") == "":
        raise InvalidCloudEvent("subject must not be empty")
    if (time := attributes.get("time")) is not None and not _is_time(time):
        raise InvalidCloudEvent("time must be an RFC 3339 timestamp, such as 2026-01-31T12:00:00Z")
    schema = attributes.get("dataschema")
    if schema is not None and not (_SCHEME.match(schema) and is_uri_reference(schema)):
        raise InvalidCloudEvent("dataschema must be an absolute URI (RFC 3986)")
    media = attributes.get("datacontenttype")
    if media is not None and not MEDIA_TYPE.fullmatch(media):
        raise InvalidCloudEvent("datacontenttype must be a media type, such as application/json")


def _is_time(text: str) -> bool:
    return " " not in text and parse_rfc_3339(text) is not None
