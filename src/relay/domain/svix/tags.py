"""A Svix message's tags, by which its lists can be filtered.

They are stored among the event's forwarded headers, so they are erased with the payload. They are never forwarded.
"""

from collections.abc import Iterable

import msgspec

from relay.domain.events import marks

HEADER = marks.TAG
MAX_BYTES = 4 * 1024
TOO_LARGE = "relay:tags-too-large"
"""Replaces tags that exceed `MAX_BYTES`. In SQL, `has_tag` matches it to any tag, so no list omits the message."""

_split = msgspec.json.Decoder(list[msgspec.Raw]).decode
_decode_text = msgspec.json.Decoder(str).decode


def read_tags(encoded: bytes) -> tuple[str, ...]:
    """Return the distinct tags in a JSON value. Any JSON value is valid.

    A value that is not an array is one tag, and null is none.
    """
    if len(encoded) > MAX_BYTES:
        return (TOO_LARGE,)
    values = map(bytes, _split(encoded)) if encoded.startswith(b"[") else [encoded]
    return tuple(dict.fromkeys(storable_tag(_as_text(value)) for value in values if value != b"null"))


def _as_text(value: bytes) -> str:
    """Decode a JSON string. Return any other value as it was written."""
    try:
        return _decode_text(value)
    except msgspec.DecodeError, UnicodeDecodeError:
        return value.decode(errors="replace")


def storable_tag(tag: str) -> str:
    """Replace NUL, which PostgreSQL cannot store."""
    return tag.replace("\0", "\N{REPLACEMENT CHARACTER}")


def tags_as_headers(tags: Iterable[str]) -> tuple[tuple[str, str], ...]:
    return tuple((HEADER, tag) for tag in tags)
