"""Find the numbers that a double would round, in a script's input, code and output.

A "long" number has at least 16 digits, or an exponent of at least 3 digits. An "unsafe" integer exceeds 2**53 - 1. For
speed, searches often use a text's "shape", in which every digit and period is `0`.

This module also rewrites scripts so that they work with BigInts. It has no JavaScript parser. To learn whether a match
is in code or in a string, it changes the text there and checks whether the script still compiles.
"""

import json
import re
from decimal import Decimal
from enum import Enum, auto
from functools import lru_cache

import quickjs

from relay.domain.transformations.script import MAX_MEMORY_BYTES

_MAX_SAFE_INTEGER = 2**53 - 1
# Turns a text into its shape: `12.5E+300` becomes `0000e-000`. The next three patterns apply to shapes.
_NUMBER_SHAPE = bytes.maketrans(b"123456789.E+", b"0000000000e-")
_LONG_NUMBER = b"0" * len(str(_MAX_SAFE_INTEGER))
_LONG_EXPONENT = re.compile(rb"0e-?000+(?:[\s,\]}]|$)")
# A run of 16 or more digits and periods, with its exponent if it has one.
_LONG_RUN = re.compile(_LONG_NUMBER + rb"0*+(?:e-?0++)?")

# A long integer in JSON text. The limit of 308 digits keeps it within a double's range.
_JSON_INTEGER = re.compile(rb"(?<![\d.])[1-9]\d{15,307}+(?!\d)")
# A large double as JavaScript prints it: up to 21 digits, or with an exponent, as in 1.234567890123456e+21.
_PRINTED_DOUBLE = re.compile(rb"(?<![\d.])(?:[1-9]\d{15,20}(?!\d)|[1-9]\.\d{14,16}e\+\d{2,3})")
# A long integer in code, such as 1234567890123456789 or 1_234_567_890_123_456.
_CODE_INTEGER = re.compile(rb"""(?<![\w$.'"`])(?<!\d[eE][+-])[1-9](?:_?\d){15,}+(?![\w$.])""")
_INTEGER_LIMITS = (2**53, 2**63 - 1, 2**63, 2**64 - 1, 2**64)
_SCALING_OPERATORS = (b"*", b"/", b"%", b"*=", b"/=", b"%=")
# Text in parentheses or brackets, with one level of nesting.
_GROUP = rb"\((?:[^()]|\([^()]*+\))*+\)|\[(?:[^\[\]]|\[[^\[\]]*+\])*+\]"
# `typeof` and its operand, as in `typeof event.items[0]?.id`.
_TYPEOF = re.compile(rb"(?<![\w$.])typeof\b\s*+((?:[\w$]++|%s)(?:\s*+(?:\??\.[\w$]*+|%s))*+)" % (_GROUP, _GROUP))
# The last character before a division by something other than a literal, as the `a` in `a / b`.
_DIVIDEND = re.compile(rb"[\w$)\]](?=\s*+/\s*+[A-Za-z_$(])")
# The remainder and bitwise operators.
_NEEDS_LAST_DIGITS = re.compile(rb"[%^~]|<<|>>|(?<!&)&(?!&)|(?<!\|)\|(?!\|)")
# Any long number, including a decimal.
_ROUNDABLE = re.compile(rb"\d[\d.]{15,}+(?:e\+?\d++)?")
# The word BigInt, or a literal such as 10n.
_KNOWS_BIGINTS = re.compile(rb"(?i:bigint)|\b(\d[\d_]*|0[xXoObB][\da-fA-F_]+)n\b")
# The limit on a script's size times its number of checked matches. Each check may compile the whole script.
_MAX_COMPILED_BYTES = 200_000
# A function that checks syntax. Valid code throws 0 before any of it runs.
_COMPILES = "((run) => (code) => { try { run('throw 0;' + code); } catch (error) { return error === 0; } })(eval)"


class Integers(Enum):
    """How a run represents the integers that a double cannot hold."""

    EXACT = auto()
    """All are BigInts."""
    MIXED = auto()
    """The input has BigInts, but the script's own parsing and conversions give doubles."""
    BOXED = auto()
    """All are objects that become doubles in arithmetic."""


def may_round(text: bytes) -> bool:
    """Return whether `text` may have a number that a double cannot hold. This is much faster than exact parsing."""
    shape = text.translate(_NUMBER_SHAPE)
    return _LONG_NUMBER in shape or _LONG_EXPONENT.search(shape) is not None


def may_round_decimal(text: bytes) -> bool:
    """Return whether `text` may have a long number that is not written as an integer."""
    has_long_exponent = _LONG_EXPONENT.search(text.translate(_NUMBER_SHAPE)) is not None
    return has_long_exponent or not all(run.isdigit() for run in _long_runs(text))


@lru_cache(maxsize=64)
def knows_bigints(code: bytes) -> bool:
    """Return whether `code` mentions BigInt or has a BigInt literal, which shows that its author expects them."""
    return _KNOWS_BIGINTS.search(code) is not None


def with_exact_literals(code: bytes, data: bytes, integers: Integers) -> tuple[bytes, tuple[str, ...]]:
    """Turn the long IDs in `code` into BigInt literals, so that they compare equal to the BigInts of the input `data`.

    A literal counts as an ID if `data` has the same integer. In the `EXACT` mode, so does any that is not a limit or a
    round number. Return the new code and the IDs.
    """
    literals = _long_literals(code)
    if not literals or integers is Integers.BOXED:
        return code, ()
    in_data = _unquoted_integers(data)
    chosen = []
    for literal in literals:
        is_presumed_id = integers is Integers.EXACT and not _is_constant(literal)
        if is_presumed_id or int(literal[0]) in in_data:
            chosen.append(literal)
    return _append(code, chosen, b"n"), tuple(str(int(match[0])) for match in chosen)


@lru_cache(maxsize=64)
def with_bigints_as_numbers(code: bytes) -> bytes:
    """Make `typeof` report a BigInt as a number."""
    return _rewrite(code, _TYPEOF, rb'(\g<0>).replace("bigint","number")')


@lru_cache(maxsize=64)
def with_boxes_as_numbers(code: bytes) -> bytes:
    """Make `typeof` report a boxed integer as a number."""
    return _rewrite(code, _TYPEOF, rb'(\g<0>=="object"&&__exact.isBoxed(\1)?"number":\g<0>)')


@lru_cache(maxsize=64)
def needs_bigints(code: bytes) -> bool:
    """Return whether `code` tests for the type `bigint`, or has an operator that needs every digit, such as `%`."""
    # An `@` is a syntax error, except in a string, a comment or a regular expression.
    return b"bigint" in code or not _compiler()(_NEEDS_LAST_DIGITS.sub(b"@", code).decode())


@lru_cache(maxsize=64)
def with_checked_division(code: bytes) -> bytes:
    """Multiply each dividend by 1, which throws for a BigInt. Dividing two of them would drop the fraction."""
    return _rewrite(code, _DIVIDEND, rb"\g<0>*1")


def _rewrite(code: bytes, pattern: re.Pattern[bytes], template: bytes) -> bytes:
    """Replace the matches that are in code. Skip any that would become a syntax error, as before a regex literal."""
    matches = _in_code(code, _first_matches(pattern, code))
    if not matches:
        return code
    compiles = _compiler()

    def keep_valid(candidates: list[re.Match[bytes]]) -> list[re.Match[bytes]]:
        if compiles(_replace(code, candidates, template).decode()):
            return candidates
        if len(candidates) == 1:
            return []
        half = len(candidates) // 2
        return keep_valid(candidates[:half]) + keep_valid(candidates[half:])

    return _replace(code, keep_valid(matches), template)


@lru_cache(maxsize=64)
def _long_literals(code: bytes) -> list[re.Match[bytes]]:
    return _in_code(code, [match for match in _CODE_INTEGER.finditer(code) if _may_be_id(match)])


def _first_matches(pattern: re.Pattern[bytes], code: bytes) -> list[re.Match[bytes]]:
    """Return as many matches as `_in_code` can check in a small part of the script's time limit."""
    # A match directly before a slash is usually part of a URL, so such matches are the first to be left out.
    matches = sorted(pattern.finditer(code), key=lambda match: code.startswith(b"/", match.end()))
    max_matches = _MAX_COMPILED_BYTES // max(len(code), 1)
    return sorted(matches[:max_matches], key=re.Match.start)


def _unquoted_integers(data: bytes) -> set[int]:
    """Return the long integers in JSON text, except those that a quote, a backslash or a period follows."""
    matches = _JSON_INTEGER.finditer(data)
    return {int(match[0]) for match in matches if data[match.end() : match.end() + 1] not in (b'"', b"\\", b".")}


def _compiler() -> quickjs.Object:
    """Return a function that tells whether its argument is valid JavaScript."""
    context = quickjs.Context()
    context.set_memory_limit(MAX_MEMORY_BYTES)
    compiles: quickjs.Object = context.eval(_COMPILES)
    return compiles


def _in_code(code: bytes, candidates: list[re.Match[bytes]]) -> list[re.Match[bytes]]:
    """Return the candidates that are not in a string, a template or a regular expression.

    The candidates are tested as a group. A group with mixed results is halved, and each half is tested again.
    """
    if not candidates:
        return []
    compiles = _compiler()

    def find(matches: list[re.Match[bytes]]) -> list[re.Match[bytes]]:
        # An `@` is a syntax error in code. If the script compiles with one after each match, no match is in code.
        if compiles(_append(code, matches, b"@").decode()):
            return []
        # The next suffix is a comment in code, but a syntax error in a string, a template or a regular expression.
        # If the script compiles with it, every match is in code.
        if len(matches) == 1 or compiles(_append(code, matches, b"/*${*/\n").decode()):
            return matches
        half = len(matches) // 2
        return find(matches[:half]) + find(matches[half:])

    return find(candidates) if compiles(code.decode()) else []


def _may_be_id(match: re.Match[bytes]) -> bool:
    """Return whether a long integer may be an ID: it is unsafe, and is not next to `*`, `/` or `%`."""
    before = match.string[max(0, match.start() - 20) : match.start()].rstrip()
    after = match.string[match.end() : match.end() + 20].lstrip()
    # The `/` or `*` of a neighboring comment is not an operator.
    is_beside_comment = before.endswith(b"*/") or after.startswith((b"//", b"/*"))
    if not _MAX_SAFE_INTEGER < float(match[0]) < float("inf"):
        return False
    return is_beside_comment or not (before.endswith(_SCALING_OPERATORS) or after.startswith(_SCALING_OPERATORS))


def _is_constant(match: re.Match[bytes]) -> bool:
    """Return whether a long integer is a limit, or a round number such as 10**18."""
    return int(match[0]) % 10**6 == 0 or int(match[0]) in _INTEGER_LIMITS


def _append(code: bytes, matches: list[re.Match[bytes]], suffix: bytes) -> bytes:
    return _replace(code, matches, rb"\g<0>" + suffix)


def _replace(code: bytes, matches: list[re.Match[bytes]], template: bytes) -> bytes:
    parts, end = [], 0
    for match in matches:
        parts += [code[end : match.start()], match.expand(template)]
        end = match.end()
    return b"".join([*parts, code[end:]])


def differ_only_by_rounding(first: bytes, second: bytes) -> bool:
    """Return whether two JSON texts are equal once their long numbers are doubles, also within strings."""

    def as_double(match: re.Match[bytes]) -> bytes:
        return repr(float(match[0])).encode() if match[0].count(b".") < 2 else match[0]

    try:
        one, other = (json.loads(_ROUNDABLE.sub(as_double, text) or b"null") for text in (first, second))
    except ValueError, RecursionError:
        return False
    return bool(one == other)


def has_rounded_integer(given: bytes, output: bytes) -> bool:
    """Return whether `output` has a rounded copy of an integer in the input `given`.

    A rounded copy is a number that only the output has. It is the same double as the integer, but has other digits.
    """
    output_runs = _long_runs(output)
    input_runs = _long_runs(given) if output_runs else set()
    new_doubles = set(_PRINTED_DOUBLE.findall(b" ".join(output_runs - input_runs)))
    if not new_doubles:
        return False
    input_text = b" ".join(input_runs)
    only_in_output = new_doubles.difference(_PRINTED_DOUBLE.findall(input_text))
    numbers = (Decimal(text.decode()) for text in only_in_output)
    printed_by_double = {float(number): number for number in numbers if _is_double(number)}
    input_integers = map(int, _JSON_INTEGER.findall(input_text))
    for integer in input_integers:
        printed = printed_by_double.get(float(integer))
        if printed is not None and printed != integer:
            return True
    return False


def has_new_long_integer(given: bytes, output: bytes) -> bool:
    """Return whether `output` has an unsafe integer that `given` lacks."""
    new = set(_PRINTED_DOUBLE.findall(output)).difference(_PRINTED_DOUBLE.findall(given))
    return any(float(number) > _MAX_SAFE_INTEGER for number in new)


def _long_runs(text: bytes) -> set[bytes]:
    """Return the long runs of digits and periods, with their exponents. Searching the shape is many times faster."""
    return {text[match.start() : match.end()] for match in _LONG_RUN.finditer(text.translate(_NUMBER_SHAPE))}


def _is_double(number: Decimal) -> bool:
    """Return whether `number` is a double's shortest text, or its exact value as `toFixed` prints it."""
    double = float(number)
    return number in (Decimal(repr(double)), Decimal(double))
