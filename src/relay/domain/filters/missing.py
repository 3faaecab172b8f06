"""Find a field that a filter requires and a payload lacks. The usual cause is a typo in the filter."""

from __future__ import annotations

import json

from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import Filter, compile_value
from relay.domain.filters.payload import MISSING


def missing_field(condition: Filter, event: FilterInput) -> tuple[str, ...]:
    """Return the first such field's path, or (). Arrays, operators and lazily read payloads are not searched."""
    pattern = json.loads(condition.text).get("data")
    return _find(pattern, event.data(), event) if pattern else ()


def _find(pattern: object, value: object, event: FilterInput) -> tuple[str, ...]:
    if not (isinstance(pattern, dict) and isinstance(value, dict)):
        return ()
    for name, member in pattern.items():
        if name.startswith("$"):
            continue
        if name not in value and not compile_value(member)(MISSING, event):
            return (name,)
        if path := _find(member, value.get(name), event):
            return (name, *path)
    return ()
