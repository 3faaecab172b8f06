"""Decide whether an event contains a search's text, and split events into words.

Text matches as it was typed or escaped for JSON, and in a form also percent-encoded. Only ASCII letters ignore case.
Words never decide whether an event matches. They decide how soon a search finds it, and whether the match is whole.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from typing import Literal, NamedTuple
from urllib.parse import quote, quote_plus, unquote_to_bytes

INDEXED_BYTES = 128 * 1024
"""Words are taken from this much of a payload."""

MIN_WORD_BYTES = 3

CONTEXT_BYTES = 40
"""Length of an excerpt on each side of a match."""

_MAX_OCCURRENCES = 100
"""Number of occurrences to examine for one that stands alone."""

_ASSIGNED_ID = re.compile(r"evt_[0-9a-f]{32}")
"""Such an ID has no parts to search for, and the index of event IDs finds all of it."""

_JOINERS = b"_-.@"
_SPACE_OUT = bytes(b if b > 127 or chr(b).isalnum() or b in _JOINERS else 32 for b in range(256)).lower()
_SPACE_JOINERS = bytes.maketrans(_JOINERS, b" " * len(_JOINERS))

_OPTIONAL_ESCAPES = (
    "",
    "<>&\u2028\u2029",  # Go and Rails
    "<>&='\u2028\u2029",  # Gson
    "<>&+'`\"",  # .NET
)
"""The characters that common JSON encoders write as code points although they need not."""

MatchField = Literal["event_id", "subject", "payload"]


class Match(NamedTuple):
    """The matching text as the event spells it, and what surrounds it. `whole` is false for a part of a word."""

    field: MatchField
    before: str
    text: str
    after: str
    whole: bool = True


def is_form(content_type: str) -> bool:
    return content_type.lower().startswith("application/x-www-form-urlencoded")


def spellings(text: str, *, in_form: bool) -> list[bytes]:
    """Return the byte strings that stand for the text, in lowercase."""
    found = [text]
    for only_ascii in (True, False):
        escapes = {ord(each): json.dumps(each, ensure_ascii=only_ascii)[1:-1] for each in set(text)}
        found.append(text.translate(escapes | {ord("/"): "\\/"}))  # PHP
        for optional in _OPTIONAL_ESCAPES:
            code_points = {code: f"\\u{code:04x}" for code in map(ord, optional)}
            found.append(text.translate(escapes | code_points))
    if in_form:
        found += [quote(text, safe=""), quote_plus(text)]
    return list(dict.fromkeys(each.encode().lower() for each in found))


def find(field: MatchField, data: bytes, wanted: Iterable[bytes], start: int = 0) -> Match | None:
    """Find one of the spellings that begins in the `INDEXED_BYTES` from `start`. Prefer one that stands alone."""
    first = None
    for at, end in islice(_occurrences(data, wanted, start), _MAX_OCCURRENCES):
        if not (data[max(at - 1, 0) : at].isalnum() or data[end : end + 1].isalnum()):
            return _excerpt(field, data, at, end)
        first = first or _excerpt(field, data, at, end)._replace(whole=False)
    return first


def _occurrences(data: bytes, wanted: Iterable[bytes], start: int) -> Iterator[tuple[int, int]]:
    for spelling in wanted:
        window, at = data[start : start + INDEXED_BYTES + len(spelling)].lower(), -1
        while (at := window.find(spelling, at + 1)) >= 0:
            yield start + at, start + at + len(spelling)


def _excerpt(field: MatchField, data: bytes, at: int, end: int) -> Match:
    before, after = data[max(at - CONTEXT_BYTES, 0) : at], data[end : end + CONTEXT_BYTES]
    return Match(field, _printable(before), _printable(data[at:end]), _printable(after))


def _printable(data: bytes) -> str:
    return "".join(each if each.isprintable() else " " for each in data.decode(errors="ignore"))


def readable(event_id: str, content_type: str, payload: bytes) -> bytes:
    """Return the text that an event's words come from, with escapes decoded. A binary payload adds nothing."""
    text = payload[:INDEXED_BYTES]
    if b"\0" in text:
        text = b""
    if is_form(content_type):
        text = unquote_to_bytes(text.replace(b"+", b" "))
    if b"\\" in text:
        for escape in (b"\\\\", b"\\n", b"\\r", b"\\t"):
            text = text.replace(escape, b" ")
        decoded = text.decode(errors="replace").encode("raw_unicode_escape").decode("raw_unicode_escape", "replace")
        # UTF-16 joins the surrogate pairs.
        text = decoded.encode("utf-16", "surrogatepass").decode("utf-16", "replace").encode()
    return text if _ASSIGNED_ID.fullmatch(event_id) else b"%b %b" % (event_id.encode(), text)


def tokens(text: bytes) -> set[bytes]:
    """Return the lowercase runs of letters, digits, non-ASCII characters and `_-.@`."""
    return set(text.translate(_SPACE_OUT).split())


def words(runs: Collection[bytes]) -> set[bytes]:
    """Return tokens without their outer punctuation, and the numbers within them: `ord_1042.` has two words."""
    numbers = filter(bytes.isdigit, b" ".join(runs).translate(_SPACE_JOINERS).split())
    return {word for each in (*runs, *numbers) if len(word := each.strip(_JOINERS)) >= MIN_WORD_BYTES}
