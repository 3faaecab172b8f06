"""Validate JSON content types and decode JSON request bodies.

A body must be RFC 8259 JSON in UTF-8 without a byte order mark. Anything else raises `ProblemError`.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import lru_cache
from typing import TypeVar

import msgspec

from relay.web.problems import ErrorCode, reject

T = TypeVar("T")

MAX_CONTENT_TYPE_LENGTH = 255

_TOKEN = r"[!#$%&'*+.^_`|~0-9A-Za-z-]+"  # noqa: S105 - RFC 9110's term, not a secret
_PARAMETER = rf"({_TOKEN})=({_TOKEN}|\"(?:[\t !#-\[\]-~]|\\[\t -~])*\")"
# Each whitespace character can match in only one way, which prevents catastrophic backtracking.
_MEDIA_TYPE = re.compile(rf"({_TOKEN})/({_TOKEN})[ \t]*((?:;[ \t]*(?:{_PARAMETER}[ \t]*)?)*)")
_PARAMETERS = re.compile(_PARAMETER)
_BYTE_ORDER_MARK = b"\xef\xbb\xbf"

# Match a high surrogate without a following low one, or a low surrogate without a preceding high one. The text must not
# contain escaped backslashes. Their common prefix comes first to speed up the search.
_HIGH_SURROGATE = rb"[89abAB][0-9a-fA-F]{2}"
_LOW_SURROGATE = rb"[c-fC-F]"
_LONE_SURROGATE = re.compile(
    rb"\\u[dD](?:%b(?!\\u[dD]%b)|%b(?<!\\u[dD]%b\\u[dD]%b)[0-9a-fA-F]{2})"
    % (_HIGH_SURROGATE, _LOW_SURROGATE, _LOW_SURROGATE, _HIGH_SURROGATE, _LOW_SURROGATE)
)
# A surrogate that is not followed by a low one, or is low itself, so that no pair is split.
_PART_END = re.compile(
    rb"\\u[dD](?:%b(?!\\u[dD]%b)|%b[0-9a-fA-F]{2})" % (_HIGH_SURROGATE, _LOW_SURROGATE, _LOW_SURROGATE)
)


@lru_cache(maxsize=256)
def json_content_type_error(value: bytes) -> str | None:
    """Return an error message unless the content type is `application/json` or a `+json` type, in UTF-8."""
    if len(value) > MAX_CONTENT_TYPE_LENGTH:
        return f"Content-Type can be at most {MAX_CONTENT_TYPE_LENGTH} characters long."
    media = _MEDIA_TYPE.fullmatch(value.decode("latin-1"))
    if media is None:
        return "Send JSON with Content-Type: application/json."
    kind, subtype = media[1].lower(), media[2].lower()
    if not subtype.endswith("+json") and (kind, subtype) != ("application", "json"):
        return "Send JSON with Content-Type: application/json."
    for name, text in _PARAMETERS.findall(media[3]):
        if name.lower() == "charset" and text.strip('"').lower() not in ("utf-8", "utf8"):
            return "JSON must be encoded as UTF-8. Omit the charset or set it to utf-8."
    return None


def decode_json(decode: Callable[[bytes], T], body: bytes) -> T:
    """Decode the body with a msgspec decoder. Raises `ProblemError` (`malformed`) or `msgspec.ValidationError`."""
    check_utf8(body)  # The decoder does not check the strings that it skips.
    try:
        return decode(body)
    except msgspec.ValidationError:
        raise
    except msgspec.DecodeError as error:
        reason = str(error).removeprefix("JSON is malformed: ")
        raise reject(ErrorCode.MALFORMED, f"The body is not valid JSON: {reason}.") from None
    except RecursionError:
        raise reject(ErrorCode.MALFORMED, "The JSON body is nested too deeply.") from None


def check_utf8(body: bytes) -> None:
    """Raise `ProblemError` (`malformed`) unless the whole body is UTF-8 without a byte order mark."""
    if body.isascii():
        return
    if body.startswith(_BYTE_ORDER_MARK):
        raise reject(
            ErrorCode.MALFORMED, "The body starts with a byte order mark, which JSON does not allow. Remove it."
        )
    try:
        body.decode()
    except UnicodeDecodeError as error:
        raise reject(ErrorCode.MALFORMED, f"The body is not valid UTF-8 at byte {error.start}.") from None


def replace_lone_surrogates(text: bytes, part_bytes: int = 65_536) -> bytes:
    """Replace each unpaired UTF-16 surrogate escape in JSON text with the equally long escape for U+FFFF."""
    if b"\0" in text:
        return text
    # Temporarily replace escaped backslashes with NUL bytes, which valid JSON never contains, so that every remaining
    # backslash starts an escape.
    escapes = text.replace(rb"\\", b"\0\0")
    # A substitution needs about 100 bytes for each match, so work on one part at a time.
    parts, start = [], 0
    while start < len(escapes):
        boundary = _PART_END.search(escapes, start + part_bytes)
        end = boundary.end() if boundary else len(escapes)
        parts.append(_LONE_SURROGATE.sub(rb"\\uffff", escapes[start:end]))
        start = end
    return b"".join(parts).replace(b"\0\0", rb"\\")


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


def decode_string(value: msgspec.Raw) -> str | None:
    """Return the value if it is a JSON string, or None if it is absent or of another type."""
    try:
        return _decode_string(bytes(value)) if value else None
    except msgspec.ValidationError:
        return None


_decode_string = allow_lone_surrogates(msgspec.json.Decoder(str).decode)
