"""Recognize the components of a Discord message, such as buttons, and fit them to their limits."""

import re
from collections.abc import Callable, Mapping

from relay.transports.chat.text import LengthUnit, truncate

# Discord's numbers for the types of component.
_ROW, _BUTTON, _TEXT_DISPLAY = 1, 2, 10
_LINK_STYLE = 5
_MAX_ITEMS = 5  # Rows in a message, and buttons in a row.
_MAX_URL_LENGTH = 512
_URL = re.compile(r"https?://[^\s/?#]+\.[^\s/?#.]+(?:[/?#]\S*)?|discord://\S+", re.IGNORECASE)
# The longest allowed text, by component type and field.
_MAX_LENGTHS = {(_BUTTON, "label"): 80, (_TEXT_DISPLAY, "content"): 4000}


def are_components(value: object) -> bool:
    """Return whether the value is a non-empty list of objects that each have a component type."""
    return isinstance(value, list) and bool(value) and all(map(_type, value))


def can_enable_components(message: Mapping[str, object]) -> bool:
    """Return whether it is safe to ask a channel's webhook to show the message's components.

    Discord ignores components unless the request enables them. It then rejects the whole message if one is invalid.
    If the message has other content to lose, only rows of valid link buttons are therefore safe.
    """
    components = message.get("components")
    has_other_content = any(message.get(name) for name in ("content", "embeds", "poll"))
    if has_other_content:
        return _is_list_of(_is_link_row, components)
    return are_components(components)


def _is_list_of(test: Callable[[Mapping[str, object]], bool], value: object) -> bool:
    if not isinstance(value, list) or not 0 < len(value) <= _MAX_ITEMS:
        return False
    return all(isinstance(item, dict) and test(item) for item in value)


def _is_link_row(row: Mapping[str, object]) -> bool:
    return _type(row) == _ROW and _is_list_of(_is_link_button, row.get("components"))


def _is_link_button(button: Mapping[str, object]) -> bool:
    url, label, emoji = button.get("url"), button.get("label"), button.get("emoji")
    is_link = _type(button) == _BUTTON and button.get("style") == _LINK_STYLE and not button.get("custom_id")
    has_url = isinstance(url, str) and len(url) <= _MAX_URL_LENGTH and _URL.fullmatch(url) is not None
    has_caption = isinstance(emoji, dict) or (emoji is None and str(label or "").strip() != "")
    return is_link and has_url and has_caption


def shorten_components(value: object, limit: int | None = None) -> object:
    """Return a copy in which overlong labels and texts are truncated. `limit` applies if `value` is itself a string."""
    if isinstance(value, list):
        return [shorten_components(item) for item in value]
    if isinstance(value, dict):
        kind = _type(value)
        return {name: shorten_components(member, _MAX_LENGTHS.get((kind, name))) for name, member in value.items()}
    return truncate(value, limit, LengthUnit.CODE_POINTS) if limit and isinstance(value, str) else value


def _type(value: object) -> int:
    """Return a component's type, or 0 for any other value."""
    kind = value.get("type") if isinstance(value, dict) else None
    return kind if isinstance(kind, int) else 0
