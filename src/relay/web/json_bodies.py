"""Validate JSON content types and decode JSON request bodies.

A body must be RFC 8259 JSON in UTF-8 without a byte order mark. Anything else raises `ProblemError`.
"""

import re
from collections.abc import Callable
from functools import lru_cache

import msgspec

from relay.domain.events.nesting import MAX_DEPTH, is_too_deep
from relay.domain.events.unicode import allow_lone_surrogates, find_invalid_utf8
from relay.web.errors import ErrorCode, reject

MAX_CONTENT_TYPE_LENGTH = 255

_TOKEN = r"[!#$%&'*+.^_`|~0-9A-Za-z-]+"  # noqa: S105 - RFC 9110's term, not a secret
# Matches charset=utf-8 or charset="utf-8".
_PARAMETER = rf"({_TOKEN})=({_TOKEN}|\"(?:[\t !#-\[\]-~]|\\[\t -~])*\")"
# Matches "application/json; charset=utf-8", and captures the type, the subtype and all the parameters.
# Each whitespace character can match in only one way, which prevents catastrophic backtracking.
_MEDIA_TYPE = re.compile(rf"({_TOKEN})/({_TOKEN})[ \t]*((?:;[ \t]*(?:{_PARAMETER}[ \t]*)?)*)")
_PARAMETERS = re.compile(_PARAMETER)
_BYTE_ORDER_MARK = b"\xef\xbb\xbf"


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


def decode_json[T](decode: Callable[[bytes], T], body: bytes) -> T:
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


def check_depth(body: bytes) -> None:
    """Raise `ProblemError` (`malformed`) if JSON is too deep to handle as Python objects."""
    if is_too_deep(body):
        raise reject(ErrorCode.MALFORMED, f"The JSON body is nested too deeply. The limit is {MAX_DEPTH:,} levels.")


def check_utf8(body: bytes) -> None:
    """Raise `ProblemError` (`malformed`) unless the whole body is UTF-8 without a byte order mark."""
    if body.isascii():
        return
    if body.startswith(_BYTE_ORDER_MARK):
        raise reject(
            ErrorCode.MALFORMED, "The body starts with a byte order mark, which JSON does not allow. Remove it."
        )
    if (offset := find_invalid_utf8(body)) is not None:
        raise reject(ErrorCode.MALFORMED, f"The body is not valid UTF-8 at byte {offset}.")


def decode_string(value: msgspec.Raw) -> str | None:
    """Return the value if it is a JSON string, or None if it is absent or of another type."""
    try:
        return _decode_string(bytes(value)) if value else None
    except msgspec.ValidationError:
        return None


_decode_string = allow_lone_surrogates(msgspec.json.Decoder(str).decode)
