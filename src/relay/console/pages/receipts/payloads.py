"""Format a payload as indented JSON, raw text or hex.

Indenting changes only whitespace, so numbers and key order are preserved. Invisible characters are shown as code
points. The output size is bounded.
"""

from __future__ import annotations

import json
import re
import unicodedata
from collections.abc import Iterator
from dataclasses import dataclass

MOST_SHOWN = 64 * 1024

MOST_HEX = 4 * 1024

_DEEPEST = 64
_MOST_PRETTY = 4 * MOST_SHOWN
_HEX_ROW = 16

_TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|[\[\]{},:]|[^\s\[\]{},:"]+')
_STEERS = {"Cc", "Cf", "Co", "Cs", "Zl", "Zp"}
_HARMLESS = "\t\n\r\u200c\u200d"


@dataclass(frozen=True, slots=True)
class Shown:
    """A payload of `size` bytes, of which `shown` are displayed: `pretty` for JSON, `raw` for text, otherwise `hex`."""

    size: int
    shown: int
    pretty: str | None = None
    raw: str | None = None
    hex: str | None = None

    @property
    def is_whole(self) -> bool:
        return self.shown == self.size


def shown(body: bytes) -> Shown:
    part = body[:MOST_SHOWN]
    text = _text(part, is_whole=len(part) == len(body))
    if text is None:
        part = body[:MOST_HEX]
        return Shown(len(body), len(part), hex="\n".join(_hex(part)))
    pretty = _pretty(text) if len(part) == len(body) else None
    return Shown(len(body), len(part), pretty=None if pretty is None else visible(pretty), raw=visible(text))


def visible(text: str) -> str:
    """Replace control and formatting characters, such as bidirectional overrides, with their code points."""
    if text.isascii() and text.isprintable():
        return text
    return "".join(each if _is_harmless(each) else f"[U+{ord(each):04X}]" for each in text)


def _is_harmless(letter: str) -> bool:
    return letter in _HARMLESS or unicodedata.category(letter) not in _STEERS


def _text(part: bytes, *, is_whole: bool) -> str | None:
    """Decode UTF-8, or return None for binary data. A truncated payload may end inside a character."""
    for cut in range(1 if is_whole else 4):
        try:
            text = part[: len(part) - cut].decode()
        except UnicodeDecodeError:
            continue
        return None if "\0" in text else text
    return None


def _pretty(text: str) -> str | None:
    """Indent JSON. Return None if the text is not JSON, is nested too deeply or would become too long."""
    try:
        json.loads(text, parse_int=str, parse_float=str, parse_constant=_refuse)
    except (ValueError, RecursionError):
        return None
    made: list[str] = []
    size = 0
    for piece in _laid_out(_TOKEN.findall(text)):
        size += len(piece)
        if size > _MOST_PRETTY:
            return None
        made.append(piece)
    return "".join(made)


def _refuse(name: str) -> str:
    raise ValueError(name)


def _laid_out(label: list[str]) -> Iterator[str]:
    """Yield the tokens unchanged, with new whitespace between them."""
    depth, before = 0, ","
    for word in label:
        if word in ("]", "}"):
            depth -= 1
            if before not in ("[", "{"):
                yield _line(depth)
        elif depth and before in ("[", "{", ","):
            yield _line(depth)
        yield f"{word} " if word == ":" else word
        depth += word in ("[", "{")
        before = word


def _line(depth: int) -> str:
    return "\n" + "  " * min(depth, _DEEPEST)


def _hex(part: bytes) -> Iterator[str]:
    for start in range(0, len(part), _HEX_ROW):
        row = part[start : start + _HEX_ROW]
        letters = "".join(chr(each) if 32 <= each < 127 else "." for each in row)
        yield f"{start:06x}  {row.hex(' '):<{3 * _HEX_ROW - 1}}  {letters}"
