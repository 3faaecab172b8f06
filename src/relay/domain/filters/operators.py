"""The comparison operators of payload filters. A value of a type that an operator cannot compare does not match.

`MISSING` stands for an absent field. `LazyObject` and `LazyArray` are parts of a payload that is too large to parse
whole. Expensive comparisons call `event.spend`, which counts steps against the event's work limit. An `expected` of
False negates an operator, as for `$neq` and `$nin`.
"""

import operator
import re
from collections.abc import Callable, Mapping
from decimal import Decimal
from functools import partial
from typing import Any, NamedTuple

from relay.domain.filters.event import FilterInput
from relay.domain.filters.payload import ARRAYS, MISSING, LazyArray, LazyObject
from relay.domain.filters.times import Instant, parse_time

Test = Callable[[Any, FilterInput], bool]
"""A compiled pattern. It takes a JSON value or `MISSING`, and the event that the value belongs to."""

_NUMBERS = (int, float)
_SCALARS = (str, int, float, bool, type(None))
_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]{0,399})(?:\.[0-9]{1,400})?(?:[eE][+-]?[0-9]{1,3})?")
_CHARACTERS_PER_STEP = 64
_STEPS_PER_TIMESTAMP = 10


class Operator(NamedTuple):
    """A comparison operator. Its operand is the value in the filter, such as the 5 in `{"$gt": 5}`.

    `accepts` checks an operand, `operand` describes the valid ones for error messages, and `compile` builds the test.
    """

    operand: str
    accepts: Callable[[Any], bool]
    compile: Callable[[Any], Test]


def as_number(value: object) -> Decimal | None:
    """Return the exact value of a number, or of a string that spells one as JSON does. "007" is not one."""
    if type(value) is str:
        return Decimal(value) if _NUMBER.fullmatch(value) else None
    # A float counts as its shortest spelling, so that 0.1 equals "0.1".
    return Decimal(repr(value)) if type(value) in _NUMBERS else None


def equals(value: Any, operand: object) -> bool:  # noqa: ANN401 - any JSON value
    """Compare JSON values. A string can equal a number, but a boolean cannot.

    Two strings are equal only as text, because "1.10" and "1.1" can be different versions.
    """
    if isinstance(operand, dict):
        if isinstance(value, LazyObject):
            has_same_keys = value.has_only(set(operand))
        else:
            has_same_keys = isinstance(value, dict) and value.keys() == operand.keys()
        return has_same_keys and all(equals(value.get(key, MISSING), member) for key, member in operand.items())
    if isinstance(operand, list):
        return type(value) in ARRAYS and len(value) == len(operand) and all(map(equals, value, operand, strict=True))
    if (type(value) is str) != (type(operand) is str):
        number = as_number(value)
        return number is not None and number == as_number(operand)
    return bool(value == operand) and (type(value) is bool) == (type(operand) is bool)


def equal_to(operand: object) -> Test:
    """Return a test for an equal value. Two timestamps are equal if they denote the same instant."""
    if instant := parse_time(operand):
        return lambda value, event: _read_time(value, event) == instant
    return lambda value, _: equals(value, operand)


def _read_time(value: object, event: FilterInput) -> Instant | None:
    """Parse a timestamp and count the work. Return None for any other value."""
    if instant := parse_time(value):
        event.spend(_STEPS_PER_TIMESTAMP)
    return instant


def _equality(expected: bool, operand: object) -> Test:
    is_equal = equal_to(operand)
    return lambda value, event: value is not MISSING and is_equal(value, event) is expected


def _ordering(compare: Callable[[Any, Any], bool], operand: object) -> Test:
    """Compile `$gt`, `$gte`, `$lt` or `$lte`. Two strings are compared as text, unless both are numbers or times."""
    comparable_types = (str,) if isinstance(operand, str) else _NUMBERS
    operand_instant, operand_number = parse_time(operand), as_number(operand)

    def in_range(value: object, event: FilterInput) -> bool:
        has_string = type(value) is str or type(operand) is str
        if has_string and operand_number is not None and (number := as_number(value)) is not None:
            return compare(number, operand_number)
        if operand_instant and (instant := _read_time(value, event)):
            return compare(instant, operand_instant)
        return type(value) in comparable_types and compare(value, operand)

    return in_range


def _one_of(expected: bool, items: list[object]) -> Test:
    """Compile a test for a scalar that equals one of `items`, by the rules of `equal_to`."""
    # The flag keeps true and 1 apart, which Python considers equal.
    members = {(type(item) is bool, item) for item in items}
    instants = set(filter(None, map(parse_time, items)))
    numbers = {as_number(item) for item in items if type(item) in _NUMBERS}
    quoted_numbers = {as_number(item) for item in items if type(item) is str} - {None}

    def is_listed(value: object, event: FilterInput) -> bool:
        of_other_type = numbers if type(value) is str else quoted_numbers
        if of_other_type and as_number(value) in of_other_type:
            return True
        return (type(value) is bool, value) in members or (bool(instants) and _read_time(value, event) in instants)

    return lambda value, event: type(value) in _SCALARS and is_listed(value, event) is expected


def _membership(expected: bool, operand: object) -> Test:
    """Compile `$in` or `$nin`. With a list, look for the value in it. Otherwise, look for the operand in the value."""
    if isinstance(operand, list):
        return _one_of(expected, operand)

    is_equal = equal_to(operand)

    def contains(value: object, event: FilterInput) -> bool:
        if isinstance(value, (list, LazyArray)):
            event.spend(len(value))
            return any(is_equal(element, event) for element in value) is expected
        if isinstance(value, str) and isinstance(operand, str):
            event.spend(len(value) // _CHARACTERS_PER_STEP)
            return (operand in value) is expected
        return False

    return contains


def _affix(has_affix: Callable[[str, tuple[str, ...]], bool], operand: str | list[str]) -> Test:
    affixes = (operand,) if isinstance(operand, str) else tuple(operand)
    return lambda value, _: type(value) is str and has_affix(value, affixes)


def _existence(expected: bool) -> Test:
    return lambda value, _: (value is not MISSING) is expected


def _one_or_many(types: tuple[type, ...], operand: object) -> bool:
    """Return whether the operand has one of the types, or is a list of such values."""
    items = operand if isinstance(operand, list) else [operand]
    return all(type(item) in types for item in items)


# Each pair is an `Operator`'s `operand` and `accepts`.
_ANY = ("any value", lambda _: True)
_ORDERED = ("a number or a string", lambda operand: type(operand) in (str, *_NUMBERS))
_MEMBERS = ("a string, a number, a boolean, null or an array of those", partial(_one_or_many, _SCALARS))
_STRINGS = ("a string or an array of strings", partial(_one_or_many, (str,)))

OPERATORS: Mapping[str, Operator] = {
    "$eq": Operator(*_ANY, partial(_equality, True)),
    "$neq": Operator(*_ANY, partial(_equality, False)),
    "$gt": Operator(*_ORDERED, partial(_ordering, operator.gt)),
    "$gte": Operator(*_ORDERED, partial(_ordering, operator.ge)),
    "$lt": Operator(*_ORDERED, partial(_ordering, operator.lt)),
    "$lte": Operator(*_ORDERED, partial(_ordering, operator.le)),
    "$in": Operator(*_MEMBERS, partial(_membership, True)),
    "$nin": Operator(*_MEMBERS, partial(_membership, False)),
    "$startsWith": Operator(*_STRINGS, partial(_affix, str.startswith)),
    "$endsWith": Operator(*_STRINGS, partial(_affix, str.endswith)),
    "$exist": Operator("true or false", lambda operand: type(operand) is bool, _existence),
}
