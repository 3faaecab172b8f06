"""Check JSON files against RFC 8259 and convert them to UTF-8.

Values are never serialized again, so numbers, key order and whitespace stay as they were written.
"""

from __future__ import annotations

import json
import re
import unicodedata
from collections.abc import Iterator
from typing import NoReturn

import msgspec

from relay.domain.files.text import InvalidFile, decode_lossy, decode_text, position

_WHITESPACE = re.compile(r"[ \t\r\n]*")
_BETWEEN_EVENTS = re.compile(r"[ \t\r\n\ufeff]*")
"""Files that were concatenated have a byte order mark at each joint."""
_BETWEEN_ITEMS = re.compile(r"[ \t\r\n,]*")
# Finds NaN or Infinity as group 1. Strings match too, so that their content is skipped.
_STRING_OR_CONSTANT = re.compile(r'"(?:[^"\\]|\\.)*+"|(NaN|-?Infinity)')

_QUOTES = "'\u2018\u2019\u201c\u201d\u201e"
# Skips whitespace, comments and a Markdown fence, and then matches the start of an array or an object. It tolerates
# common mistakes, such as single quotes and unquoted names.
_JSON_START = re.compile(
    rf"""
    (?: \s | //[^\r\n]* | /\*.*?\*/ | ```(?:json)? )*+
    (?: \[ [\s\[]*+ (?: [{{"{_QUOTES}] | (?: -?[0-9.]++ | true | false | null ) \s*+ , | NaN | -?Infinity )
      | \{{ \s*+ (?: ["{_QUOTES}}}] | /[/*] | \w++ \s*+ : | \Z ) )
    """,
    re.VERBOSE | re.DOTALL,
)
_START_BYTES = 4096
# A JSON string whose text starts with a bracket or a brace.
_QUOTED_JSON_START = re.compile(rb'\s*+"(?: |\\[nrt])*+[\[{]')

_MISTAKES = (
    (re.compile(r"NaN|-?Infinity"), "JSON does not allow {}. Use null or a string."),
    (re.compile(r"(?:True|False|None|undefined)\b"), "JSON does not allow {}. Use true, false or null."),
    (re.compile("```"), "the JSON is inside a Markdown code fence. Remove the lines with {}."),
    (re.compile(r"//|/\*|#"), "JSON does not allow comments. Remove this one."),
    (re.compile(f"[{_QUOTES}]"), 'JSON strings need straight double quotes ("), not {}.'),
)
# Maps the standard library's error messages to Relay's words for the expected text.
_EXPECTED = {
    "Expecting value": "a JSON value",
    "Expecting property name enclosed in double quotes": "a property name in double quotes",
    "Expecting ',' delimiter": "a comma or a closing bracket",
    "Expecting ':' delimiter": "a colon",
}
_TRAILING_COMMA = re.compile(r",[ \t\r\n]*[\]}]")


class _NonFiniteNumber(Exception):
    """The parser found NaN or Infinity."""


def _reject_constant(name: str) -> NoReturn:
    raise _NonFiniteNumber(name)


# Numbers stay text, because only their syntax matters and Python limits the length of integers.
_decoder = json.JSONDecoder(parse_int=str, parse_float=str, parse_constant=_reject_constant)


def decode_json(data: bytes) -> bytes:
    """Return the file's single JSON value in UTF-8 without a byte order mark. Raise `InvalidFile`."""
    text = decode_text(data)
    start = _skip(_WHITESPACE, text, 0)
    if start == len(text):
        raise InvalidFile("the input is empty, but it must contain a JSON value.")
    end = _skip(_WHITESPACE, text, _value_end(text, start))
    if text.startswith(("{", "["), end):
        raise InvalidFile("a second JSON value starts here, but only one is allowed.", *position(text, end))
    if end < len(text):
        raise InvalidFile(_unexpected(text, end, "the end of the input"), *position(text, end))
    return text.encode()


def decode_batch(data: bytes) -> list[bytes]:
    """Return each event in UTF-8. Raise `InvalidFile`.

    The file is a sequence of JSON values, each on any number of lines. An array stands for its items.
    """
    text = decode_text(data)
    events: list[str] = []
    start = _skip(_BETWEEN_EVENTS, text, 0)
    while start < len(text):
        if text[start] == ",":
            detail = "events can be separated by commas only in an array. Remove the comma, or enclose them in [ ]."
            raise InvalidFile(detail, *position(text, start))
        try:
            end = _value_end(text, start)
        except InvalidFile as error:
            first_line, _ = position(text, start)
            if text[start] == "[" or first_line == error.line:
                raise
            # The parser notices an unclosed event only on a later line.
            detail = f"{error.detail} The event starts on line {first_line}."
            raise InvalidFile(detail, error.line, error.column) from None
        events += _items(text, start) if text[start] == "[" else [text[start:end]]
        start = _skip(_BETWEEN_EVENTS, text, end)
    return [event.encode() for event in events]


def looks_like_json(data: bytes) -> bool:
    """Return whether the data starts like a JSON object or array, unlike text such as `[INFO] started`."""
    return _JSON_START.match(decode_lossy(data[:_START_BYTES])) is not None


def is_encoded_twice(data: bytes) -> bool:
    """Return whether the data is a JSON string whose text is a JSON object or array."""
    if not _QUOTED_JSON_START.match(data):
        return False
    try:
        msgspec.json.decode(msgspec.json.decode(data, type=str), type=msgspec.Raw)
    except (msgspec.DecodeError, UnicodeError, RecursionError):
        return False
    return True


def _skip(pattern: re.Pattern[str], text: str, start: int) -> int:
    found = pattern.match(text, start)
    return found.end() if found else start


def _items(text: str, start: int) -> Iterator[str]:
    """Yield the items of the valid array that starts at `start`."""
    end = start + 1
    while text[start := _skip(_BETWEEN_ITEMS, text, end)] != "]":
        end = _value_end(text, start)
        yield text[start:end]


def _value_end(text: str, start: int) -> int:
    """Return the offset just past the JSON value that begins at `start`. Raise `InvalidFile`."""
    try:
        return _decoder.raw_decode(text, start)[1]
    except json.JSONDecodeError as error:
        offset, detail = _explain(text, error.pos, error.msg)
    except _NonFiniteNumber:
        offset = next(found.start() for found in _STRING_OR_CONSTANT.finditer(text, start) if found[1])
        detail = _unexpected(text, offset, "a JSON value")
    except RecursionError:
        offset, detail = start, "the JSON is nested too deeply."
    raise InvalidFile(detail, *position(text, offset))


def _explain(text: str, offset: int, message: str) -> tuple[int, str]:
    """Return the offset and the description of the mistake behind an error of the standard library's parser."""
    if message.startswith("Invalid control character"):
        if text[offset] in "\r\n":
            return offset, r"the string is not closed on this line. Add the closing quote, or write a line break as \n."
        return offset, rf"a string contains a tab or another control character. Write it as \u{ord(text[offset]):04x}."
    if message.startswith("Invalid \\"):
        return offset, r"a string contains an invalid escape sequence. Write a backslash as \\."
    if message.startswith("Unterminated string"):
        return offset, "the JSON is truncated: this string has no closing quote."
    last_nonblank = max(len(text[:offset].rstrip(" \t\r\n")) - 1, 0)
    # Python 3.13 reports the comma's offset. Earlier versions report the bracket's.
    for comma in (last_nonblank, offset):
        if _TRAILING_COMMA.match(text, comma):
            return comma, "JSON does not allow a trailing comma. Remove it."
    if offset == len(text):
        return last_nonblank + 1, "the JSON is truncated: the input ends before the value is complete."
    return offset, _unexpected(text, offset, _EXPECTED.get(message, "valid JSON"))


def _unexpected(text: str, offset: int, expected: str) -> str:
    """Describe the invalid text at `offset`: as a common mistake if it is one, or else by its first character."""
    for pattern, detail in _MISTAKES:
        if found := pattern.match(text, offset):
            return detail.format(found[0])
    character = text[offset]
    if character.isascii() and character.isprintable():
        return f"expected {expected}, but found {character!r}."
    name = unicodedata.name(character, "unprintable character").lower()
    return f"expected {expected}, but found U+{ord(character):04X} ({name})."
