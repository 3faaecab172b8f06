"""Select endpoints by the values of their options, given as the API shows them.

`relay endpoints update --where` uses these rules. So does the warning that counts the endpoints that still have an old
default, so the two agree.
"""

from collections.abc import Iterable, Mapping
from typing import Any

Condition = tuple[str, object]
"""An option such as `retry`, or a part such as `retry.preset`, and its required value. None means unset."""

_UNORDERED_OPTIONS = ("event_types", "channels", "wildcard_sources", "success_statuses")


def matches(endpoint: Mapping[str, Any], conditions: Iterable[Condition]) -> bool:
    return all(is_same(path, _value_at(endpoint, path), value) for path, value in conditions)


def is_unset(value: object) -> bool:
    return value in (None, "", [], {})


def is_same(path: str, first: object, second: object) -> bool:
    """Compare two values of an option. An empty value equals None, and the order of an option's list is ignored."""
    if is_unset(first) or is_unset(second):
        return is_unset(first) and is_unset(second)
    if path in _UNORDERED_OPTIONS and isinstance(first, list) and isinstance(second, list):
        return set(first) == set(second)
    return _comparable(first) == _comparable(second)


def _comparable(value: object) -> object:
    """Return a form in which 10 equals 10.0, but true does not equal 1."""
    if isinstance(value, dict):
        return {name: _comparable(member) for name, member in value.items()}
    if isinstance(value, list):
        return [_comparable(item) for item in value]
    return isinstance(value, bool), value


def _value_at(endpoint: Mapping[str, Any], path: str) -> object:
    name, _, part = path.partition(".")
    if not part:
        return endpoint.get(name)
    parts = endpoint.get(name) or {}
    if name == "headers":
        return {header.lower(): value for header, value in parts.items()}.get(part.lower())
    return parts.get(part)
