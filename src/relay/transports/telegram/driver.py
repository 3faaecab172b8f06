"""Validation, defaults, redaction and messages for Telegram endpoints, which use the Bot API's `sendMessage`."""

# ruff: noqa: ARG002 - all drivers share the same method signatures

from __future__ import annotations

import re

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.endpoints.config import Transport
from relay.transports.chat.driver import CHAT_DEFAULTS, ChatDriver
from relay.transports.chat.text import LengthUnit, render_payload, truncate
from relay.transports.telegram import responses

_MAX_TEXT_LENGTH = 4096
"""Maximum message length. Telegram's servers count code points, but its documentation counts UTF-16 units. Relay counts
UTF-16 units, which satisfies both.
"""

_NUMBER = re.compile(r"-?[1-9][0-9]{0,19}")
_CHANNEL = re.compile(r"@[A-Za-z][A-Za-z0-9_]{3,31}")
_TOKEN_PATH = re.compile(r"/+(?:file/+)?bot[^/]+")
_USE_CHAT_URL = "use telegram:// followed by the chat ID or a channel's @name"


class TelegramDriver(ChatDriver):
    """The `telegram` transport."""

    name = Transport.TELEGRAM
    description = "a message to a chat"
    defaults = CHAT_DEFAULTS
    public_urls = ("https://api.telegram.org",)
    url_help = f"{_USE_CHAT_URL}, such as telegram://-1001234567890"
    token_format = re.compile(r"[0-9]+:(?P<secret>[A-Za-z0-9_-]+)")
    credential_help = (
        "the secret of a Telegram endpoint must be the bot token from BotFather: digits, a colon, then "
        "letters, digits, _ and -"
    )
    log_redaction = (":", re.compile(r"(?P<kept>:(?<=[0-9]{5}:))[A-Za-z0-9_-]{25,}"))
    interpret = staticmethod(responses.interpret)

    def is_chat_id(self, text: str) -> bool:
        return bool(_CHANNEL.fullmatch(text) or (_NUMBER.fullmatch(text) and -(2**63) <= int(text) < 2**63))

    def exposed_token_error(self, path: str) -> str | None:
        if not _TOKEN_PATH.match(path):
            return None
        return (
            f"this Telegram URL would expose the bot token: {_USE_CHAT_URL}, and pass the token as `secret`"
            " (--secret-file)"
        )

    def request_path(self, chat_id: str, token: str) -> str:
        return f"/bot{token}/sendMessage"

    def message(self, chat_id: str, claimed: ClaimedDelivery) -> object:
        # Without `parse_mode`, Telegram shows the text exactly as written.
        payload = render_payload(claimed.payload, claimed.content_type)
        return {
            "chat_id": chat_id if chat_id[0] == "@" else int(chat_id),
            "text": truncate(
                f"{claimed.type}\n\n{payload.text}", _MAX_TEXT_LENGTH, LengthUnit.UTF16, is_whole=payload.is_whole
            ),
            "link_preview_options": {"is_disabled": True},
        }
