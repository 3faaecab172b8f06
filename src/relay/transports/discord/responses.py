"""Interpret Discord's responses."""

from __future__ import annotations

from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.transports.chat.responses import json_body, with_detail, with_retry_after

_BLOCKED_CODE = 40333
_BLOCKED_SECONDS = 600
"""How long to wait after Discord's CDN blocks this machine. Discord counts invalid requests over this period."""

_GONE = {
    401: "the webhook token was rejected: set a valid one with rotate-secret, then resume the endpoint",
    403: "the webhook is not allowed to post in its channel: restore its access, then resume the endpoint",
    404: "the webhook does not exist: update the endpoint's URL and token, then resume it",
}

_FORUM_CODES = frozenset({220001, 220003})
"""Error codes of a 400 from a channel that accepts only threads."""
_FORUM = "the webhook's channel does not accept plain messages: use a text channel's webhook, then resume the endpoint"


def interpret(result: SendResult) -> SendResult:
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
        advice = "Discord is blocking this machine, not this webhook"
        return with_detail(
            with_retry_after(result, _BLOCKED_SECONDS), message, status=PlatformStatus.THROTTLED, advice=advice
        )
    advice = _FORUM if status == 400 and code in _FORUM_CODES else _GONE.get(status or 0, "")
    return with_detail(result, message, status=PlatformStatus.GONE if advice else None, advice=advice)


def _is_html(result: SendResult) -> bool:
    """Return whether the response is an HTML page, which comes from the CDN instead of the API."""
    return any(name == "content-type" and value.startswith("text/html") for name, value in result.headers)
