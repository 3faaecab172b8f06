"""Remove the differences that a search ignores: escapes, case and spacing.

"Folding" normalizes case and spacing. A search folds each of a payload's `decodings`, and looks in them for the
`needles`, which are the folded forms of the search text. `original_span` then locates a match in the unfolded text.
"""

import json
import re
import unicodedata

WHITESPACE = " \t\n\r\v\f"

DOT_ABOVE = "\u0307"
"""Outside Turkish, the lowercase of a dotted capital I is `i` and this mark."""

SAME_LETTERS = {"\N{LATIN SMALL LETTER DOTLESS I}": "i", **dict(zip("άέήίόύώ", "αεηιουω", strict=True))}
"""Letters that share a capital, although Unicode's case folding keeps them apart. Greek capitals omit the accent."""

_JSON_PUNCTUATION = "{}[]:,"
# A backslash that does not start a JSON escape.
_STRAY_BACKSLASH = re.compile(r'\\(?!u[0-9a-fA-F]{4}|["/bfnrt])')
_BACKSLASHES = re.compile(r"\\\\+")
_PRINTED_CODE_POINT = re.compile(r"\\\\|\\x([0-9a-f]{2})|\\U000([0-9a-f]{5})|\[U\+([0-9A-F]{4,5})\]")
"""Matches the escapes with which the CLI and the pages print invisible characters, such as `[U+200B]`.

Each form has one group, for its hexadecimal digits. An escaped backslash is matched too, with no group, so that it is
not mistaken for the start of an escape.
"""

_parse_json = json.JSONDecoder(strict=False).decode


def decodings(data: bytes) -> list[str]:
    """Return the data as text, and again after each step of decoding: JSON, and JSON within JSON strings."""
    text = data.decode(errors="surrogateescape")
    texts = [text]
    if "\\" in text:
        texts.append(_unescape(text))
    if "\\\\" in text:  # Each level of JSON within a string doubles the backslashes, so reduce each run to one.
        texts.append(_unescape(_BACKSLASHES.sub(r"\\", text)))
    return texts


def spellings(text: str) -> list[str]:
    """Return the text as typed, with composed accents, and with escapes decoded."""
    with_characters = _PRINTED_CODE_POINT.sub(_decode_code_point, text)
    # Whitespace alone would match the spaces that `fold` adds.
    decoded = [each for each in (with_characters, _unescape(with_characters)) if each.strip(WHITESPACE)]
    return [text, unicodedata.normalize("NFC", text), *decoded]


def needles(text: str) -> list[bytes]:
    """Return the distinct folded spellings to look for, in order."""
    return list(dict.fromkeys(map(fold, spellings(text))))


def _decode_code_point(match: re.Match[str]) -> str:
    if match.lastindex is None:  # An escaped backslash stays as it is.
        return match[0]
    hex_digits = match[match.lastindex]
    return chr(int(hex_digits, 16))


def _unescape(text: str) -> str:
    """Decode JSON's escapes, and keep any other backslash."""
    # Turn the text into a valid JSON string, and parse that. First write each literal backslash as its code point.
    text = text.replace("\\\\", "\\u005c")
    text = _STRAY_BACKSLASH.sub(r"\\u005c", text)
    # Then escape every quote exactly once.
    text = text.replace('\\"', '"').replace('"', '\\"')
    return str(_parse_json(f'"{text}"'))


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
    # `split` drops whitespace at the ends. A temporary dot at each end preserves it.
    words = f".{text}.".encode(errors="surrogatepass").split()
    return b" ".join(words)[1:-1]


def original_span(text: str, before: bytes, match: bytes) -> tuple[int, int]:
    """Return the start and end indexes in `text` of a match that was found in `fold(text)`.

    `before` is the part of the folded text that precedes `match`.
    """
    first_byte = _count_stable_bytes(before)
    start = _character_index(text, first_byte)
    last_byte = first_byte + _count_stable_bytes(match) - 1
    end = _character_index(text, last_byte) + 1
    return start, max(start, end)


def _count_stable_bytes(folded: bytes) -> int:
    """Count the bytes of folded text other than spaces and `DOT_ABOVE`.

    Folding adds or removes those two depending on the neighboring characters. The other bytes are "stable": their
    number is the same whether a text is folded whole or in pieces.
    """
    return len(folded.replace(DOT_ABOVE.encode(), b"")) - folded.count(b" ")


def _character_index(text: str, offset: int) -> int:
    """Find by binary search the character of `text` that produces the stable byte at `offset` when it is folded."""
    low, high = 0, len(text)
    while high - low > 1:
        middle = (low + high) // 2
        left_size = _count_stable_bytes(fold(text[low:middle]))
        if left_size <= offset:
            low = middle
            offset -= left_size
        else:
            high = middle
    return low
