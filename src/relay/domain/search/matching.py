"""Decide whether an event contains a search's text.

There are two passes:

1. Search the stored bytes for the text's usual spellings, such as its JSON escapes. This is cheap, and works even if
   the event has malformed escapes around the match.
2. Decode the event and "fold" it, which normalizes case and spacing. Search the result for the `needles`, which are the
   folded forms of the text.
"""

import json
import re
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Literal, NamedTuple

from relay.domain.search.folding import decodings, fold, needles, original_span
from relay.domain.search.words import INDEXED_BYTES, tokens, words

CONTEXT_BYTES = 40
"""Length of an excerpt on each side of a match."""

_ESCAPED_CONTEXT_BYTES = 8 * CONTEXT_BYTES
"""How many stored bytes to read on each side of a match.

They fill an excerpt even if each of its bytes is stored as a six-byte escape, and one escape is cut off.
"""

_ESCAPE = re.compile(rb"\\\\|\\u[dD][89abAB][0-9a-fA-F]{2}\\u[0-9a-fA-F]{4}|\\u[0-9a-fA-F]{4}")
"""Matches a character's JSON escape. It also matches an escaped backslash, which does not start one."""

_MAX_OCCURRENCES = 100
"""How many occurrences to examine in search of one that is not part of a longer word."""

_OVERLAP_BYTES = 16 * 1024
"""A large payload is searched in parts, which overlap by this much. It covers the longest text with all its escapes."""

_OPTIONAL_ESCAPES = (
    "",
    "<>&\u2028\u2029",  # Go and Rails
    "<>&='\u2028\u2029",  # Gson
    "<>&+'`\"",  # .NET
)
"""The characters that common JSON encoders write as Unicode escapes, although JSON does not require it."""

MatchField = Literal["event_id", "subject", "payload"]


class Match(NamedTuple):
    """The matching text and what surrounds it. `whole` is false for a part of a word."""

    field: MatchField
    before: str
    text: str
    after: str
    whole: bool = True


class SearchText:
    """A search's text, prepared for matching. `words` are the ones to look up in the index."""

    def __init__(self, text: str) -> None:
        self.words = words(tokens(text.encode()))
        self.needles = needles(text)
        self._spellings = _spellings(text)

    def find(self, field: MatchField, data: bytes, start: int = 0) -> Match | None:
        """Find the text in the `INDEXED_BYTES` from `start`. Prefer an occurrence that is a whole word."""
        part = data[start : start + INDEXED_BYTES + _OVERLAP_BYTES]
        if found := _best_occurrence(part.lower(), self._spellings):
            before = part[: found.at][-_ESCAPED_CONTEXT_BYTES:]
            matched = part[found.at : found.end]
            after = part[found.end :][:_ESCAPED_CONTEXT_BYTES]
            if field == "payload":
                before, matched, after = map(_unescape_visible, (before, matched, after))
            return _excerpt(field, before, matched, after, whole=found.whole)
        for text in decodings(part):
            folded = fold(text)
            if found := _best_occurrence(folded, self.needles):
                at, end = original_span(text, folded[: found.at], folded[found.at : found.end])
                pieces = (piece.encode(errors="ignore") for piece in (text[:at], text[at:end], text[end:]))
                return _excerpt(field, *pieces, whole=found.whole)
        return None

    def has_folded_words(self, data: bytes) -> bool:
        """Return whether the data has all of the text's words, in any case and with any escapes."""
        # The last needle and the last decoding are the most fully decoded ones.
        wanted = words(tokens(self.needles[-1]))
        return bool(wanted) and wanted <= words(tokens(fold(decodings(data)[-1])))


class _Occurrence(NamedTuple):
    at: int
    end: int
    whole: bool


def _spellings(text: str) -> list[bytes]:
    """Return the byte strings that stand for the text, in lowercase."""
    found = [text]
    for only_ascii in (True, False):
        # Map each character to its JSON form, without the quotes.
        escapes = {ord(character): json.dumps(character, ensure_ascii=only_ascii)[1:-1] for character in set(text)}
        found.append(text.translate(escapes | {ord("/"): "\\/"}))  # PHP also escapes slashes.
        for optional in _OPTIONAL_ESCAPES:
            code_points = {code: f"\\u{code:04x}" for code in map(ord, optional)}
            found.append(text.translate(escapes | code_points))
    return list(dict.fromkeys(spelling.encode().lower() for spelling in found))


def _best_occurrence(data: bytes, wanted: Iterable[bytes]) -> _Occurrence | None:
    """Return the first occurrence that is a whole word, or else the first of any kind."""
    first = None
    for occurrence in islice(_occurrences(data, wanted), _MAX_OCCURRENCES):
        if occurrence.whole:
            return occurrence
        first = first or occurrence
    return first


def _occurrences(data: bytes, wanted: Iterable[bytes]) -> Iterator[_Occurrence]:
    for spelling in wanted:
        at = -1
        while (at := data.find(spelling, at + 1)) >= 0:
            end = at + len(spelling)
            is_inside_word = data[max(at - 1, 0) : at].isalnum() or data[end : end + 1].isalnum()
            yield _Occurrence(at, end, not is_inside_word)


def _unescape_visible(data: bytes) -> bytes:
    """Replace the JSON escapes of visible characters with the characters. Keep all other escapes."""

    def decode(escape: re.Match[bytes]) -> bytes:
        character: str = json.loads(b'"' + escape[0] + b'"')
        return character.encode() if character.isprintable() and character != "\\" else escape[0]

    return _ESCAPE.sub(decode, data)


def _excerpt(field: MatchField, before: bytes, text: bytes, after: bytes, *, whole: bool) -> Match:
    return Match(field, _printable(before[-CONTEXT_BYTES:]), _printable(text), _printable(after[:CONTEXT_BYTES]), whole)


def _printable(data: bytes) -> str:
    return "".join(character if character.isprintable() else " " for character in data.decode(errors="ignore"))
