"""Measure how deeply JSON text is nested, without parsing it.

Python's parsers stop only when the C stack is nearly full, which takes tens of thousands of levels. Other code does not
survive such values: the schema validator overflows the stack, and indented output grows with the square of the depth.
Check `is_too_deep` before you pass a value to such code. A stored payload can have any depth.
"""

from itertools import accumulate

from relay.domain.events.lazy_json import outside_strings

MAX_DEPTH = 1_000

_PART_BYTES = 256
_BRACES_TO_BRACKETS = bytes.maketrans(b"{}", b"[]")
_OTHER_BYTES = bytes(set(range(256)).difference(b'"[]{}'))
_STEPS = {ord("["): 1, ord("]"): -1}


def is_too_deep(text: bytes, max_depth: int = MAX_DEPTH) -> bool:
    """Return whether JSON has more than `max_depth` levels of objects and arrays. Other text can get either result."""
    if len(text) <= 2 * max_depth:  # Each level takes two brackets.
        return False
    brackets, depth = _brackets(text), 0
    for start in range(0, len(brackets), _PART_BYTES):
        part = brackets[start : start + _PART_BYTES]
        opened = part.count(b"[")
        # Following each bracket is slow, so do it only if the part opens enough of them to pass the limit.
        if depth + opened > max_depth and depth + max(accumulate(map(_STEPS.__getitem__, part))) > max_depth:
            return True
        closed = len(part) - opened
        depth += opened - closed
    return False


def _brackets(text: bytes) -> bytes:
    """Return the brackets that are outside strings. A brace becomes a square bracket."""
    if b"\\" in text:
        # Without these two escapes, every quote opens or closes a string.
        text = text.replace(rb"\\", b"").replace(rb"\"", b"")
    # Most strings have no brackets. Removing them first leaves little to split.
    punctuation = text.translate(_BRACES_TO_BRACKETS, _OTHER_BYTES).replace(b'""', b"")
    return b"".join(outside_strings(punctuation))
