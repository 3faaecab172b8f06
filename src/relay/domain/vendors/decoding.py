"""Decode a vendor's forms and JSON: as UTF-8, or else in the declared charset, or else with Windows-1252."""

import re
from codecs import BOM_UTF8
from contextlib import suppress

from relay.domain.events.charsets import CHARSET, reading_codec
from relay.domain.events.unicode import WINDOWS_1252, find_invalid_utf8

JSON_START = re.compile(rb"(?:\xef\xbb\xbf)?\s*[\[{]")
"""The start of a JSON object or array, after an optional byte order mark."""

# Senders that declare one of these often send Windows-1252, as browsers do.
_UNRELIABLE_CHARSET = re.compile(r"utf.*|.*ascii|latin-?1|iso-8859-1")
DEFAULT_CHARSET = "cp1252"

# Maps the surrogate by which `surrogateescape` represents an invalid byte to that byte's character.
_INVALID_BYTES = {0xDC00 + byte: WINDOWS_1252[byte] for byte in range(0x80, 0x100)}


def declared_charset(content_type: str) -> str | None:
    """Return the charset to use for a content type, or None if it names none."""
    parameter = CHARSET.search(content_type)
    return usable_charset(parameter[1]) if parameter else None


def usable_charset(name: str) -> str:
    codec = reading_codec(name)
    return codec if codec and not _UNRELIABLE_CHARSET.fullmatch(codec) else DEFAULT_CHARSET


def decode_text(value: bytes, charset: str) -> str:
    """Decode UTF-8, or else a declared `charset`. Otherwise, keep the valid UTF-8 and read the rest as Windows-1252.

    No byte becomes a replacement character, which would merge different IDs and hide a subject from an erasure.
    """
    attempts = ("utf-8",) if charset == DEFAULT_CHARSET else ("utf-8", charset)
    for attempt in attempts:
        with suppress(UnicodeDecodeError):
            return value.decode(attempt)
    return value.decode(errors="surrogateescape").translate(_INVALID_BYTES)


def as_utf8(value: bytes, charset: str) -> bytes:
    return value if find_invalid_utf8(value) is None else decode_text(value, charset).encode()


def json_as_utf8(body: bytes, content_type: str) -> bytes:
    """Convert a body that starts like JSON. Return UTF-8 and any other body unchanged."""
    if not JSON_START.match(body) or find_invalid_utf8(body) is None:
        return body
    return decode_text(body.removeprefix(BOM_UTF8), declared_charset(content_type) or DEFAULT_CHARSET).encode()
