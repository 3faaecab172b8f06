r"""Handle invalid UTF-8 and lone surrogates in a payload, one part at a time to save memory.

JSON escapes a character above U+FFFF as a high surrogate and then a low one, such as `\ud83d\ude00`. Either half by
itself is a lone surrogate. RFC 8259 (section 8.2) permits those, but msgspec rejects them. There are two remedies:

- Replacing turns each one into `\uffff`. Offsets stay the same, but the original value is lost.
- Masking turns each one into valid text that unmasking restores. The value survives, but offsets change.
"""

import codecs
import io
import re
from collections.abc import Callable

import msgspec

WINDOWS_1252 = "".join(bytes([code]).decode("cp1252", "ignore") or chr(code) for code in range(256))
"""The character of each byte in a form that is not UTF-8. The five unassigned bytes stay as in Latin-1."""

_PART_BYTES = 64 * 1024

# These match the four hex digits of an escape. They assume that the text has no escaped backslashes.
_HIGH = rb"[dD][89abAB][0-9a-fA-F]{2}"
_LOW = rb"[dD][c-fC-F][0-9a-fA-F]{2}"
_LONE_HIGH = rb"%b(?!\\u%b)" % (_HIGH, _LOW)
_LONE_LOW = rb"%b(?<!\\u%b\\u%b)" % (_LOW, _HIGH, _LOW)

_LONE_SURROGATE = re.compile(rb"\\u(?:%b|%b)" % (_LONE_HIGH, _LONE_LOW))
_LONE_SURROGATE_PREFIX = re.compile(rb"\\u(?=%b|%b)" % (_LONE_HIGH, _LONE_LOW))

_FINAL_SURROGATE = re.compile(rb"\\u(?:%b|%b)" % (_LONE_HIGH, _LOW))
"""Any surrogate except the first half of a pair. A part can end after it without splitting a pair."""

_SURROGATE = re.compile(r"[\ud800-\udfff]")

_MASK = rb"\u0000" + b"\x7f"
r"""An escaped NUL and a literal DEL. They replace the `\u` of a lone surrogate, so its digits become plain text."""

_ESCAPED_MASK = rb"\u0000\u007f"
"""The same two characters, in a spelling that unmasking leaves alone."""


def find_invalid_utf8(text: bytes, part_bytes: int = _PART_BYTES) -> int | None:
    """Return the offset of the first invalid byte. Decoding all the text could take five times its size."""
    start = 0
    try:
        while start < len(text):
            end = start + part_bytes
            is_last = end >= len(text)
            # A character that spans two parts is not consumed, so the next part starts with it.
            _, consumed = codecs.utf_8_decode(text[start:end], "strict", is_last)
            start += consumed
    except UnicodeDecodeError as error:
        return start + error.start
    return None


def well_formed(text: str) -> str:
    """Replace the surrogates in decoded text with U+FFFD, so that it can be encoded."""
    return _SURROGATE.sub("\N{REPLACEMENT CHARACTER}", text)


def replace_lone_surrogates(text: bytes, part_bytes: int = _PART_BYTES) -> bytes:
    """Replace each lone surrogate escape in JSON text with the equally long escape for U+FFFF."""
    return _substitute(_LONE_SURROGATE, rb"\uffff", text, part_bytes)


def mask_lone_surrogates(text: bytes) -> bytes:
    """Make msgspec accept lone surrogates, in a way that can be undone. An affected string contains a NUL."""
    text = text.replace(_MASK, _ESCAPED_MASK)  # The payload itself may contain the mask.
    return _substitute(_LONE_SURROGATE_PREFIX, _MASK, text, _PART_BYTES)


def unmask_lone_surrogates(text: bytes) -> bytes:
    return text.replace(_MASK, rb"\u")


def _substitute(pattern: re.Pattern[bytes], replacement: bytes, text: bytes, part_bytes: int) -> bytes:
    """Replace each match with the literal `replacement`. Text with a NUL byte is not JSON, and stays unchanged."""
    if b"\0" in text or not _FINAL_SURROGATE.search(text):
        return text
    # Temporarily replace escaped backslashes with NUL bytes, which valid JSON never contains, so that every remaining
    # backslash starts an escape.
    escapes = text.replace(rb"\\", b"\0\0")
    template = replacement.replace(b"\\", rb"\\")  # `sub` interprets backslashes.
    # A substitution needs about 100 bytes for each match, so work on one part at a time.
    result, start = io.BytesIO(), 0
    while start < len(escapes):
        boundary = _FINAL_SURROGATE.search(escapes, start + part_bytes)
        end = boundary.end() if boundary else len(escapes)
        result.write(pattern.sub(template, escapes[start:end]).replace(b"\0\0", rb"\\"))
        start = end
    return result.getvalue()


def allow_lone_surrogates[T](decode: Callable[[bytes], T]) -> Callable[[bytes], T]:
    """Wrap a msgspec decoder to accept lone surrogates, which it decodes as U+FFFF."""

    def wrapper(text: bytes) -> T:
        try:
            return decode(text)
        except msgspec.ValidationError:  # This subclass of `DecodeError` means a wrong type, not wrong syntax.
            raise
        except msgspec.DecodeError:
            # The replacement has the same length, so offsets do not change. U+FFFF is not allowed in an idempotency
            # key, event type or CloudEvents attribute, so those values are rejected instead of silently altered.
            substituted = replace_lone_surrogates(text)
            if substituted == text:
                raise
            return decode(substituted)

    return wrapper
