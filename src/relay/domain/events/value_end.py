"""Find where a value ends inside valid JSON, without building the value.

Each function takes the text from the start of a value or member name to the end of its container. It returns the
offset of the comma, colon or closing bracket that follows. For `[1,2] ,3]`, that is 6.

msgspec is the fastest at this, but reports the offset only in an error message. If a release of msgspec changes that
message, Relay uses a slower scan instead.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial

import msgspec

# A JSON string, with its quotes and escapes.
STRING_PATTERN = rb'"[^"\\]*+(?:\\.[^"\\]*+)*"'

_TRAILING_CHARACTERS = re.compile(r"trailing characters \(byte (\d+)\)")
_TOKEN = re.compile(STRING_PATTERN + rb"|(?P<opening>[\[{])|(?P<closing>[\]}])|(?P<separator>[,:])")
# The non-ASCII character shows whether an error's offset counts bytes.
_SAMPLE = memoryview('["é",2] ,3]'.encode())


def choose_finder(decode: Callable[[memoryview], object]) -> Callable[[memoryview], int]:
    """Use the errors of `decode` if they give the right offset for a sample. Otherwise scan."""
    return partial(_read_from_error, decode) if _read_from_error(decode, _SAMPLE) == _scan(_SAMPLE) else _scan


def _read_from_error(decode: Callable[[memoryview], object], text: memoryview) -> int:
    try:
        decode(text)
    except msgspec.DecodeError as error:
        if found := _TRAILING_CHARACTERS.search(str(error)):
            return int(found[1]) - 1  # The message counts bytes from 1.
    return _scan(text)


def _scan(text: memoryview) -> int:
    depth = 0
    for token in _TOKEN.finditer(text):
        if depth == 0 and token.lastgroup in ("closing", "separator"):
            return token.start()
        if token.lastgroup == "opening":
            depth += 1
        elif token.lastgroup == "closing":
            depth -= 1
    raise ValueError("The value is not inside a container.")


find_value_end = choose_finder(msgspec.json.Decoder(msgspec.Raw).decode)
