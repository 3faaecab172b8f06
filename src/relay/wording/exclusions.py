"""Explain why endpoints do not get an event."""

from __future__ import annotations


def describe_missing_field(path: tuple[str, ...]) -> str:
    if "." in path[-1]:
        return f"The payload has no key named {path[-1]!r}. To filter on a nested field, nest objects instead."
    return f"The payload lacks the filter's field {'.'.join(path)!r}."
