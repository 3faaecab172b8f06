"""Estimate the cost of a schema's regular expressions, and recognize those that are not written in ECMA-262."""

from __future__ import annotations

import re

MAX_PATTERN_WEIGHT = 100_000
"""The weight of any pattern that is far too expensive for the event loop, or whose cost is unknown."""

_REPEATED = re.compile(r"\{([0-9]+)(?:,([0-9]*))?\}")
_UNKNOWN_COST = re.compile(r"\\[pP]|\{[0-9,]*[\s#]|[{,][0-9]{10}")
"""A Unicode property, which is slow to compile, or a repetition count with spaces, a comment or many digits."""

_BACKTRACKS = re.compile(r"\(\?<?[=!]|\\[1-9k]")
_TOKENS = re.compile(
    r"""
    \\.
    | (?P<native> \(\?[a-zA-Z]*s[a-zA-Z-]*[:)] | \[\^?\](?:\\.|[^][\\])*\] )
    | \[(?:\\.|[^]\\])*\]?
    """,
    re.VERBOSE | re.DOTALL,
)
"""An escape, a construct that needs the engine's own syntax, or an ordinary class."""

_BOUNDARIES = {
    r"\b": r"(?:(?<=\w)(?!\w)|(?<!\w)(?=\w))",
    r"\B": r"(?:(?<=\w)(?=\w)|(?<!\w)(?!\w))",
}
_BOUNDARY_OR_SKIPPED = re.compile(r"\\[bB]\{|\\.|\[(?:\\.|[^]\\])*\]?", re.DOTALL)
_NATIVE_CLASS = re.compile(r"\\.|(?P<start>\[\^?)(?P<members>\]?(?:\\.|[^]\\])*)", re.DOTALL)
_CLASS_OPERATOR = re.compile(r"(?P<operator>[][&~]|^-|(?<=[^\\]-)-)|\\.", re.DOTALL)
_CONTROL_ESCAPE = re.compile(r"\\c(?P<letter>[A-Za-z])|\\.", re.DOTALL)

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


def backtracks(pattern: str) -> bool:
    """Return whether the pattern seems to have a lookaround or a backreference."""
    return _BACKTRACKS.search(pattern) is not None


def needs_native_syntax(pattern: str) -> bool:
    """Return whether the pattern has `(?s)` or a class such as `[^]]`, which ECMA-262 mode accepts but misreads."""
    return any(token["native"] for token in _TOKENS.finditer(pattern))


def for_backtracking_engine(pattern: str) -> str:
    r"""Limit `\b`, `\d` and `\w` to ASCII where the compiler's ECMA-262 mode does not.

    It leaves `\b` as it is for this engine. It changes nothing in a backtracking pattern with an extension like `(?i)`.
    """
    pattern = _BOUNDARY_OR_SKIPPED.sub(lambda part: _BOUNDARIES.get(part[0], part[0]), pattern)
    return _with_ascii_classes(pattern) if backtracks(pattern) else pattern


def for_native_syntax(pattern: str) -> str:
    r"""Keep the meaning that 0.6.0 gave a pattern: `\cJ` works, and classes are ASCII and have no set operators."""
    pattern = _CONTROL_ESCAPE.sub(_as_hex_escape, pattern)
    return _with_ascii_classes(_NATIVE_CLASS.sub(_without_operators, pattern))


def _as_hex_escape(escape: re.Match[str]) -> str:
    return rf"\x{ord(escape['letter']) % 32:02x}" if escape["letter"] else escape[0]


def _without_operators(part: re.Match[str]) -> str:
    if not part["start"]:
        return part[0]
    return part["start"] + _CLASS_OPERATOR.sub(_escape_operator, part["members"])


def _escape_operator(member: re.Match[str]) -> str:
    return "\\" + member[0] if member["operator"] else member[0]


def _with_ascii_classes(pattern: str) -> str:
    parts: list[str] = []
    in_class = False
    for part in re.findall(r"\\?.", pattern, re.DOTALL):
        in_class = part == "[" or (in_class and part != "]")
        ranges = _ASCII_RANGES.get(part)
        if ranges is None:
            parts.append(part)
        elif in_class:
            if parts[-1] == "-":
                parts[-1] = r"\-"
            parts.append(ranges)
        else:
            parts.append(f"[{ranges}]")
    return "".join(parts)
