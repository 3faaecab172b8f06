"""Escape untrusted text so that it stays on one line and cannot control the terminal."""

from __future__ import annotations

import unicodedata

_STEERS_NOTHING = "\u200c\u200d"
"""Zero-width joiners and non-joiners are needed in words and emoji. Other format characters, such as bidi overrides,
are escaped.
"""


def printable(text: str) -> str:
    """Escape line breaks, control characters and misleading format characters."""
    if text.isascii() and text.isprintable():
        return text
    return "".join(letter if _is_harmless(letter) else _escaped(letter) for letter in text)


def _is_harmless(letter: str) -> bool:
    return letter.isprintable() or letter in _STEERS_NOTHING or unicodedata.category(letter) == "Zs"


def _escaped(letter: str) -> str:
    return letter.encode("unicode_escape", "surrogatepass").decode("ascii") if letter != "\\" else letter
