"""Decide whether an event mentions a person, strictly enough to erase it.

A search finds any part of a word. A *mention* starts and ends at word boundaries. A word continues across one of
`.-@+`, so `ada@example.com` is not mentioned in `x.ada@example.com` or in `ada@example.com.au`.
An *identifier* has a digit or an `@`. Its letter case must match too, except within an email address.

A part of a word can still name the person, as in `user_4711.pdf` or in Japanese text, which has no spaces. Only a part
of a longer ID, such as `user_47110`, is known to be someone else.
"""

import re
import unicodedata
from collections.abc import Iterable, Iterator
from itertools import chain, product

from relay.domain.events.unicode import well_formed
from relay.domain.search.folding import decodings, fold, needles, original_span, spellings

MIN_DIGITS = 8

_CONTEXT_CHARACTERS = 40
_JOINERS = (".", "-", "@", "+")

_ESCAPE = re.compile(r"[.@+-]?(\\+u|%)[0-9a-f]{2}")
"""Matches an escape, which may stand for more of the word. Only a later decoding can tell."""

_SAME_RUN = re.compile(r"[a-z]{2}|[0-9]{2}")
"""Matches two letters or two digits. A change between them can start a suffix, as in `user_4711v2`."""

_ADDRESS_START = re.compile(r"[a-z0-9][.']?$")
"""Matches the characters before an email address that make it another one. `invite-` may be only a label."""

_ADDRESS = re.compile(r"[\w.+'%-]+(@|%40)[\w.-]+\.\w+")


def why_too_broad(text: str, *, is_reviewed: bool) -> str | None:
    """Return why the text would match strangers, or None. `is_reviewed` means that a user confirms the matches."""
    value = _value_of(text)
    if not any(map(str.isalnum, text.rpartition(":")[2])):  # A bare `user:` is a whole word in every `user:ID`.
        return "The value is blank. Give an ID, an email address or a phone number."
    if not any(map(str.isalpha, text)) and sum(map(str.isdigit, text)) < MIN_DIGITS:
        return f"A short number also matches amounts and other IDs. Add its field's name, as in '\"user_id\": {value}'."
    if not is_reviewed and not _is_identifier(value):
        return "A name, which has no digit or @, can match strangers. Check the matches in a terminal, without --yes."
    return None


def find_mention(text: str, *data: bytes, in_any_case: bool = False) -> tuple[str, str, str] | None:
    """Return the first mention of the text in `data`, between the characters before and after it, or None."""
    for decoded, folded, at, end in _occurrences(text, data):
        if _is_whole(folded, at, end):
            before, match = (part.encode(errors="surrogatepass") for part in (folded[:at], folded[at:end]))
            start, stop = original_span(decoded, before, match)
            if not (in_any_case or _has_right_case(text, decoded[start:stop])):
                continue
            shown = well_formed(decoded)
            return shown[:start][-_CONTEXT_CHARACTERS:], shown[start:stop], shown[stop:][:_CONTEXT_CHARACTERS]
    return None


def has_only_longer_ids(text: str, *data: bytes) -> bool:
    """Return whether `data` has the text, but each time as a part of another ID or address."""
    verdicts = {_is_in_longer_id(folded, at, end) for _, folded, at, end in _occurrences(text, data)}
    return verdicts == {True}


def _value_of(text: str) -> str:
    """Omit a JSON field's name."""
    return text.rpartition('":')[2].strip()


def _is_identifier(text: str) -> bool:
    return any(character == "@" or character.isdecimal() for character in _value_of(text))


def _has_right_case(text: str, match: str) -> bool:
    return not _is_identifier(text) or _cased_letters(match) in map(_cased_letters, spellings(text))


def _cased_letters(text: str) -> str:
    """Return the letters outside email addresses."""
    return "".join(filter(str.isalpha, _ADDRESS.sub("", unicodedata.normalize("NFC", text))))


def _occurrences(text: str, data: Iterable[bytes]) -> Iterator[tuple[str, str, int, int]]:
    """Yield each occurrence as a decoding of `data`, its folded form, and the start and end in that form."""
    wanted = [needle.decode(errors="surrogatepass").strip() for needle in needles(text)]
    for decoded, needle in product(chain.from_iterable(map(decodings, data)), wanted):
        folded = fold(decoded).decode(errors="surrogatepass")
        at = -1
        while (at := folded.find(needle, at + 1)) >= 0:
            yield decoded, folded, at, at + len(needle)


def _is_in_longer_id(folded: str, start: int, end: int) -> bool:
    before, match = folded[max(start - 3, 0) : start], folded[start:end]
    if _SAME_RUN.fullmatch(folded[end - 1 : end + 1]):
        return True
    if match.isdigit() or _ESCAPE.fullmatch(before):  # A phone number can follow its country code.
        return False
    if "@" in match:
        return bool(_ADDRESS_START.search(before))
    # Letters before an ID may be only a label, as in `olduser_4711`.
    return not _is_identifier(match) and bool(_SAME_RUN.fullmatch(before[-1:] + match[:1]))


def _is_whole(folded: str, start: int, end: int) -> bool:
    before, after = folded[max(start - 2, 0) : start], folded[end : end + 2]
    # An apostrophe joins `d'angelo@example.com`, but not `user_4711's`.
    previous = before[:-1] if before.endswith((*_JOINERS, "'")) else before[-1:]
    following = after[1:] if after.startswith(_JOINERS) else after[:1]
    return not (any(map(_is_in_word, previous + following)) or _ESCAPE.match(folded, end))


def _is_in_word(character: str) -> bool:
    """Return whether it is a letter, an accent, a digit, `_`, or a byte that may be a letter in another encoding."""
    return unicodedata.category(character).startswith(("L", "M", "N", "Pc", "Cs"))
