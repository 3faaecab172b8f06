"""Escape untrusted text so that it stays on one line and cannot control the terminal."""

import unicodedata

_JOINERS = "\u200c\u200d"
"""The zero-width non-joiner and joiner. They are not escaped, because some languages and emoji need them."""


def printable(text: str) -> str:
    """Escape line breaks, control characters and misleading format characters."""
    if text.isascii() and text.isprintable():
        return text
    return "".join(char if _is_harmless(char) else _escaped(char) for char in text)


def _is_harmless(char: str) -> bool:
    # The category Zs holds the spaces, such as the no-break space.
    return char.isprintable() or char in _JOINERS or unicodedata.category(char) == "Zs"


def _escaped(char: str) -> str:
    return char.encode("unicode_escape", "surrogatepass").decode("ascii") if char != "\\" else char
