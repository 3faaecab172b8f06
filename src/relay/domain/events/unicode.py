"""Handle invalid Unicode in a payload, with little memory beyond the payload's own."""

from __future__ import annotations

import codecs
import io
import re
from collections.abc import Callable
from typing import TypeVar

import msgspec

T = TypeVar("T")

# Match a high surrogate without a following low one, or a low surrogate without a preceding high one. The text must not
# contain escaped backslashes. Their common prefix comes first to speed up the search.
_HIGH_SURROGATE = rb"[89abAB][0-9a-fA-F]{2}"
_LOW_SURROGATE = rb"[c-fC-F]"
_LONE_SURROGATE_START = re.compile(
    rb"\\u(?=[dD](?:%b(?!\\u[dD]%b)|%b(?<!\\u[dD]%b\\u[dD]%b)[0-9a-fA-F]{2}))"
    % (_HIGH_SURROGATE, _LOW_SURROGATE, _LOW_SURROGATE, _HIGH_SURROGATE, _LOW_SURROGATE)
)
_LONE_SURROGATE = re.compile(_LONE_SURROGATE_START.pattern + rb"....")
_MASK = rb"\u0000" + b"\x7f"
# A surrogate that is not followed by a low one, or is low itself, so that no pair is split.
_PART_END = re.compile(
    rb"\\u[dD](?:%b(?!\\u[dD]%b)|%b[0-9a-fA-F]{2})" % (_HIGH_SURROGATE, _LOW_SURROGATE, _LOW_SURROGATE)
)


def find_invalid_utf8(text: bytes, part_bytes: int = 65_536) -> int | None:
    """Return the offset of the first invalid byte. Decoding all the text could take five times its size."""
    start = 0
    try:
        while start < len(text):
            end = start + part_bytes
            start += codecs.utf_8_decode(text[start:end], "strict", end >= len(text))[1]
    except UnicodeDecodeError as error:
        return start + error.start
    return None


def replace_lone_surrogates(text: bytes, part_bytes: int = 65_536) -> bytes:
    """Replace each unpaired UTF-16 surrogate escape in JSON text with the equally long escape for U+FFFF."""
    return _substitute(_LONE_SURROGATE, rb"\\uffff", text, part_bytes)


def mask_lone_surrogates(text: bytes) -> bytes:
    """Make msgspec accept unpaired surrogates, in a way that can be undone. An affected string contains a NUL."""
    text = text.replace(_MASK, rb"\u0000\u007f")
    return _substitute(_LONE_SURROGATE_START, b"\\" + _MASK, text, 65_536)


def unmask_lone_surrogates(text: bytes) -> bytes:
    return text.replace(_MASK, rb"\u")


def _substitute(pattern: re.Pattern[bytes], replacement: bytes, text: bytes, part_bytes: int) -> bytes:
    if b"\0" in text or not _PART_END.search(text):
        return text
    # Temporarily replace escaped backslashes with NUL bytes, which valid JSON never contains, so that every remaining
    # backslash starts an escape.
    escapes = text.replace(rb"\\", b"\0\0")
    # A substitution needs about 100 bytes for each match, so work on one part at a time.
    result, start = io.BytesIO(), 0
    while start < len(escapes):
        boundary = _PART_END.search(escapes, start + part_bytes)
        end = boundary.end() if boundary else len(escapes)
        result.write(pattern.sub(replacement, escapes[start:end]).replace(b"\0\0", rb"\\"))
        start = end
    return result.getvalue()


def allow_lone_surrogates(decode: Callable[[bytes], T]) -> Callable[[bytes], T]:
    """Wrap a msgspec decoder to accept unpaired UTF-16 surrogates, which it decodes as U+FFFF.

    RFC 8259 (section 8.2) permits them, but msgspec rejects them.
    """

    def wrapper(text: bytes) -> T:
        try:
            return decode(text)
        except msgspec.ValidationError:
            raise
        except msgspec.DecodeError:
            # The replacement has the same length, so offsets do not change. U+FFFF is not allowed in an idempotency
            # key, event type or CloudEvents attribute, so those values are rejected instead of silently altered.
            substituted = replace_lone_surrogates(text)
            if substituted == text:
                raise
            return decode(substituted)

    return wrapper
