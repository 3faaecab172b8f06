"""The comparison operators of payload filters. A value of a type that an operator cannot compare does not match."""

from __future__ import annotations

import operator
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, NamedTuple

from relay.domain.filters.event import MISSING, FilterInput

Test = Callable[[Any, FilterInput], bool]
"""A compiled pattern. It takes a JSON value or `MISSING`, and the event that the value belongs to."""

_NUMBERS = (int, float)
_SCALARS = (str, int, float, bool, type(None))
_CHARACTERS_PER_STEP = 64


class Operator(NamedTuple):
    """A comparison operator. `operand` describes the operands that `accepts` allows."""

    operand: str
    accepts: Callable[[Any], bool]
    compile: Callable[[Any], Test]


def equals(value: object, other: object) -> bool:
    """Compare JSON values. Unlike in Python, a boolean never equals a number."""
    if value != other:
        return False
    if isinstance(value, dict) and isinstance(other, dict):
        return all(equals(member, other[key]) for key, member in value.items())
    if isinstance(value, list) and isinstance(other, list):
        return all(map(equals, value, other))
    return (type(value) is bool) == (type(other) is bool)


def _equality(expected: bool, operand: object) -> Test:
    return lambda value, _: value is not MISSING and equals(value, operand) is expected


def _ordering(compare: Callable[[Any, Any], bool], operand: object) -> Test:
    types = (str,) if isinstance(operand, str) else _NUMBERS
    return lambda value, _: type(value) in types and compare(value, operand)


def _membership(expected: bool, operand: object) -> Test:
    if isinstance(operand, list):
        members = {(type(item) is bool, item) for item in operand}
        return lambda value, _: type(value) in _SCALARS and ((type(value) is bool, value) in members) is expected

    def contains(value: object, event: FilterInput) -> bool:
        if isinstance(value, list):
            event.spend(len(value))
            return any(equals(element, operand) for element in value) is expected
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
    return all(type(item) in types for item in (operand if isinstance(operand, list) else [operand]))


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
