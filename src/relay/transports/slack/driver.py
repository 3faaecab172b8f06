"""Validation, defaults, redaction and messages for Slack endpoints, which use incoming webhooks.

The webhook `https://hooks.slack.com/services/T123/B456/<token>` is the endpoint `slack://T123/B456`.
"""

# ruff: noqa: ARG002 - all drivers share the same method signatures

import html
import re
from collections.abc import Mapping

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.transports.chat.authorship import WORD_JOINER
from relay.transports.chat.driver import CHAT_DEFAULTS, Chat, ChatDriver
from relay.transports.chat.notice import ChatNotice
from relay.transports.chat.responses import with_detail
from relay.transports.chat.text import ELLIPSIS, LengthUnit, render_heading, render_payload, text_length, truncate
from relay.transports.interface import CustomerUse
from relay.transports.slack.message import FIELDS, finish_message

_DEFAULTS: Mapping[str, object] = {**CHAT_DEFAULTS, "rate_per_second": 1.0}
"""Slack allows one message per second for each webhook, and tolerates short bursts."""

_MAX_TEXT_LENGTH = 4000
"""The longest message that Slack recommends."""

_NO_FORMATTING = {"mrkdwn": False, "unfurl_links": False, "unfurl_media": False}

_MENTION_START = re.compile("<(?=[!@#])")  # As in <!channel>, <@U123> or <#C123>.
_GOVSLACK = re.compile(r"https?://(?:[\w-]+\.)*slack-gov\.com", re.IGNORECASE)
_WEBHOOK = re.compile(r"[TE][A-Z0-9]{1,31}/B[A-Z0-9]{1,31}")
_TIMESTAMP = re.compile(r"[0-9]{1,12}\.[0-9]{6}")
_ERROR_NAME = re.compile(rb"[a-z_]{1,64}")
_TRUNCATED_ENTITY = re.compile(rf"&[a-z]*(?={ELLIPSIS}\Z)")
"""The start of an entity, such as `&am`, that truncation left before the final ellipsis."""

_BAD_TOKEN = "the webhook token was rejected: set a valid one with rotate-secret, then resume the endpoint"  # noqa: S105 - This is a message.
_FORBIDDEN = "the webhook is not allowed to post in its channel: restore its access, then resume the endpoint"
_NO_WEBHOOK = "the webhook is disabled or does not exist: update the endpoint's URL and token, then resume it"
_NO_CHANNEL = "the channel is archived or deleted: restore it or use another webhook, then resume the endpoint"

# The advice for each response that means "gone": the token, channel or webhook is no longer valid.
_GONE_BY_STATUS = {401: _BAD_TOKEN, 403: _FORBIDDEN, 404: _NO_WEBHOOK, 410: _NO_CHANNEL}
_GONE_BY_NAME = {
    "invalid_token": _BAD_TOKEN,
    "action_prohibited": _FORBIDDEN,
    "posting_to_general_channel_denied": _FORBIDDEN,
    "no_active_hooks": _NO_WEBHOOK,
    "no_service": _NO_WEBHOOK,
    "no_service_id": _NO_WEBHOOK,
    "no_team": _NO_WEBHOOK,
    "team_disabled": _NO_WEBHOOK,
    "channel_is_archived": _NO_CHANNEL,
    "channel_not_found": _NO_CHANNEL,
    "user_not_found": _NO_CHANNEL,
}
"""Errors that affect every message. They are matched by name, because Slack documents no status for most of them."""


class SlackDriver(ChatDriver):
    """The `slack` transport."""

    name = "slack"
    label = "Slack"
    schemes = ("slack",)
    url_format = "slack://TEAM_ID/WEBHOOK_ID"
    description = "a message to a channel"
    defaults = _DEFAULTS
    public_urls = ("https://hooks.slack.com",)
    url_help = "use slack:// followed by the two IDs after /services/ in the webhook URL, such as slack://T0123/B0456"
    thread_parameter = "thread_ts"
    thread_help = "the timestamp of the thread's first message, such as 1712345678.123456"
    token_format = re.compile(r"(?P<secret>[A-Za-z0-9_-]+)")
    credential_help = (
        "the secret of a Slack endpoint must be the webhook token, which is the last part of the webhook "
        "URL and contains only letters, digits, _ and -"
    )
    customer_use = CustomerUse.IF_LISTED
    webhook_example = "https://hooks.slack.com/services/T0123/B0456/TOKEN"
    webhook_pattern = re.compile(
        r"https://hooks\.slack\.com(?::443)?"
        rf"/services/(?P<chat>{_WEBHOOK.pattern})/(?P<token>[\w-]+)/?(?P<query>\?.*|)",
        re.ASCII,
    )
    # A workflow's URL takes any JSON, so it is an ordinary webhook.
    chat_urls = re.compile(
        r"https?://(?:[\w-]+\.)*slack(?:-gov)?\.com(?::\d+)?/(?!triggers/|workflows/)", re.IGNORECASE
    )
    message_fields = FIELDS
    finish_message = staticmethod(finish_message)
    log_redaction = ("/services/", re.compile(r"(?P<kept>/services/[TE][A-Z0-9]+/B[A-Z0-9]+/)[A-Za-z0-9._~-]+"))

    def pasted_url_error(self, url: str) -> str | None:
        error = super().pasted_url_error(url)
        if error and _GOVSLACK.match(url):
            return "GovSlack is not supported. Paste a webhook URL on hooks.slack.com."
        return error

    def is_chat_id(self, text: str) -> bool:
        return _WEBHOOK.fullmatch(text) is not None

    def is_thread_id(self, text: str) -> bool:
        return _TIMESTAMP.fullmatch(text) is not None

    def exposed_token_error(self, path: str, query: str) -> None:
        """Accept a Slack webhook URL as an HTTP endpoint, which lets a producer send its own Slack payloads."""

    def request_path(self, chat: Chat, token: str) -> str:
        return f"/services/{chat.id}/{token}"

    def message(self, claimed: ClaimedDelivery) -> Mapping[str, object]:
        return {"text": _text(claimed), **_NO_FORMATTING}

    def notice_message(self, notice: ChatNotice) -> Mapping[str, object]:
        # Slack shows the block. It uses `text` for notifications.
        notice = notice.shortened_until(
            lambda candidate: text_length(_notification_text(candidate), LengthUnit.UTF16) <= _MAX_TEXT_LENGTH
        )
        return {"text": _notification_text(notice), "blocks": [_rich_text(notice)], **_NO_FORMATTING}

    def address(self, chat: Chat, message: Mapping[str, object]) -> Mapping[str, object]:
        return message if chat.thread_id is None else {**message, "thread_ts": chat.thread_id}

    def interpret(self, result: SendResult, base_url: str) -> SendResult:
        """Interpret Slack's plain-text response, which is `ok` or the name of an error."""
        status, body = result.status_code or 0, result.snippet.strip()
        if status == 200 and body == b"ok":
            return result
        error = body.decode() if _ERROR_NAME.fullmatch(body) else ""
        if 200 <= status < 300:
            return with_detail(result, error, status=PlatformStatus.UNPROVEN, advice="expected a 200 response with ok")
        advice = _GONE_BY_NAME.get(error) or _GONE_BY_STATUS.get(status, "")
        return with_detail(result, error, status=PlatformStatus.GONE if advice else None, advice=advice)


def _text(claimed: ClaimedDelivery) -> str:
    """Return the event type and payload with `&`, `<` and `>` escaped, so that `<!channel>` notifies nobody."""
    payload = render_payload(claimed.payload, claimed.content_type, claimed.forwarded)
    heading = render_heading(claimed.type, claimed.source)
    escaped = html.escape(f"{heading}\n\n{payload.text}", quote=False)
    text = truncate(escaped, _MAX_TEXT_LENGTH, LengthUnit.UTF16, is_whole=payload.is_whole)
    return _TRUNCATED_ENTITY.sub("", text)


def _notification_text(notice: ChatNotice) -> str:
    return html.escape(notice.plain_text, quote=False)


def _rich_text(notice: ChatNotice) -> dict[str, object]:
    """Return a rich text block. Its text has no markup, and its link does not depend on Slack's detection of URLs."""
    elements = [
        {
            "type": "rich_text_preformatted" if part.is_code else "rich_text_section",
            "elements": [{"type": "text", "text": _MENTION_START.sub(f"<{WORD_JOINER}", part.text)}],
        }
        for part in notice.parts
    ]
    if notice.url:
        elements.append({"type": "rich_text_section", "elements": [{"type": "link", "url": notice.url}]})
    return {"type": "rich_text", "elements": elements}
