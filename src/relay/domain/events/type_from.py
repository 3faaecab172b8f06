"""A source's `type_from` setting, which names the header or body field that holds the event type.

The setting is `header:NAME` or `body:PATH`. A path is field names separated by dots, or a JSON Pointer (RFC 6901).
"""

import re
from dataclasses import dataclass

MAX_TYPE_FROM_LENGTH = 255
MAX_PATH_DEPTH = 8

_HEADER_NAME = re.compile(r"[!#$%&'*+.^_`|~0-9A-Za-z-]+")
_RESERVED_HEADER = re.compile(r"(?:proxy-)?authorization|cookie|relay-.*", re.IGNORECASE)

CLOUDEVENT_ADVICE = "a CloudEvent keeps its ce-* headers without an option, and /v1/events reads its type and ID"


class InvalidTypeFrom(ValueError):
    """The `type_from` setting is invalid. The message describes the expected format."""


@dataclass(frozen=True, slots=True)
class TypeHeader:
    """The header that holds the event type. `name` is in lowercase."""

    name: str


@dataclass(frozen=True, slots=True)
class TypeField:
    """The JSON field that holds the event type. Each step of `path` is a field name or an array index."""

    path: tuple[str, ...]


TypeFrom = TypeHeader | TypeField

UNSUPPORTED_TYPE_FROM = TypeHeader("")
"""Stands for a stored setting that this version cannot parse, as when a newer version wrote it."""


def parse_type_from(text: str) -> TypeFrom:
    """Parse a setting such as `header:X-GitHub-Event` or `body:event.type`, or raise `InvalidTypeFrom`."""
    place, _, name = text.partition(":")
    if place == "header":
        return _parse_header(name)
    if place == "body":
        return _parse_field(name)
    raise InvalidTypeFrom("use header:NAME or body:FIELD, such as header:X-GitHub-Event or body:event.type")


def stored_type_from(text: str) -> TypeFrom:
    """Parse a stored setting. An invalid one is not an error here, so that it affects only its own source."""
    try:
        return parse_type_from(text)
    except InvalidTypeFrom:
        return UNSUPPORTED_TYPE_FROM


def check_type_from(text: str) -> str:
    """Return the setting unchanged, or raise `InvalidTypeFrom`."""
    parse_type_from(text)
    return text


def _parse_header(name: str) -> TypeHeader:
    if not _HEADER_NAME.fullmatch(name):
        raise InvalidTypeFrom("put a header name without spaces after the colon, such as header:X-GitHub-Event")
    if _RESERVED_HEADER.fullmatch(name):
        raise InvalidTypeFrom("use another header: credentials and Relay-* headers are reserved")
    if name.lower().startswith("ce-"):
        raise InvalidTypeFrom(f"use another header: {CLOUDEVENT_ADVICE}")
    return TypeHeader(name.lower())


def _parse_field(text: str) -> TypeField:
    if text.startswith("/"):
        # A JSON Pointer escapes "/" as "~1", and "~" as "~0".
        path = [step.replace("~1", "/").replace("~0", "~") for step in text[1:].split("/")]
    else:
        path = text.split(".")
    if path[0] == "$":
        raise InvalidTypeFrom("JSONPath is not supported: omit the $, as in body:event.type")
    has_valid_steps = all(step and step.isprintable() and step == step.strip() for step in path)
    if len(path) > MAX_PATH_DEPTH or not has_valid_steps:
        raise InvalidTypeFrom(
            f"put 1 to {MAX_PATH_DEPTH} field names without surrounding spaces after the colon, such as body:event.type"
        )
    return TypeField(tuple(path))
