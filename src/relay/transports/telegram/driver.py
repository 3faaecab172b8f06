"""Validation, defaults, redaction and messages for Telegram endpoints, which use the Bot API's `sendMessage`."""

# ruff: noqa: ARG002 - all drivers share the same method signatures

import re
from collections.abc import Mapping

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.transports.chat.driver import CHAT_DEFAULTS, Chat, ChatDriver
from relay.transports.chat.notice import ChatNotice
from relay.transports.chat.responses import json_body, with_detail, with_retry_after
from relay.transports.chat.text import LengthUnit, render_heading, render_payload, text_length, truncate
from relay.transports.telegram.message import FIELDS, MAX_TEXT_LENGTH, finish_message

GROUP_PACING: Mapping[str, object] = {"rate_per_second": 0.33, "burst": 1}
"""The defaults for a group, which allows 20 messages per minute. A larger burst would exceed that."""

_GENERAL_TOPIC = "1"
"""Links to a forum's General topic contain this number, but the Bot API accepts only an omitted topic for it."""

_NUMBER = re.compile(r"-?[1-9][0-9]{0,19}")
_TOPIC = re.compile(r"[1-9][0-9]{0,9}")
_CHANNEL = re.compile(r"@[A-Za-z][A-Za-z0-9_]{3,31}")
# For example, /botTOKEN or /file/botTOKEN.
_TOKEN_PATH = re.compile(r"/+(?:file/+)?bot[^/]+")
_USE_CHAT_URL = "use telegram:// followed by the chat ID or a channel's @name"

_MAX_ENTITIES = 100
"""The limit on a message's entities, which are its formatted ranges of text. Telegram ignores any further ones."""

_AUTO_LINKED = re.compile(r"@|://|\w\.[^\W\d]{2}|(?<!\w)[/#$]\w")
"""Matches words that Telegram could turn into a mention, link, bot command or tag: @ann, example.com, /start, #7."""

_OK = re.compile(rb'\s*\{\s*"ok"\s*:\s*true\b')
_ERROR_STATUSES = range(300, 600)

_UNAUTHORIZED = "the bot token was rejected: set a valid one with rotate-secret, then resume the endpoint"
_GONE = {
    401: _UNAUTHORIZED,
    403: "the bot is not allowed to post in this chat: restore its access, then resume the endpoint",
    404: _UNAUTHORIZED,
}
"""The advice for each HTTP status that means that the token or the chat no longer works."""

_NO_SUCH_CHAT = (
    "the bot cannot post in this chat: correct the endpoint's URL or add the bot to the chat (as an administrator in a"
    " channel), then resume the endpoint and resend its dead letters"
)
_NO_SUCH_TOPIC = (
    "the forum topic is closed or does not exist: reopen it or correct thread_id in the endpoint's URL, then resume the"
    " endpoint and resend its dead letters"
)
_LOGGED_OUT = (
    "the bot is logged out of this Bot API server: correct RELAY_TELEGRAM_URL or wait ten minutes after the logout,"
    " then resume the endpoint and resend its dead letters"
)

_GONE_BY_DESCRIPTION = (
    (
        re.compile(r"topic_(?:closed|deleted|id_invalid)|(?:thread|topic) not found|topic must be specified"),
        _NO_SUCH_TOPIC,
    ),
    (re.compile(r"logged out"), _LOGGED_OUT),
    (
        re.compile(
            r"(?:chat|user) not found|(?:peer_id|chat_id|chat|channel)_invalid|chat was (?:deactivated|upgraded)"
            r"|(?:not enough|have no) rights to send|need administrator rights|chat_(?:\w+_)?forbidden"
            r"|chat_(?:restricted|admin_required)|channel_private|user_(?:banned_in_channel|is_blocked|deactivated)"
        ),
        _NO_SUCH_CHAT,
    ),
)
"""Patterns for the lowercase descriptions of 400 errors that affect every message, each with its advice."""


def _interpret(result: SendResult) -> SendResult:
    """Add the Bot API's error message, retry delay and Relay's advice to a failed result.

    Success is a 200 whose body starts with `"ok": true`. An error that would affect every message gets the status
    `GONE`.
    """
    status = result.status_code
    if status == 200 and _OK.match(result.snippet):
        return result
    body = json_body(result)
    if status is not None and 200 <= status < 300:
        code = body.get("error_code")
        if not isinstance(code, int) or code not in _ERROR_STATUSES:
            return with_detail(
                result, "", status=PlatformStatus.UNPROVEN, advice='expected a 200 response with "ok": true'
            )
        # The Bot API uses its error code as the HTTP status. The two differ here, so a proxy changed the status.
        result, status = result._replace(status_code=code), code
    parameters = body.get("parameters")
    parameters = parameters if isinstance(parameters, dict) else {}
    result = with_retry_after(result, parameters.get("retry_after"))
    moved_to, message = parameters.get("migrate_to_chat_id"), body.get("description")
    if isinstance(moved_to, int):
        advice = (
            f"the group moved to telegram://{moved_to}: update the endpoint's URL, resume the endpoint, then "
            "resend its dead letters"
        )
    elif status == 400 and isinstance(message, str):
        advice = next((advice for pattern, advice in _GONE_BY_DESCRIPTION if pattern.search(message.lower())), "")
    else:
        advice = _GONE.get(status or 0, "")
    return with_detail(result, message, status=PlatformStatus.GONE if advice else None, advice=advice)


class TelegramDriver(ChatDriver):
    """The `telegram` transport."""

    name = "telegram"
    label = "Telegram"
    schemes = ("telegram",)
    url_format = "telegram://CHAT_ID"
    description = "a message to a chat"
    defaults = CHAT_DEFAULTS
    public_urls = ("https://api.telegram.org",)
    url_help = f"{_USE_CHAT_URL}, such as telegram://-1001234567890"
    thread_parameter = "message_thread_id"
    thread_help = "the number of a forum topic"
    token_format = re.compile(r"[0-9]+:(?P<secret>[A-Za-z0-9_-]+)")
    credential_help = (
        "the secret of a Telegram endpoint must be the bot token from BotFather: digits, a colon, then "
        "letters, digits, _ and -"
    )
    message_fields = FIELDS
    finish_message = staticmethod(finish_message)
    # Hides the part of a token such as `123456789:AAH...` that follows the colon.
    log_redaction = (":", re.compile(r"(?P<kept>:(?<=[0-9]{5}:))[A-Za-z0-9_-]{25,}"))

    def interpret(self, result: SendResult, base_url: str) -> SendResult:
        return _interpret(result)

    def is_chat_id(self, text: str) -> bool:
        return bool(_CHANNEL.fullmatch(text) or (_NUMBER.fullmatch(text) and -(2**63) <= int(text) < 2**63))

    def is_thread_id(self, text: str) -> bool:
        return _TOPIC.fullmatch(text) is not None and int(text) < 2**31

    def defaults_for(self, url: str) -> Mapping[str, object]:
        # Only a user has a positive ID. A channel's ID looks like a group's, so it gets the same pacing.
        is_group = url.partition("://")[2].startswith(("-", "@"))
        return {**self.defaults, **GROUP_PACING} if is_group else self.defaults

    def exposed_token_error(self, path: str, query: str) -> str | None:
        if not _TOKEN_PATH.match(path):
            return None
        return (
            f"this Telegram URL would expose the bot token: {_USE_CHAT_URL}, and pass the token as `secret`"
            " (--secret-file)"
        )

    def request_path(self, chat: Chat, token: str) -> str:
        return f"/bot{token}/sendMessage"

    def message(self, claimed: ClaimedDelivery) -> Mapping[str, object]:
        # Without `parse_mode`, Telegram shows the text exactly as written.
        payload = render_payload(claimed.payload, claimed.content_type, claimed.forwarded)
        heading = f"{render_heading(claimed.type, claimed.source)}\n\n"
        text = truncate(heading + payload.text, MAX_TEXT_LENGTH, LengthUnit.UTF16, is_whole=payload.is_whole)
        message: dict[str, object] = {"text": text, "link_preview_options": {"is_disabled": True}}
        # Telegram finds mentions and bot commands even in plain text, but not in a code block.
        if length := text_length(text[len(heading) :], LengthUnit.UTF16):
            message["entities"] = [{"type": "pre", "offset": text_length(heading, LengthUnit.UTF16), "length": length}]
        return message

    def notice_message(self, notice: ChatNotice) -> Mapping[str, object]:
        # Leave the notice's link as plain text, which Telegram detects. With a `text_link` entity, Telegram could
        # reject the message if the hostname is internal.
        notice = notice.shortened_until(_fits)
        entities = _code_entities(notice)
        return {"text": notice.plain_text, "entities": entities, "link_preview_options": {"is_disabled": True}}

    def address(self, chat: Chat, message: Mapping[str, object]) -> Mapping[str, object]:
        body = {"chat_id": chat.id if chat.id[0] == "@" else int(chat.id), **message}
        if chat.thread_id is not None and chat.thread_id != _GENERAL_TOPIC:
            body["message_thread_id"] = int(chat.thread_id)
        return body


def _fits(notice: ChatNotice) -> bool:
    is_short = text_length(notice.plain_text, LengthUnit.UTF16) <= MAX_TEXT_LENGTH
    return is_short and len(_code_entities(notice)) < _MAX_ENTITIES


def _code_entities(notice: ChatNotice) -> list[dict[str, object]]:
    """Return the entities that format a notice's commands as code, and also the words that Telegram would link."""
    entities: list[dict[str, object]] = []
    offset = 0
    for part in notice.parts:
        # Split prose into words, and keep the whitespace so that the offsets stay right.
        pieces = [part.text] if part.is_code else re.split(r"(\s+)", part.text)
        for piece in pieces:
            length = text_length(piece, LengthUnit.UTF16)
            if part.is_code or _AUTO_LINKED.search(piece):
                entities.append({"type": "pre" if part.is_code else "code", "offset": offset, "length": length})
            offset += length
        offset += len("\n\n")  # The blank line between parts
    return entities
