"""Find a field that a filter requires and a payload lacks. The usual cause is a typo in the filter."""

import json

from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import Filter, compile_value
from relay.domain.filters.payload import MISSING, TooComplex


def missing_field(condition: Filter, event: FilterInput) -> tuple[str, ...]:
    """Return the path of the first field that the filter requires and the payload lacks, or () if there is none.

    Arrays, operators and payloads that are too large to parse whole are not searched.
    """
    pattern = json.loads(condition.text).get("data")
    try:
        return _find(pattern, event.data(), event) if pattern else ()
    except TooComplex:
        return ()


def _find(pattern: object, value: object, event: FilterInput) -> tuple[str, ...]:
    if not (isinstance(pattern, dict) and isinstance(value, dict)):
        return ()
    for name, member in pattern.items():
        if name.startswith("$"):
            continue
        # A condition such as {"$exist": false} accepts a missing field.
        if name not in value and not compile_value(member)(MISSING, event):
            return (name,)
        if path := _find(member, value.get(name), event):
            return (name, *path)
    return ()
