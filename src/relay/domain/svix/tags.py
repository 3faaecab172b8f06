"""A Svix message's tags, by which its lists can be filtered.

They are stored among the event's forwarded headers, so they are erased with the payload. They are never forwarded.
"""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

HEADER = "relay-tag"
MAX_BYTES = 4 * 1024

_decode = msgspec.json.Decoder(list[str]).decode


def read_tags(encoded: bytes) -> tuple[str, ...]:
    """Return the distinct tags in a JSON array. An invalid value counts as absent, because 0.4.0 accepts any."""
    if not encoded.startswith(b"[") or len(encoded) > MAX_BYTES:
        return ()
    try:
        return tuple(dict.fromkeys(map(storable_tag, _decode(encoded))))
    except (msgspec.DecodeError, UnicodeDecodeError):
        return ()


def storable_tag(tag: str) -> str:
    """Replace NUL, which PostgreSQL cannot store."""
    return tag.replace("\0", "\N{REPLACEMENT CHARACTER}")


def tags_as_headers(tags: Iterable[str]) -> tuple[tuple[str, str], ...]:
    return tuple((HEADER, tag) for tag in tags)
