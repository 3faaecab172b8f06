"""Recognize the components of a Discord message, such as buttons, and fit them to their limits."""

from __future__ import annotations

from relay.transports.chat.text import LengthUnit, truncate

_BUTTON, _TEXT_DISPLAY = 2, 10
_MAX_LENGTHS = {(_BUTTON, "label"): 80, (_TEXT_DISPLAY, "content"): 4000}


def are_components(value: object) -> bool:
    return isinstance(value, list) and bool(value) and all(map(_type, value))


def is_interactive(value: object) -> bool:
    """Return whether any component reports to an application, unlike a link button or text."""
    pending = [value]
    while pending:
        part = pending.pop()
        if isinstance(part, list):
            pending += part
        elif isinstance(part, dict):
            if part.get("custom_id"):
                return True
            pending += part.values()
    return False


def shorten_components(value: object, limit: int | None = None) -> object:
    if isinstance(value, list):
        return [shorten_components(each) for each in value]
    if isinstance(value, dict):
        return {name: shorten_components(each, _MAX_LENGTHS.get((_type(value), name))) for name, each in value.items()}
    return truncate(value, limit, LengthUnit.CODE_POINTS) if limit and isinstance(value, str) else value


def _type(value: object) -> int:
    """Return a component's type, or 0 for any other value."""
    kind = value.get("type") if isinstance(value, dict) else None
    return kind if isinstance(kind, int) else 0
