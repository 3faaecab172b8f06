"""Warn when a filter compares a payload's field with a number in quotes, which no JSON number matches.

Such a filter can be right, because payloads also have IDs and amounts in strings. The warning is therefore given only
when the filter is set or tried.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

_NUMBER = re.compile(r"-?(0|[1-9][0-9]{0,30})(\.[0-9]{1,30})?([eE][+-]?[0-9]{1,2})?")
_ORDERINGS = ("$gt", "$gte", "$lt", "$lte")
_TEXT_OPERATORS = ("$startsWith", "$endsWith")

_Operand = tuple[tuple[str, ...], str, object]
"""A field's path, the operator that applies to it, and one value that it is compared with."""


def quoted_number_warnings(pattern: Mapping[str, Any] | None) -> list[str]:
    """Warn about a valid filter's first quoted number, unless it also compares the field with the unquoted number."""
    operands = list(_operands(pattern, (), ""))
    unquoted = {(path, value) for path, _, value in operands if type(value) in (int, float)}
    for path, operator, value in operands:
        is_payload_field = path[:1] == ("data",)
        if not is_payload_field or operator in _TEXT_OPERATORS:
            continue
        if isinstance(value, str) and _NUMBER.fullmatch(value) and (path, json.loads(value)) not in unquoted:
            field = ".".join(path)
            order = ' Text is ordered by character, so "9" is greater than "10".' if operator in _ORDERINGS else ""
            cause = f'The filter compares {field} with the text "{value}", because it is in quotes.'
            return [f"{cause}{order} If the payload has a number there, remove the quotes."]
    return []


def _operands(pattern: object, path: tuple[str, ...], operator: str) -> Iterator[_Operand]:
    """Yield each value in a filter. For example, {"data": {"n": {"$gt": 1}}} yields (("data", "n"), "$gt", 1)."""
    if isinstance(pattern, Mapping):
        for name, member in pattern.items():
            if name.startswith("$"):
                yield from _operands(member, path, name)
            else:
                yield from _operands(member, (*path, name), "")
    elif isinstance(pattern, list):
        for member in pattern:
            yield from _operands(member, path, operator)
    else:
        yield path, operator, pattern
