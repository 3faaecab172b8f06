"""Interpret the Bot API's responses. Success is a 200 whose body starts with `"ok": true`."""

from __future__ import annotations

import re

from relay.domain.delivery.request import PlatformStatus, SendResult
from relay.transports.chat.responses import json_body, with_detail, with_retry_after

_OK = re.compile(rb'\s*\{\s*"ok"\s*:\s*true\b')
_ERROR_STATUSES = range(300, 600)

_UNAUTHORIZED = "the bot token was rejected: set a valid one with rotate-secret, then resume the endpoint"
_GONE = {
    401: _UNAUTHORIZED,
    403: "the bot is not allowed to post in this chat: restore its access, then resume the endpoint",
    404: _UNAUTHORIZED,
}

_CHAT_IS_GONE = re.compile(
    r"chat not found|user not found|peer_id_invalid|group chat was deactivated"
    r"|(?:not enough|have no) rights to send|need administrator rights|chat_write_forbidden",
    re.IGNORECASE,
)
"""Descriptions of a 400 that concern the chat, and therefore apply to every message."""

_NO_SUCH_CHAT = (
    "the bot cannot post in this chat: correct the endpoint's URL or add the bot to the chat (as an administrator in a"
    " channel), then resume the endpoint and re-drive its dead letters"
)


def interpret(result: SendResult) -> SendResult:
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
        # The Bot API uses its error code as the status, so a proxy must have changed it.
        result, status = result._replace(status_code=code), code
    parameters = body.get("parameters")
    parameters = parameters if isinstance(parameters, dict) else {}
    result = with_retry_after(result, parameters.get("retry_after"))
    moved_to, message = parameters.get("migrate_to_chat_id"), body.get("description")
    if isinstance(moved_to, int):
        advice = f"the group moved to telegram://{moved_to}: update the endpoint's URL, resume it, then re-drive"
    elif status == 400 and isinstance(message, str) and _CHAT_IS_GONE.search(message):
        advice = _NO_SUCH_CHAT
    else:
        advice = _GONE.get(status or 0, "")
    return with_detail(result, message, status=PlatformStatus.GONE if advice else None, advice=advice)
