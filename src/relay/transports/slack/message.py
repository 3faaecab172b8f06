"""Fit a script's Slack message to the length limits, and disarm the mentions that it copied from the event.

To "disarm" a mention is to rewrite it so that it looks the same but notifies nobody. `Authorship` decides whether the
script wrote it, by looking for its "stem" in the script: its start, such as `<!here`, `<@` or `@channel`.
"""

import re
from typing import Any

from relay.transports.chat.authorship import Authorship
from relay.transports.chat.text import ELLIPSIS, LengthUnit, truncate
from relay.transports.chat.written import MessageFields, check_limit, count_items

_EVERYONE = "(?:channel|everyone|group|here)"
# Matches `<!here` or `<!subteam`, the `<@` of a user's mention, and a bare `@here`. Slack treats the last as a mention
# in a text object that is not `verbatim`.
_STEMS = rf"<!(?:{_EVERYONE}|subteam)|<@(?!{_EVERYONE})|(?<![a-z0-9])@{_EVERYONE}(?![a-z0-9])"
# Matches the @ of any `@handle`, but not that of an email address.
_HANDLE_STEM = r"(?<![a-z0-9/=])@(?=[a-z0-9])"
# An @ in a link's path, as in `https://example.com/@here`, is harmless. It matches without a stem, and so is skipped.
_AT_IN_LINK = r"https?://[\w.-]+(?:/[\w.-]+)*/@"
# The rest of a mention, such as `U123` after `<@`, or `^S123` after `<!subteam`.
_AFTER_STEM = r"[a-z0-9^]*(?:[-._][a-z0-9]+)*"
_FLAGS = re.IGNORECASE | re.ASCII
_MENTION = re.compile(rf"{_AT_IN_LINK}|(?P<stem>{_STEMS}){_AFTER_STEM}", _FLAGS)
_MENTION_OR_HANDLE = re.compile(rf"{_AT_IN_LINK}|(?P<stem>{_STEMS}|{_HANDLE_STEM}){_AFTER_STEM}", _FLAGS)

FIELDS = MessageFields(
    text="text",
    lists=("blocks", "attachments"),
    options=frozenset({
        "as_user", "icon_emoji", "icon_url", "link_names", "metadata", "mrkdwn", "parse", "reply_broadcast",
        "response_type", "unfurl_links", "unfurl_media", "username",
    }),
    ignored=frozenset({"channel", "thread_ts"}),
    mentions=_MENTION_OR_HANDLE,
)  # fmt: skip

_MAX_TEXT_LENGTH = 40_000
_MAX_BLOCK_TEXT_LENGTH = 3000
_MAX_FIELD_LENGTH = 2000
_MAX_TEXT_LENGTH_BY_TYPE = {"header": 150, "button": 75}
_MAX_BLOCKS = 50
_MAX_ATTACHMENTS = 100
_LIST_LIMIT_BY_TYPE = {"section": ("fields", 10), "context": ("elements", 10), "actions": ("elements", 25)}
"""The field that holds a block's list, and the most items that the list can have."""

_MENTION_ELEMENTS = {"broadcast": "range", "usergroup": "usergroup_id", "user": "user_id"}
"""The mentions in rich text, each with the field that says who is meant."""
# An entity (such as `&amp;`) or a handle that truncation cut short. A cut handle could be another mention.
_CUT_TOKEN = re.compile(rf"(?:&[a-z]{{0,4}}|@\w{{0,8}})(?={ELLIPSIS}\Z)")


def finish_message(message: dict[str, Any], authorship: Authorship) -> dict[str, Any]:
    check_limit(count_items(message, "blocks"), _MAX_BLOCKS, "blocks")
    check_limit(count_items(message, "attachments"), _MAX_ATTACHMENTS, "attachments")
    links_handles = message.get("link_names") or message.get("parse") == "full"
    mentions = _MENTION_OR_HANDLE if links_handles else _MENTION
    finished = {name: _finish(value, authorship, mentions, _MAX_BLOCK_TEXT_LENGTH) for name, value in message.items()}
    return _shorten(finished, _MAX_TEXT_LENGTH)


def _finish(value: object, authorship: Authorship, mentions: re.Pattern[str], limit: int) -> object:
    """Disarm the copied mentions in a part of a message, and shorten its text objects to `limit`."""
    if isinstance(value, str):
        return authorship.disarm(value, mentions)
    if isinstance(value, list):
        return [_finish(item, authorship, mentions, limit) for item in value]
    if not isinstance(value, dict):
        return value
    kind = str(value.get("type"))
    if kind in _LIST_LIMIT_BY_TYPE:
        items, max_items = _LIST_LIMIT_BY_TYPE[kind]
        check_limit(count_items(value, items), max_items, f"{items} in one {kind} block")
    if kind == "mrkdwn" and value.get("verbatim") is not True:
        mentions = _MENTION_OR_HANDLE  # Slack turns a user group's handle into a mention.
    target_field = _MENTION_ELEMENTS.get(kind)
    if target_field in value:
        # A mention element becomes plain text, unless its type is a word in the script and not in the event. Many
        # events contain the word `user`, so for that type, the script only has to contain `user_id`.
        is_from_script = authorship.names("user_id") if kind == "user" else authorship.wrote(kind)
        if not is_from_script:
            value = {"type": "text", "text": f"@{value[target_field]}"}
    limits = {"fields": _MAX_FIELD_LENGTH, "text": _MAX_TEXT_LENGTH_BY_TYPE.get(kind, limit)}
    finished = {name: _finish(part, authorship, mentions, limits.get(name, limit)) for name, part in value.items()}
    return _shorten(finished, limit) if kind in ("mrkdwn", "plain_text") else finished


def _shorten(part: dict[str, Any], limit: int) -> dict[str, Any]:
    text = part.get("text")
    if not isinstance(text, str) or (short := truncate(text, limit, LengthUnit.UTF16)) == text:
        return part
    return {**part, "text": _CUT_TOKEN.sub("", short)}
