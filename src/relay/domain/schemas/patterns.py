"""Estimate the cost of a schema's regular expressions, and keep their meaning the same in both engines."""

from __future__ import annotations

import re

MAX_PATTERN_WEIGHT = 100_000
"""The weight of any pattern that is far too expensive for the event loop, or whose cost is unknown."""

_REPEATED = re.compile(r"\{([0-9]+)(?:,([0-9]*))?\}")
_UNKNOWN_COST = re.compile(r"\\[pP]|\{[0-9,]*[\s#]|[{,][0-9]{10}")
"""A Unicode property, which is slow to compile, or a repetition count with spaces, a comment or many digits."""

_BACKTRACKS = re.compile(r"\(\?<?[=!]|\\[1-9k]")
_ASCII_RANGES = {
    r"\d": "0-9",
    r"\D": "\\x00-/:-\U0010ffff",
    r"\w": "_A-Za-z0-9",
    r"\W": "\\x00-/:-@\\x5b-\\x5e`\\x7b-\U0010ffff",
}


def pattern_weight(pattern: str) -> int:
    """Bound a pattern's cost by its length times each `{m,n}` count, as if all repetitions were nested."""
    if _UNKNOWN_COST.search(pattern):
        return MAX_PATTERN_WEIGHT
    weight = 1 + len(pattern)
    for minimum, maximum in _REPEATED.findall(pattern):
        weight = min(weight * max(int(minimum), int(maximum or 0), 1), MAX_PATTERN_WEIGHT)
    return weight


def with_ascii_classes(pattern: str) -> str:
    r"""Limit `\d` and `\w` to ASCII, as in ECMA-262. The compiler does so itself, unless the pattern backtracks."""
    if not _BACKTRACKS.search(pattern):
        return pattern
    parts: list[str] = []
    in_class = False
    for each in re.findall(r"\\?.", pattern, re.DOTALL):
        in_class = each == "[" or (in_class and each != "]")
        ranges = _ASCII_RANGES.get(each)
        if ranges and in_class and parts[-1] == "-":
            parts[-1] = r"\-"
        parts.append(each if ranges is None else ranges if in_class else f"[{ranges}]")
    return "".join(parts)
