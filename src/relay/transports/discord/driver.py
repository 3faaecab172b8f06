"""Validation, defaults, redaction and messages for Discord endpoints, which use the "execute webhook" API."""

import re
from collections.abc import Mapping
from urllib.parse import parse_qsl

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.transports.chat.authorship import WORD_JOINER
from relay.transports.chat.driver import CHAT_DEFAULTS, Chat, ChatDriver
from relay.transports.chat.notice import ChatNotice
from relay.transports.chat.responses import MAX_RETRY_AFTER_SECONDS, json_body, with_detail, with_retry_after
from relay.transports.chat.text import LengthUnit, render_heading, render_payload, truncate
from relay.transports.discord.components import can_enable_components
from relay.transports.discord.message import FIELDS, MAX_CONTENT_LENGTH, finish_message
from relay.transports.interface import CustomerUse, Platforms

_API_VERSION = "v10"
_MILLISECOND_VERSIONS = ("/v6", "/v7")
# An API URL that ends in a version, such as https://discord.com/api/v10.
_VERSIONED = re.compile(r".+://.+/v[0-9]+")

_CLIENT_URL = "https://relay.invalid"
"""The client's home page for the `User-Agent` header. Relay has none, so this uses a reserved domain."""

_SUPPRESS_EMBEDS = 1 << 2
"""The message flag that turns off link previews."""

_SNOWFLAKE = re.compile(r"[1-9][0-9]{0,19}")
"""A Discord ID."""
# For example, /v10/webhooks/ID/TOKEN.
_TOKEN_PATH = re.compile(r"/+(?:v[0-9]+/+)?webhooks/+(?P<id>[^/]+)/+[^/]+", re.IGNORECASE)
_FENCE = "```"
_FENCES = re.compile("`{3,}")
# An underscore at the edge of a word would start italics or underlining.
_UNDERSCORE = re.compile(r"(?<![A-Za-z0-9])_|_(?![A-Za-z0-9])")
# The characters that Markdown would interpret. The colon would start an emoji or continue a URL. A leading `#`, `>` or
# `-`, or the period in `1. `, would start a heading, a quote or a list.
_MARKUP = re.compile(rf"[\\*~|`<\[]|{_UNDERSCORE.pattern}|:(?=[/a-z])|^[#>-]|(?<=\d)\.(?= )", re.MULTILINE)

_DROPPED_COMPONENTS = (
    "Discord drops these `components` unless an application owns the webhook. Use up to five rows of up to five link "
    "buttons. Each needs a `label` and a complete `url` of at most 512 characters, and no `custom_id`."
)

_BLOCKED_CODE = 40333
"""Discord's error code for a request from an IP address that it has blocked."""
_BLOCKED_SECONDS = 600
"""How long to wait after Discord blocks this server's IP address. It equals Discord's window for counting bad requests.
"""

_GONE = {
    401: "the webhook token was rejected: set a valid one with rotate-secret, then resume the endpoint",
    403: "the webhook is not allowed to post in its channel: restore its access, then resume the endpoint",
    404: "the webhook does not exist: update the endpoint's URL and token, then resume it",
}
"""The advice for each HTTP status that means that the webhook no longer works."""

_FORUM = "the webhook's channel is a forum: add ?thread_id= and a post's ID to the endpoint's URL, then resume it"
_NO_THREAD = "the thread is locked, archived or deleted: reopen it or update the endpoint's URL, then resume it"
_GONE_BY_CODE = {10003: _NO_THREAD, 50083: _NO_THREAD, 160005: _NO_THREAD, 220001: _FORUM, 220003: _FORUM}
"""The advice for each Discord error code that means that every message will fail, whatever the HTTP status."""


def _interpret(result: SendResult, base_url: str) -> SendResult:
    """Add the error message and retry delay from Discord's response to the result, and classify known errors."""
    status = result.status_code or 0
    if status in (200, 204):
        return result
    if 200 <= status < 300:
        return with_detail(
            result, "", status=PlatformStatus.UNPROVEN, advice="expected a 200 or 204 response from Discord"
        )
    body = json_body(result)
    code, message = body.get("code"), body.get("message")
    code = code if isinstance(code, int) else 0
    if code and isinstance(message, str):
        message = f"{message} ({code})"
    result = _with_delay(result, body.get("retry_after"), base_url)
    if status == 429 and _is_global_limit(result, body):
        advice = "Discord is rate limiting this server, so all Discord endpoints wait"
        return with_detail(result, message, status=PlatformStatus.THROTTLED_GLOBALLY, advice=advice)
    if status == 403 and (code == _BLOCKED_CODE or _is_html(result)):
        # A firewall rule can return an HTML page for one payload, which must not stop other tenants' endpoints.
        scope = PlatformStatus.THROTTLED_GLOBALLY if code == _BLOCKED_CODE else PlatformStatus.THROTTLED
        advice = "Discord is blocking requests from this server; the webhook itself is not the cause"
        return with_detail(with_retry_after(result, _BLOCKED_SECONDS), message, status=scope, advice=advice)
    advice = _GONE_BY_CODE.get(code) or _GONE.get(status, "")
    return with_detail(result, message, status=PlatformStatus.GONE if advice else None, advice=advice)


def _with_delay(result: SendResult, retry_after: object, base_url: str) -> SendResult:
    """Apply the body's `retry_after`. Before API version 8, both it and `Retry-After` are in milliseconds."""
    if base_url.endswith(_MILLISECOND_VERSIONS) and isinstance(retry_after, int | float):
        # Drop the header, which would be read as seconds.
        result = result._replace(
            headers=tuple((name, value) for name, value in result.headers if name != "retry-after")
        )
        retry_after = min(max(retry_after, 0), MAX_RETRY_AFTER_SECONDS) / 1000
    return with_retry_after(result, retry_after)


def _is_global_limit(result: SendResult, body: Mapping[str, object]) -> bool:
    """Return whether a 429 applies to this server's IP address instead of one webhook.

    Discord's CDN reports a temporary ban with an HTML page, or with a JSON message that has no `global` field.
    """
    headers = {(name, value.lower()) for name, value in result.headers}
    return (
        body.get("global") is True
        or not headers.isdisjoint({("x-ratelimit-global", "true"), ("x-ratelimit-scope", "global")})
        or _is_html(result)
        or "global rate limit" in str(body.get("message"))
    )


def _is_html(result: SendResult) -> bool:
    """Return whether the response is an HTML page, which comes from the CDN instead of the API."""
    return any(name == "content-type" and value.startswith("text/html") for name, value in result.headers)


class DiscordDriver(ChatDriver):
    """The `discord` transport."""

    name = "discord"
    label = "Discord"
    schemes = ("discord",)
    url_format = "discord://WEBHOOK_ID"
    description = "a message to a channel"
    defaults = CHAT_DEFAULTS
    public_urls = ("https://discord.com/api", "https://discordapp.com/api")
    url_help = "use discord:// followed by the webhook ID, such as discord://1234567890123456789"
    thread_parameter = "thread_id"
    thread_help = "the ID of a thread or forum post"
    token_format = re.compile(r"(?P<secret>[A-Za-z0-9_-]+)")
    credential_help = (
        "the secret of a Discord endpoint must be the webhook token, which is the last part of the webhook "
        "URL and contains only letters, digits, _ and -"
    )
    log_redaction = ("/webhooks/", re.compile(r"(?P<kept>/webhooks/[0-9]+/)[A-Za-z0-9._~-]+"))
    customer_use = CustomerUse.IF_LISTED
    webhook_example = "https://discord.com/api/webhooks/ID/TOKEN"
    webhook_pattern = re.compile(
        r"https://(?:\w+\.)?discord(?:app)?\.com(?::443)?/api(?:/v\d+)?/webhooks/(?P<chat>\d+)/(?P<token>[\w-]+)"
        r"(?:/slack|/github)?/?(?P<query>\?.*|)",
        re.ASCII | re.IGNORECASE,
    )
    chat_urls = re.compile(r"https?://(?:\w+\.)?discord(?:app)?\.com(?::\d+)?/", re.IGNORECASE)
    message_fields = FIELDS
    finish_message = staticmethod(finish_message)
    interpret = staticmethod(_interpret)

    def is_chat_id(self, text: str) -> bool:
        return _SNOWFLAKE.fullmatch(text) is not None and int(text) < 2**64

    def is_thread_id(self, text: str) -> bool:
        return self.is_chat_id(text)

    def base_url(self, platforms: Platforms) -> str:
        # Without a version, Discord uses the deprecated version 6.
        return platforms.discord if _VERSIONED.fullmatch(platforms.discord) else f"{platforms.discord}/{_API_VERSION}"

    def user_agent(self, default: str) -> str:
        # Discord requires this form, and may block requests that have another.
        return f"DiscordBot ({_CLIENT_URL}, {default.rpartition('/')[2]})"

    def exposed_token_error(self, path: str, query: str) -> str | None:
        match = _TOKEN_PATH.match(path)
        if match is None:
            return None
        url = f"discord://{match['id'] if self.is_chat_id(match['id']) else 'ID'}"
        if self.is_thread_id(thread_id := dict(parse_qsl(query)).get("thread_id", "")):
            url += f"?thread_id={thread_id}"
        return f"this Discord URL exposes the token: use {url}, and pass the token as `secret` (--secret-file)"

    def request_path(self, chat: Chat, token: str) -> str:
        thread = "" if chat.thread_id is None else f"&thread_id={chat.thread_id}"
        # Without `wait=true`, Discord returns 204 even for a message that it drops.
        return f"/webhooks/{chat.id}/{token}?wait=true{thread}"

    def message_query(self, message: Mapping[str, object]) -> str:
        return "&with_components=true" if can_enable_components(message) else ""

    def message_warnings(self, message: Mapping[str, object]) -> list[str]:
        return [_DROPPED_COMPONENTS] if message.get("components") and not can_enable_components(message) else []

    def message(self, claimed: ClaimedDelivery) -> Mapping[str, object]:
        return _quiet_message(_content(claimed))

    def notice_message(self, notice: ChatNotice) -> Mapping[str, object]:
        notice = notice.shortened_until(lambda candidate: len(_notice_content(candidate)) <= MAX_CONTENT_LENGTH)
        return _quiet_message(_notice_content(notice))

    def address(self, chat: Chat, message: Mapping[str, object]) -> Mapping[str, object]:
        addressed = dict(message)
        if chat.thread_id is not None:
            addressed.pop("thread_name", None)  # It would start another thread than the endpoint's.
        return addressed


def _quiet_message(content: str) -> Mapping[str, object]:
    # An empty `allowed_mentions` prevents an event's text from pinging anyone.
    return {"content": content, "allowed_mentions": {"parse": []}, "flags": _SUPPRESS_EMBEDS}


def _notice_content(notice: ChatNotice) -> str:
    pieces = []
    for part in notice.parts:
        if part.is_code:
            pieces.append(f"{_FENCE}\n{_without_fences(part.text)}\n{_FENCE}")
        else:
            escaped = _MARKUP.sub(r"\\\g<0>", part.text)
            pieces.append(escaped.replace("@", f"@{WORD_JOINER}"))
    if notice.url:
        pieces.append(f"<{notice.url}>")
    return "\n".join(pieces)


def _without_fences(text: str) -> str:
    """Break up each run of three or more backticks with zero-width spaces, so that it cannot end the code block."""
    return _FENCES.sub(lambda match: "\N{ZERO WIDTH SPACE}".join(match[0]), text)


def _content(claimed: ClaimedDelivery) -> str:
    """Return the event type, followed by the payload in a code block so that Discord does not format it."""
    payload = render_payload(claimed.payload, claimed.content_type, claimed.forwarded)
    heading = _UNDERSCORE.sub(r"\\_", render_heading(claimed.type, claimed.source))
    if payload.is_note:  # The text only describes an empty or binary payload.
        return truncate(f"{heading}\n{payload.text}", MAX_CONTENT_LENGTH, LengthUnit.CODE_POINTS)
    language = "json" if payload.is_json else ""
    before = f"{heading}\n{_FENCE}{language}\n"
    after = f"\n{_FENCE}"
    text = _without_fences(payload.text)
    limit = MAX_CONTENT_LENGTH - len(before) - len(after)
    return before + truncate(text, limit, LengthUnit.CODE_POINTS, is_whole=payload.is_whole) + after
