"""The JSON values in a schema, such as those of an `enum`. A number is an `int`, a `float` or its exact text."""

import json
from collections.abc import Hashable
from decimal import Decimal, InvalidOperation

import msgspec

from relay.domain.events.unicode import replace_lone_surrogates

_MAX_INTEGER_DIGITS = 100
_TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", type(None): "null"}


def parse_schema(text: bytes) -> object:
    """Parse a stored schema, which can have numbers of any size. They stay exact."""
    return json.loads(replace_lone_surrogates(text), parse_float=msgspec.Raw, parse_int=_parse_integer)


def _parse_integer(digits: str) -> object:
    return int(digits) if len(digits) <= _MAX_INTEGER_DIGITS else msgspec.Raw(digits)


def number_of(value: object) -> Decimal | None:
    """Return a number's exact value. Return None for any other value, or if its exponent is out of range."""
    if type(value) in _TYPES:
        return None
    try:
        return Decimal(msgspec.json.encode(value).decode())
    except InvalidOperation:
        return None


def type_of(value: object) -> str:
    number = number_of(value)
    if number is not None and number == number.to_integral_value():
        return "integer"
    return _TYPES.get(type(value), "number")


def key_of(value: object) -> Hashable:
    """Return a key that is equal for equal JSON values. In JSON Schema, 1 equals 1.0, and not true."""
    if isinstance(value, dict):
        return frozenset((name, key_of(each)) for name, each in value.items())
    if isinstance(value, list):
        return frozenset({*enumerate(map(key_of, value)), "array"})  # Unlike a tuple, it remembers its hash.
    if isinstance(value, str):
        return value
    number = number_of(value)
    return msgspec.json.encode(value) if number is None else number
