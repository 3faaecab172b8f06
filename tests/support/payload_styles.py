"""JSON formatting styles, and bodies that would change if they were parsed and serialized again.

They expose any code that hashes, stores or signs something other than the original bytes.
"""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

MAX_PAYLOAD_BYTES = 1_048_576
"""The default of `RELAY_MAX_PAYLOAD_BYTES`."""

BYTE_ORDER_MARK = b"\xef\xbb\xbf"


def _crlf(payload: Any) -> str:
    """Format with Windows line endings. The replacement is safe because JSON escapes newlines in strings."""
    return json.dumps(payload, indent=4, ensure_ascii=False).replace("\n", "\r\n")


STYLES: Mapping[str, Callable[[Any], str]] = {
    "compact": lambda payload: json.dumps(payload, separators=(",", ":"), ensure_ascii=False),
    "two-spaces": lambda payload: json.dumps(payload, indent=2, ensure_ascii=False),
    "four-spaces-crlf": _crlf,
    "sorted": lambda payload: json.dumps(payload, sort_keys=True),
    "all-escaped": lambda payload: json.dumps(payload, ensure_ascii=True).replace("/", r"\/"),
    "unicode": lambda payload: json.dumps(payload, ensure_ascii=False),
    "newline-at-the-end": lambda payload: json.dumps(payload) + "\n",
}
"""Functions that format a parsed payload, by style name."""


def restyled(body: bytes, style: str) -> bytes:
    """Return the same JSON in another style."""
    return STYLES[style](json.loads(body)).encode()


@dataclass(frozen=True, slots=True)
class Body:
    """A request body and its content type."""

    bytes: bytes
    content_type: str = "application/json"


def _json_of_size(size: int) -> bytes:
    """Return a JSON object of exactly `size` bytes."""
    frame = b'{"s": "%b"}'
    return frame % (b"x" * (size - len(frame % b"")))


UNUSUAL_JSON: Mapping[str, Body] = {
    "duplicate keys": Body(b'{"a": 1, "b": {"c": 1, "c": 2}, "a": 2}'),
    "whole-number floats": Body(b'{"a": 1.0, "b": 1.10, "c": 100.00, "d": 1E2, "e": 1e+2}'),
    "numbers outside the float range": Body(b'{"a": 1e400, "b": -1E400, "c": 1e-400}'),
    "negative zeros": Body(b'{"a": -0, "b": -0.0, "c": -0e0}'),
    "25 digits": Body(b'{"a": 1234567890123456789012345, "b": -9007199254740993, "c": 0.1234567890123456789012345}'),
    "escaped lone surrogates": Body(rb'{"a": "\ud800", "b": "\udc00\ud800", "\uDBFF": "\ud83d\ude00"}'),
    "escaped NUL characters": Body(rb'{"a": "\u0000", "b\u0000": "x\u0000y"}'),
    "unnecessary escapes": Body(rb'{"\u0061": "\/\u002f\u001B\u001b\u00e9"}'),
    "unescaped Unicode": Body('{"a": "é e\u0301 😀 \u202e \u2028 \u2029 \ufeff \x7f"}'.encode()),
    "whitespace everywhere": Body(b'{\t"a"\r\n:\n 1 ,\r"b": [ ] , "c" : { } }'),
    "key order": Body(b'{"z": 1, "10": 1, "9": 1, "a": 1, "": 1, "__proto__": 1, "constructor": 1}'),
    "empty object": Body(b"{}"),
    "a list": Body(b"[1.0, 1.0, []]"),
    "null": Body(b"null"),
    "a bare number": Body(b"-0.0"),
    "a bare string": Body(rb'"\u0022"'),
    "depth": Body(b"[" * 500 + b"]" * 500),
    "JSON media type with a suffix": Body(b'{"a":1.0}', "application/vnd.example+json; charset=UTF-8"),
}
"""JSON values without surrounding whitespace, so their bytes are the same alone and inside a batch."""

UNUSUAL_TEXT: Mapping[str, Body] = {
    "surrounding whitespace": Body(b' \t\r\n{"a": 1} \n\n'),
    "plain text": Body("naïve text, no JSON\r\n".encode(), "text/plain; charset=utf-8"),
    "a form": Body(b"a=1&b=%7B%7D&a=2", "application/x-www-form-urlencoded"),
    "broken JSON": Body(b'{"a": NaN, "b": 01,}', "application/json"),
    "a NUL byte": Body(b"a\x00b", "application/octet-stream"),
    "exactly the largest": Body(_json_of_size(MAX_PAYLOAD_BYTES)),
}
"""UTF-8 text that is not exactly one JSON value, or is too large for a batch."""

UNUSUAL_BYTES: Mapping[str, Body] = {
    "latin-1": Body("café".encode("latin-1"), "text/plain; charset=iso-8859-1"),
    "JSON in latin-1": Body('{"a": "é"}'.encode("latin-1"), "application/json; charset=iso-8859-1"),
    "JSON in UTF-16": Body('{"a": "é"}'.encode("utf-16"), "application/json; charset=utf-16"),
    "every byte": Body(bytes(range(256)) * 16, "application/octet-stream"),
    "truncated UTF-8 sequence": Body(b'{"a": "\xf0\x9f\x98"}', "application/json"),
    "a surrogate as bytes": Body(b'{"a": "\xed\xa0\x80"}', "application/json"),
    "gzip": Body(bytes.fromhex("1f8b08000000000002ff4bcc4d05003e8be8cc04000000"), "application/gzip"),
}
"""Bodies that are not valid UTF-8."""

WITH_BOM = Body(BYTE_ORDER_MARK + b'{"a": 1}')
EMPTY = Body(b"", "application/octet-stream")
