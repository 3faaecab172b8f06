"""Fit a script's Discord message to the length limits, and allow only the mentions that the script asks for."""

from collections.abc import Mapping
from typing import Any

from relay.transports.chat.authorship import Authorship
from relay.transports.chat.text import LengthUnit, truncate
from relay.transports.chat.written import MessageFields, check_limit, count_items
from relay.transports.discord.components import are_components, shorten_components

MAX_CONTENT_LENGTH = 2000
_MAX_EMBEDS = 10
_MAX_FIELDS = 25
_MAX_EMBEDS_LENGTH = 6000


def _is_poll(value: object) -> bool:
    return isinstance(value, dict) and isinstance(value.get("question"), dict) and "answers" in value


FIELDS = MessageFields(
    text="content",
    lists=("embeds",),
    options=frozenset({
        "allowed_mentions", "applied_tags", "attachments", "avatar_url", "components", "flags", "poll", "thread_name",
        "tts", "username",
    }),
    ignored=frozenset({"channel_id", "thread_id"}),
    standalone={"components": are_components, "poll": _is_poll},
)  # fmt: skip

# This has the shape of a message, with a maximum length in place of each text. A list's entry applies to each item.
_MAX_LENGTHS: Mapping[str, object] = {
    "content": MAX_CONTENT_LENGTH,
    "thread_name": 100,
    "embeds": {
        "title": 256,
        "description": 4096,
        "author": {"name": 256},
        "fields": {"name": 256, "value": 1024},
        "footer": {"text": 2048},
    },
}


def finish_message(message: dict[str, Any], authorship: Authorship) -> dict[str, Any]:
    """Shorten a message's texts, and disable mentions unless the script itself wrote `allowed_mentions`."""
    finished = {name: _shorten(value, _MAX_LENGTHS.get(name)) for name, value in message.items()}
    if "components" in message:
        finished["components"] = shorten_components(message["components"])
    check_limit(count_items(message, "embeds"), _MAX_EMBEDS, "embeds")
    for embed in message.get("embeds", ()):
        check_limit(count_items(embed, "fields"), _MAX_FIELDS, "fields in one embed")
    embeds_length = _length(finished.get("embeds"), _MAX_LENGTHS["embeds"])
    check_limit(embeds_length, _MAX_EMBEDS_LENGTH, "characters in embeds")
    if "allowed_mentions" in finished and authorship.wrote("allowed_mentions"):
        return finished
    return {**finished, "allowed_mentions": {"parse": []}}


def _length(value: object, limits: object) -> int:
    """Return the total length of the texts that have a limit. Discord does not count their outer whitespace."""
    if isinstance(value, list):
        return sum(_length(item, limits) for item in value)
    if isinstance(value, dict) and isinstance(limits, dict):
        return sum(_length(member, limits.get(name)) for name, member in value.items())
    return len(value.strip()) if isinstance(value, str) and isinstance(limits, int) else 0


def _shorten(value: object, limits: object) -> object:
    """Truncate the texts in a part of a message. `limits` is the corresponding part of `_MAX_LENGTHS`."""
    if isinstance(value, str) and isinstance(limits, int):
        return truncate(value, limits, LengthUnit.CODE_POINTS)
    if isinstance(value, list) and isinstance(limits, dict):
        return [_shorten(item, limits) for item in value]
    if isinstance(value, dict) and isinstance(limits, dict):
        return {name: _shorten(member, limits.get(name)) for name, member in value.items()}
    return value
