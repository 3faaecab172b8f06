"""Remove the differences that a search ignores: escapes, case and spacing."""

from __future__ import annotations

import json
import re
import unicodedata
from urllib.parse import unquote_to_bytes

WHITESPACE = " \t\n\r\v\f"

DOT_ABOVE = "\u0307"
"""Outside Turkish, the lowercase of a dotted capital I is `i` and this mark."""

SAME_LETTERS = {"\N{LATIN SMALL LETTER DOTLESS I}": "i", **dict(zip("άέήίόύώ", "αεηιουω", strict=True))}
"""Letters that share a capital, although Unicode's case folding keeps them apart. Greek capitals omit the accent."""

_JSON_PUNCTUATION = "{}[]:,"
_STRAY_BACKSLASH = re.compile(r'\\(?!u[0-9a-fA-F]{4}|["/bfnrt])')
_BACKSLASHES = re.compile(r"\\\\+")
_PRINTED_CODE_POINT = re.compile(r"\\\\|\\x([0-9a-f]{2})|\\U000([0-9a-f]{5})|\[U\+([0-9A-F]{4,5})\]")
"""An invisible character as the CLI or a page prints it, or an escaped backslash, which starts none."""

_parse_json = json.JSONDecoder(strict=False).decode


def is_form(content_type: str) -> bool:
    return content_type.lower().startswith("application/x-www-form-urlencoded")


def decode_form(data: bytes) -> bytes:
    return unquote_to_bytes(data.replace(b"+", b" "))


def decodings(data: bytes, *, in_form: bool) -> list[str]:
    """Return the data as text, and again after each step of decoding: the form, JSON, and JSON within JSON strings."""
    found = [data.decode(errors="surrogateescape")]
    if in_form:
        found.append(decode_form(data).decode(errors="surrogateescape"))
    text = found[-1]
    if "\\" in text:
        found.append(_unescape(text))
    if "\\\\" in text:
        found.append(_unescape(_BACKSLASHES.sub(r"\\", text)))
    return found


def needles(text: str) -> list[bytes]:
    """Return the folded strings to look for: the text as typed, with composed accents, and without printed escapes."""
    visible = _PRINTED_CODE_POINT.sub(lambda it: chr(int(it[it.lastindex], 16)) if it.lastindex else it[0], text)
    # Whitespace alone would match the spaces that `fold` adds.
    decoded = [spelling for spelling in (visible, _unescape(visible)) if spelling.strip(WHITESPACE)]
    return list(dict.fromkeys(map(fold, (text, unicodedata.normalize("NFC", text), *decoded))))


def _unescape(text: str) -> str:
    """Decode JSON's escapes, and keep any other backslash."""
    text = _STRAY_BACKSLASH.sub(r"\\u005c", text.replace("\\\\", "\\u005c"))
    return str(_parse_json('"' + text.replace('\\"', '"').replace('"', '\\"') + '"'))


def fold_case(text: str) -> str:
    text = text.casefold()
    if not text.isascii():
        for letter, same in SAME_LETTERS.items():
            text = text.replace(letter, same)
    return text.replace(f"i{DOT_ABOVE}", "i")


def fold(text: str) -> bytes:
    """Fold case, put spaces around JSON's punctuation, and shorten all whitespace to one space."""
    text = fold_case(text)
    for mark in _JSON_PUNCTUATION:
        text = text.replace(mark, f" {mark} ")
    # The two dots keep a space at either end.
    return b" ".join(f".{text}.".encode(errors="surrogatepass").split())[1:-1]


def original_span(text: str, before: bytes, part: bytes) -> tuple[int, int]:
    """Return the positions in a text of the `part` that follows `before` in its folded form."""
    skipped = _solid_bytes(before)
    start = _position(text, skipped)
    return start, max(start, _position(text, skipped + _solid_bytes(part) - 1) + 1)


def _position(text: str, skipped: int) -> int:
    """Find by bisection the character that follows a number of solid bytes."""
    low, high = 0, len(text)
    while high - low > 1:
        middle = (low + high) // 2
        size = _solid_bytes(fold(text[low:middle]))
        if size <= skipped:
            low, skipped = middle, skipped - size
        else:
            high = middle
    return low


def _solid_bytes(folded: bytes) -> int:
    """Count the bytes that folding produces whatever their neighbors are."""
    return len(folded.replace(DOT_ABOVE.encode(), b"")) - folded.count(b" ")
