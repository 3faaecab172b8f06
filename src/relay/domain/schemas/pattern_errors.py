"""Find out why the schema compiler rejected a regular expression, because its error gives no reason.

Nothing here decides whether a pattern is valid. The `compiles` argument returns whether the compiler accepts a pattern,
and is called with parts or smaller versions of the rejected one. JSON Schema uses JavaScript's syntax, ECMA-262.
"""

import re
import warnings
from collections.abc import Callable

TOO_LARGE = "the pattern is too large when compiled; use maxLength instead of a large repetition count"

_ESCAPES = re.compile(r"(?P<unchecked>\\[pPu]\{[^{}]*\}|\\0[0-9]+|\\[aZ])|\\.", re.DOTALL)
"""Any escape. The group `unchecked` has those that Python's parser cannot check, so the compiler checks them."""

# The parts that can compile to something large: Unicode properties such as \p{L}, and counts such as {1,5000}. Other
# escapes match too, so that they are skipped.
_LARGE_PARTS = re.compile(r"\\[pPu]\{[^{}]*\}|\\.|\{(?P<minimum>[0-9]{1,20})(?:,(?P<maximum>[0-9]{0,20}))?\}")

# Syntax that Python reads differently or not at all, such as \p{L}, [^] and (?<name>...).
_UNKNOWN_TO_PYTHON = re.compile(
    r"""
    (?P<atom> \\[pPu]\{[^{}]*\} | \\k<\w+> | \\c[A-Za-z] | \[\^?\] )
    | (?P<group> \(\?<(?:[=!]|\w+>) )
    | \\.
    """,
    re.VERBOSE,
)


def explain_refusal(pattern: str, compiles: Callable[[str], bool]) -> str:
    """Return the error message for a pattern that the compiler refused."""
    for escape in _ESCAPES.finditer(pattern):
        if escape["unchecked"] and not compiles(escape[0]):
            return f"the pattern is not valid ECMA-262: unknown escape {escape[0]} at position {escape.start()}"
    if is_too_large(pattern, compiles):
        return TOO_LARGE
    if error := _syntax_error(pattern):
        return f"the pattern is not valid ECMA-262: {error}"
    return "the pattern has unsupported syntax, such as an unescaped {; try it in JavaScript with the u flag"


def is_too_large(pattern: str, compiles: Callable[[str], bool]) -> bool:
    """Return whether a refused pattern compiles without its repetition counts and Unicode properties."""
    smaller = _LARGE_PARTS.sub(_shrink, pattern)
    return smaller != pattern and compiles(smaller)


def _shrink(part: re.Match[str]) -> str:
    """Replace a Unicode property or a count with a small one. A reversed count, such as {5,2}, stays invalid."""
    if part[0].startswith((r"\p{", r"\P{")):
        return r"\d"
    if part["minimum"] is None:
        return part[0]
    is_reversed = part["maximum"] and int(part["minimum"]) > int(part["maximum"])
    return part[0] if is_reversed else "{1}"


def _syntax_error(pattern: str) -> str | None:
    """Return the error of Python's parser, which names the construct and its position."""
    try:
        with warnings.catch_warnings(action="ignore"):  # They are about future versions of Python.
            re.compile(_UNKNOWN_TO_PYTHON.sub(_mask, pattern))
    except (re.error, OverflowError) as error:
        return str(error)
    except RecursionError:
        return "groups are nested too deeply"
    return None


def _mask(part: re.Match[str]) -> str:
    """Replace syntax that only ECMA-262 has with plain text of the same length, so that positions stay right."""
    if part["atom"]:
        return "_" * len(part[0])
    if part["group"]:
        return "(".ljust(len(part[0]), "_")
    return part[0]
