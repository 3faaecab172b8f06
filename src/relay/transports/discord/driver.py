"""Validation, defaults, redaction and messages for Discord endpoints, which use the "execute webhook" API."""

# ruff: noqa: ARG002 - all drivers share the same method signatures

from __future__ import annotations

import re

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.domain.endpoints.config import Transport
from relay.transports.chat.driver import CHAT_DEFAULTS, ChatDriver
from relay.transports.chat.responses import json_body, with_detail, with_retry_after
from relay.transports.chat.text import LengthUnit, render_payload, truncate

_MAX_CONTENT_LENGTH = 2000
_SUPPRESS_EMBEDS = 1 << 2
"""The message flag that turns off link previews."""

_SNOWFLAKE = re.compile(r"[1-9][0-9]{0,19}")
_TOKEN_PATH = re.compile(r"/+(?:v[0-9]+/+)?webhooks/+(?P<id>[^/]+)/+[^/]+", re.IGNORECASE)
_FENCE = "```"
_FENCES = re.compile("`{3,}")

_BLOCKED_CODE = 40333
_BLOCKED_SECONDS = 600
"""How long to wait after Discord blocks this server's IP address. It equals Discord's window for counting bad requests.
"""

_GONE = {
    401: "the webhook token was rejected: set a valid one with rotate-secret, then resume the endpoint",
    403: "the webhook is not allowed to post in its channel: restore its access, then resume the endpoint",
    404: "the webhook does not exist: update the endpoint's URL and token, then resume it",
}

_FORUM_CODES = frozenset({220001, 220003})
"""Discord's error codes for a channel that accepts only threads, not plain messages."""
_FORUM = "the webhook's channel does not accept plain messages: use a text channel's webhook, then resume the endpoint"


def _interpret(result: SendResult) -> SendResult:
    """Add the error message and retry delay from Discord's response to the result, and classify known errors."""
    status = result.status_code
    if status in (200, 204):
        return result
    if status is not None and 200 <= status < 300:
        return with_detail(
            result, "", status=PlatformStatus.UNPROVEN, advice="expected a 200 or 204 response from Discord"
        )
    body = json_body(result)
    code, message = body.get("code"), body.get("message")
    if isinstance(code, int) and code and isinstance(message, str):
        message = f"{message} ({code})"
    result = with_retry_after(result, body.get("retry_after"))
    if status == 403 and (code == _BLOCKED_CODE or _is_html(result)):
        advice = "Discord is blocking requests from this server; the webhook itself is not the cause"
        return with_detail(
            with_retry_after(result, _BLOCKED_SECONDS), message, status=PlatformStatus.THROTTLED, advice=advice
        )
    advice = _FORUM if status == 400 and code in _FORUM_CODES else _GONE.get(status or 0, "")
    return with_detail(result, message, status=PlatformStatus.GONE if advice else None, advice=advice)


def _is_html(result: SendResult) -> bool:
    """Return whether the response is an HTML page, which comes from the CDN instead of the API."""
    return any(name == "content-type" and value.startswith("text/html") for name, value in result.headers)


class DiscordDriver(ChatDriver):
    """The `discord` transport."""

    name = Transport.DISCORD
    description = "a message to a channel"
    defaults = CHAT_DEFAULTS
    public_urls = ("https://discord.com/api", "https://discordapp.com/api")
    url_help = "use discord:// followed by the webhook ID, such as discord://1234567890123456789"
    token_format = re.compile(r"(?P<secret>[A-Za-z0-9_-]+)")
    credential_help = (
        "the secret of a Discord endpoint must be the webhook token, which is the last part of the webhook "
        "URL and contains only letters, digits, _ and -"
    )
    log_redaction = ("/webhooks/", re.compile(r"(?P<kept>/webhooks/[0-9]+/)[A-Za-z0-9._~-]+"))
    interpret = staticmethod(_interpret)

    def is_chat_id(self, text: str) -> bool:
        return _SNOWFLAKE.fullmatch(text) is not None and int(text) < 2**64

    def exposed_token_error(self, path: str) -> str | None:
        match = _TOKEN_PATH.match(path)
        if match is None:
            return None
        url = f"discord://{match['id'] if self.is_chat_id(match['id']) else 'ID'}"
        return f"this Discord URL exposes the token: use {url}, and pass the token as `secret` (--secret-file)"

    def request_path(self, chat_id: str, token: str) -> str:
        # Without `wait=true`, Discord returns 204 even for a message that it drops.
        return f"/webhooks/{chat_id}/{token}?wait=true"

    def message(self, chat_id: str, claimed: ClaimedDelivery) -> object:
        # An empty `allowed_mentions` prevents an event's text from pinging anyone.
        return {"content": _content(claimed), "allowed_mentions": {"parse": []}, "flags": _SUPPRESS_EMBEDS}


def _content(claimed: ClaimedDelivery) -> str:
    """Return the event type, followed by the payload in a code block so that Discord does not format it."""
    payload = render_payload(claimed.payload, claimed.content_type)
    # An underscore at the edge of a word would start italics or underlining.
    heading = re.sub(r"(?<![A-Za-z0-9])_|_(?![A-Za-z0-9])", r"\\_", claimed.type)
    if payload.is_note:
        return truncate(f"{heading}\n{payload.text}", _MAX_CONTENT_LENGTH, LengthUnit.CODE_POINTS)
    before, after = f"{heading}\n{_FENCE}{'json' if payload.is_json else ''}\n", f"\n{_FENCE}"
    # A fence in the payload would end the block, so separate its backticks with zero-width spaces.
    text = _FENCES.sub(lambda match: "\N{ZERO WIDTH SPACE}".join(match[0]), payload.text)
    limit = _MAX_CONTENT_LENGTH - len(before) - len(after)
    return before + truncate(text, limit, LengthUnit.CODE_POINTS, is_whole=payload.is_whole) + after
