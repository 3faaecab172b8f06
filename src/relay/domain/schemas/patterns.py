"""Estimate the cost of a schema's regular expressions, and rewrite those that the compiler would misread.

The compiler is the library `jsonschema_rs`. It translates a pattern from ECMA-262, the syntax of JSON Schema, for one
of two Rust engines. One engine takes linear time. The other backtracks, and so supports lookarounds and backreferences.
A pattern's weight is its estimated cost.
"""

import re
from collections.abc import Iterator

MAX_PATTERN_WEIGHT = 100_000
"""The weight of any pattern that is far too expensive for the event loop, or whose cost is unknown."""

_REPEATED = re.compile(r"\{([0-9]+)(?:,([0-9]*))?\}")  # As in {3}, {3,} or {3,5}.
_UNKNOWN_COST = re.compile(r"\\[pP]|\{[0-9,]*[\s#]|[{,][0-9]{10}")
"""A Unicode property, which is slow to compile, or a repetition count with spaces, a comment or many digits."""

_BACKTRACKS = re.compile(r"\(\?<?[=!]|\\[1-9k]")  # As in (?=, (?<!, \1 or \k.
_TOKEN = re.compile(
    r"""
    \\.
    | (?P<bracket_class> \[\^?\](?:\\.|[^][\\])*\] )
    | \[(?:\\.|[^]\\])*\]?
    | \(\? (?P<flags_on>[a-zA-Z]*) (?:-(?P<flags_off>[a-zA-Z]*))? [:)]
    | .
    """,
    re.VERBOSE | re.DOTALL,
)
"""An escape, a class whose first member is `]`, any other class, flags such as `(?s)` or `(?i-s:`, or one character."""

_COMMENT_OR_TOKEN = re.compile(r"\#[^\n]* |" + _TOKEN.pattern, _TOKEN.flags)
_LEADING_BRACKET = re.compile(r"\]-?")
# A class that starts with `]`, the flag `s` or `x`, or an escaped angle bracket.
_RUST_SYNTAX_HINT = re.compile(r"\[\^?\]|\(\?[a-zA-Z]*[sx]|\\[<>]")

_ESCAPE = re.compile(r"\\.", re.DOTALL)
_ANGLE_BRACKETS = {r"\<": r"\x3c", r"\>": r"\x3e"}
"""JavaScript reads these escapes as brackets, and Rust as the start and end of a word."""

_UNTRANSLATED_PREFIX = "(?=)(?-x)"
"""A prefix that turns off the compiler's translation, without changing what the pattern matches.

The compiler does not translate a pattern that has both a lookaround and a flag.
"""

_BOUNDARIES = {
    r"\b": r"(?:(?<=\w)(?!\w)|(?<!\w)(?=\w))",
    r"\B": r"(?:(?<=\w)(?=\w)|(?<!\w)(?!\w))",
}
# This finds `\b` and `\B`. It also consumes `\b{`, other escapes and whole classes, so that they stay unchanged.
_BOUNDARY_OR_SKIPPED = re.compile(r"\\[bB]\{|\\.|\[(?:\\.|[^]\\])*\]?", re.DOTALL)
# This finds a control character such as `\cJ`. It also consumes other escapes, so that they stay unchanged.
_CONTROL_ESCAPE = re.compile(r"\\c(?P<letter>[A-Za-z])|\\.", re.DOTALL)

# The contents of a character class that equals each shorthand when only ASCII counts as digits and letters.
_ASCII_RANGES = {
    r"\d": "0-9",
    r"\D": "\\x00-/:-\U0010ffff",
    r"\w": "_A-Za-z0-9",
    r"\W": "\\x00-/:-@\\x5b-\\x5e`\\x7b-\U0010ffff",
}

_CASELESS_ASCII_RANGES = {
    **_ASCII_RANGES,
    r"\W": "\\x00-/:-@\\x5b-\\x5e`\\x7b-\u017e\u0180-\u2129\u212b-\U0010ffff",
}
"""Under `(?i)`, a range with the long s (U+017F) or the Kelvin sign (U+212A) would also match `s` or `k`."""

_IGNORES_CASE = re.compile(r"\(\?[a-zA-Z]*i")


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


def without_rust_syntax(pattern: str) -> str:
    r"""Rewrite the syntax that the compiler misreads: `[^]]`, `.` under `(?s)`, `(?x)` comments, `\<` and `\>`.

    In a pattern that needs Rust's syntax and also has a lookaround, a backreference or `\b`, `.` and `\s` can keep
    Rust's meaning.
    """
    if not _RUST_SYNTAX_HINT.search(pattern):
        return pattern
    if not backtracks(pattern):
        # This includes classes. In a pattern that backtracks, `in_native_syntax` already handles those.
        pattern = _ESCAPE.sub(lambda escape: _ANGLE_BRACKETS.get(escape[0], escape[0]), pattern)
    parts = []
    for token, flags in _tokens_with_flags(pattern):
        if token["bracket_class"]:
            # A hyphen after the leading bracket does not make a range.
            parts.append(_LEADING_BRACKET.sub(lambda start: re.escape(start[0]), token[0], count=1))
        elif token[0] == "." and "s" in flags:
            parts.append(r"[\s\S]")
        elif token[0].startswith("#") and "x" in flags:
            continue
        else:
            parts.append(_ANGLE_BRACKETS.get(token[0], token[0]))
    return "".join(parts)


def _tokens_with_flags(pattern: str) -> Iterator[tuple[re.Match[str], set[str]]]:
    """Yield each token with the flags that apply to it. A flag lasts until the end of its group."""
    flags: set[str] = set()
    outer_flags: list[set[str]] = []
    position = 0
    while token := (_COMMENT_OR_TOKEN if "x" in flags else _TOKEN).match(pattern, position):
        yield token, flags
        position = token.end()
        opens_group = token[0].startswith("(") and not token[0].endswith(")")
        if opens_group:
            outer_flags.append(flags)
        elif token[0] == ")" and outer_flags:
            flags = outer_flags.pop()
        flags = flags.union(token["flags_on"] or "").difference(token["flags_off"] or "")


def for_backtracking_engine(pattern: str) -> str:
    r"""Rewrite a pattern so that `\b`, `\d` and `\w` consider only ASCII, as ECMA-262 requires.

    The compiler's own translation has two gaps. It leaves `\b` unchanged for the backtracking engine. It also skips a
    whole pattern that both backtracks and has an extension such as `(?i)`.
    """
    pattern = without_rust_syntax(pattern)
    pattern = _BOUNDARY_OR_SKIPPED.sub(lambda part: _BOUNDARIES.get(part[0], part[0]), pattern)
    return _with_ascii_classes(pattern) if backtracks(pattern) else pattern


def in_native_syntax(refused_pattern: str) -> str:
    r"""Rewrite a pattern that the compiler rejected into the engines' native syntax, for a second try.

    If the pattern backtracks, the new form bypasses the compiler's translation. Otherwise, `.` becomes `[^\n]`, which
    compiles to a smaller program.
    """
    if backtracks(refused_pattern):
        return _UNTRANSLATED_PREFIX + _CONTROL_ESCAPE.sub(_as_hex_escape, refused_pattern)
    return _TOKEN.sub(lambda token: r"[^\n]" if token[0] == "." else token[0], refused_pattern)


def _as_hex_escape(escape: re.Match[str]) -> str:
    r"""Turn a control escape such as `\cJ` into `\x0a`. Return any other escape unchanged."""
    return rf"\x{ord(escape['letter']) % 32:02x}" if escape["letter"] else escape[0]


def _with_ascii_classes(pattern: str) -> str:
    r"""Replace `\d`, `\D`, `\w` and `\W` with explicit ranges. For example, `\d` becomes `[0-9]`."""
    ascii_ranges = _CASELESS_ASCII_RANGES if _IGNORES_CASE.search(pattern) else _ASCII_RANGES
    parts: list[str] = []
    in_class = False
    for part in re.findall(r"\\?.", pattern, re.DOTALL):  # Each part is an escape or one character.
        in_class = part == "[" or (in_class and part != "]")
        ranges = ascii_ranges.get(part)
        if ranges is None:
            parts.append(part)
        elif in_class:
            if parts[-1] == "-":  # Unescaped, it would form a range with the first inserted character.
                parts[-1] = r"\-"
            parts.append(ranges)
        else:
            parts.append(f"[{ranges}]")
    return "".join(parts)
