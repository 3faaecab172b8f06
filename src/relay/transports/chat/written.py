"""Recognize a script's output that is a message in the platform's own format.

The platform is a chat service, such as Slack. An output is a message if it has some content, and if the platform knows
all of its fields. Any other output is data, and is shown like a payload.
"""

import json
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from relay.domain.events.unicode import well_formed
from relay.transports.chat.authorship import Authorship

_MAX_LENGTH = 256 * 1024
_MAX_PARTS = 10_000
"""An output with more characters, or more objects and arrays, fits in no platform's message."""
_MAX_COMMAS = _MAX_LENGTH // 2  # Each list item takes at least two characters, including its comma.
_LONGEST_TEXT = 41_000
"""The length to which the strings of an oversized output are cut.

It exceeds the limit of every field, so a string that was cut is later truncated again and gets an ellipsis.
"""


@dataclass(frozen=True, slots=True)
class MessageFields:
    """The top-level fields of a platform's message."""

    text: str
    lists: tuple[str, ...]
    """The fields that hold a list of formatted parts, with or without the text."""
    options: frozenset[str]
    """The fields that are sent only if the script's code or variables contain their name. An event cannot set them."""
    ignored: frozenset[str]
    """The fields that are never sent, because they select the recipient or cost money."""
    mentions: re.Pattern[str] | None = None
    """The pattern of a mention in text, or None if the platform has an option that disables mentions."""
    standalone: Mapping[str, Callable[[object], bool]] = field(default_factory=dict)
    """The options that count as content by themselves, such as a poll.

    Each has a function that returns whether a value really is that option, and not data that has the same name.
    """


class ScriptMessage(NamedTuple):
    """A script's message, and the names of its fields that are not sent."""

    message: dict[str, Any]
    omitted: tuple[str, ...]


class MessageTooLarge(Exception):
    """The platform would reject a script's message. The error says how to fix the script."""


def check_limit(count: int, limit: int, unit: str) -> None:
    if count > limit:
        raise MessageTooLarge(f"The message has {count:,} {unit}, but the platform allows {limit:,}. Use slice().")


def count_items(part: object, name: str) -> int:
    """Return the length of an object's list, or 0 if it has none."""
    items = part.get(name) if isinstance(part, dict) else None
    return len(items) if isinstance(items, list) else 0


def read_message(
    body: bytes, fields: MessageFields, authorship: Authorship, *, is_changed: bool
) -> ScriptMessage | None:
    """Return the fields to send, or None if the output is data. A string is the message's text.

    `is_changed` says whether the output differs from the event's payload. `authorship.names` says whether the script's
    code or variables contain a word.
    """
    output = _parse_within_limits(body)
    if isinstance(output, str) and is_changed:
        output = {fields.text: output}
    content_types: Mapping[str, type] = {fields.text: str, **dict.fromkeys(fields.lists, list)}
    known_fields = {*content_types, *fields.options, *fields.ignored}
    if not isinstance(output, dict) or not output.keys() <= known_fields:
        return None
    output = {name: value for name, value in output.items() if value is not None}
    content_fields = [name for name in content_types if name in output]
    if not all(isinstance(output[name], content_types[name]) for name in content_fields):
        return None
    for name, is_content in fields.standalone.items():
        if authorship.names(name) and is_content(output.get(name)):
            content_fields.append(name)
    if not any(output[name] for name in content_fields):
        return None
    if not is_changed and not any(map(authorship.names, content_fields)):
        return None  # The payload only happens to look like a message.
    message, omitted = {}, []
    for name, value in output.items():
        if name in content_types or (name in fields.options and authorship.names(name)):
            message[name] = value
        else:
            omitted.append(name)
    return ScriptMessage(message, tuple(omitted))


def _parse_within_limits(body: bytes) -> object:
    """Parse a script's output, or return None if it is too large to be a message."""
    if body.count(b"{") + body.count(b"[") > _MAX_PARTS or body.count(b",") > _MAX_COMMAS:
        return None
    is_long = len(body) > _MAX_LENGTH  # It may still fit once its strings are cut.
    parsed = _cut(json.loads(body, object_hook=_cut_members)) if is_long else json.loads(body)
    text = json.dumps(parsed, ensure_ascii=False, allow_nan=False)
    if len(text) > _MAX_LENGTH:
        return None
    # Cutting a string in JavaScript can leave half of a character.
    return json.loads(well_formed(text))


def _cut(value: object) -> object:
    return value[:_LONGEST_TEXT] if isinstance(value, str) else value


def _cut_members(part: dict[str, object]) -> dict[str, object]:
    return {name: _cut(value) for name, value in part.items()}
