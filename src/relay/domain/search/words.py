"""Split events into the words that the search index holds. The stored index depends on these rules.

Words never decide whether an event matches. They decide how soon a search finds it, and whether the match counts as a
whole word.
"""

from __future__ import annotations

import re
import string
from collections.abc import Collection

from relay.domain.search.folding import decode_form, is_form

INDEXED_BYTES = 128 * 1024
"""Words are taken from this much of a payload."""

MIN_WORD_BYTES = 3

_ASSIGNED_ID = re.compile(r"evt_[0-9a-f]{32}")
"""An event ID that Relay generated. It is left out, because it has no words and another index finds it whole."""

_JOINERS = b"_-.@"
_TOKEN_BYTES = (string.ascii_letters + string.digits).encode() + _JOINERS + bytes(range(128, 256))
_SPACE_OUT = bytes(byte if byte in _TOKEN_BYTES else ord(" ") for byte in range(256)).lower()
"""A translation table that lowercases the bytes of tokens, and turns all others into spaces."""

_SPACE_JOINERS = bytes.maketrans(_JOINERS, b" " * len(_JOINERS))


def readable(event_id: str, content_type: str, payload: bytes) -> bytes:
    """Return the text that an event's words come from, with escapes decoded. A binary payload adds nothing."""
    text = payload[:INDEXED_BYTES]
    if b"\0" in text:
        text = b""
    if is_form(content_type):
        text = decode_form(text)
    if b"\\" in text:
        for escape in (b"\\\\", b"\\n", b"\\r", b"\\t"):
            text = text.replace(escape, b" ")
        # This codec decodes the \uXXXX escapes and leaves other backslashes alone.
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
    long_enough = set()
    for run in (*runs, *numbers):
        word = run.strip(_JOINERS)
        if len(word) >= MIN_WORD_BYTES:
            long_enough.add(word)
    return long_enough
