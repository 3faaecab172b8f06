"""Fit a script's Telegram message to the length limit, and disarm the mentions that it copied from the event.

To "disarm" a mention is to keep it from notifying anyone. An "entity" is Telegram's term for a formatted range of text.
"""

import re
from typing import Any

from relay.transports.chat.authorship import Authorship
from relay.transports.chat.text import LengthUnit, text_length, truncate
from relay.transports.chat.written import MessageFields, check_limit

MAX_TEXT_LENGTH = 4096
"""Maximum message length in UTF-16 units. Telegram documents this unit, although its servers count code points."""

# A mention is `@name` or `tg://user?id=1`. `Authorship` ignores any match that lacks the group `stem`.
_MENTION = re.compile(
    r"https?://[\w.-]+(?:/[\w.-]+)*/@"  # An `@` in a link's path is harmless, so this has no stem.
    r"|(?P<stem>(?<![a-z0-9])@|tg://user)"
    r"(?:(?<=@)(?:\\_|\w){3,}"  # After `@` comes a name, whose underscores Markdown may escape.
    r"|(?<!@)[\w/?=\\]*)",  # After `tg://user` comes the rest of that link.
    re.IGNORECASE | re.ASCII,
)
# Markup does not count toward the limit. These patterns err toward matching too much, so no valid message is rejected.
_HTML = re.compile(r"<[^<>]*>|(?<=&)#?\w+;")
_MARKDOWN = re.compile(r"\]\((?:\\.|[^\\)])*\)?|```\w*|[\\*_~`|\[>!]")

FIELDS = MessageFields(
    text="text",
    lists=(),
    options=frozenset({
        "disable_notification", "disable_web_page_preview", "entities", "link_preview_options", "message_effect_id",
        "parse_mode", "protect_content", "reply_markup",
    }),
    ignored=frozenset({
        "allow_paid_broadcast", "business_connection_id", "chat_id", "direct_messages_topic_id", "message_thread_id",
        "reply_parameters", "reply_to_message_id",
    }),
    mentions=_MENTION,
)  # fmt: skip


def finish_message(message: dict[str, Any], authorship: Authorship) -> dict[str, Any]:
    """Return the message to send. `authorship` tells the script's own mentions from the copied ones."""
    if message.get("parse_mode"):
        return _finish_with_markup(message, authorship)
    return _finish_plain(message, authorship)


def _finish_with_markup(message: dict[str, Any], authorship: Authorship) -> dict[str, Any]:
    """Disarm mentions in HTML or Markdown. A text that is too long is rejected, because cutting could break it."""
    text = authorship.disarm(message["text"], _MENTION)
    markup = _HTML if str(message["parse_mode"]).lower() == "html" else _MARKDOWN
    visible_text = markup.sub("", text).strip()
    check_limit(len(visible_text), MAX_TEXT_LENGTH, "characters")
    return {**message, "text": text}


def _finish_plain(message: dict[str, Any], authorship: Authorship) -> dict[str, Any]:
    """Truncate the text and its entities, and disarm each copied mention by formatting it as code."""
    text = truncate(message["text"], MAX_TEXT_LENGTH, LengthUnit.UTF16)
    script_entities = message.get("entities", [])
    entities = [*script_entities] if isinstance(script_entities, list) else [script_entities]
    # Telegram ignores mentions in code. Changing the text instead would shift the other entities' offsets.
    for match in authorship.copied_mentions(message["text"], _MENTION):
        if match.start() < len(text):
            offset = text_length(text[: match.start()], LengthUnit.UTF16)
            entities.append({"type": "code", "offset": offset, "length": len(match[0])})
    size = text_length(text, LengthUnit.UTF16)
    clipped = [_clip(entity, size) for entity in entities]
    entities = [entity for entity in clipped if entity is not None]
    finished = {**message, "text": text}
    if entities or "entities" in message:
        finished["entities"] = entities
    return finished


def _clip(entity: object, size: int) -> object:
    """Shorten an entity to the text's size, or return None if it starts after the end."""
    match entity:
        case {"offset": int(offset), "length": int(length)} if isinstance(entity, dict):
            return {**entity, "length": min(length, size - offset)} if offset < size else None
        case _:
            return entity
