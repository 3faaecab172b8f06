"""A fake of Telegram's `POST /bot<token>/sendMessage`, with its documented errors and limits.

Any well-formed token is accepted. Text is limited to 4,096 UTF-16 code units, which is the stricter of Telegram's
documented and observed limits.

An error's HTTP status matches the `error_code` in its body. The exception is the simulated `not_ok` error, which has
status 200.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping

import msgspec

from relay.tools.testkit.chat.fake import FakeChatService, Message, RateLimit, ScriptedError, json_response
from relay.tools.testkit.modes import PlainResponse

MAX_TEXT_BYTES = 32_768
MAX_TEXT_LENGTH = 4096

ERRORS: Mapping[str, tuple[int, str]] = {
    "unauthorized": (401, "Unauthorized"),
    "not_found": (404, "Not Found"),
    "blocked": (403, "Forbidden: bot was blocked by the user"),
    "kicked": (403, "Forbidden: bot was kicked from the supergroup chat"),
    "chat_not_found": (400, "Bad Request: chat not found"),
    "cannot_parse": (400, "Bad Request: can't parse entities: Can't find end of the entity starting at byte offset 7"),
    "migrated": (400, "Bad Request: group chat was upgraded to a supergroup chat"),
    "too_many": (429, "Too Many Requests: retry after {}"),
    "server_error": (500, "Internal Server Error"),
    "bad_gateway": (502, "Bad Gateway"),
    "not_ok": (200, "Bad Request: chat not found"),
}

GROUP_LIMIT = RateLimit(20, 60.0)
"""The rate limit per group or channel (https://core.telegram.org/bots/faq)."""

_BOT = re.compile(r"bot[0-9]+:[A-Za-z0-9_-]+")
_PRIVATE = re.compile(r"[0-9]+")


def _default_limit(chat: str) -> RateLimit:
    return RateLimit(0, 1.0) if _PRIVATE.fullmatch(chat) else GROUP_LIMIT


def make_service() -> FakeChatService:
    return FakeChatService(tuple(ERRORS), _default_limit)


def respond(service: FakeChatService, segments: tuple[str, ...], body: bytes, now: float) -> PlainResponse:
    """Handle a request to `/bot<token>/<method>`."""
    if len(segments) != 2 or segments[1].lower() not in ("sendmessage", "getme"):
        return _error(404, "Not Found")
    if not _BOT.fullmatch(segments[0]):
        return _error(401, "Unauthorized")
    if segments[1].lower() == "getme":
        return json_response(200, {"ok": True, "result": {"id": 1, "is_bot": True, "first_name": "Fake"}})
    try:
        payload = msgspec.json.decode(body, type=dict[str, object])
    except msgspec.DecodeError:
        return _error(400, "Bad Request: can't parse JSON object")
    chat = str(payload.get("chat_id") or "")
    if not chat:
        return _error(400, "Bad Request: chat_id is empty")
    script = service.next_scripted_error(chat)
    if script is not None:
        return _scripted(script)
    wait = service.rate_limit_delay(chat, now)
    return _too_many(wait, header=True) if wait else _send(service, chat, payload.get("text"), now)


def _send(service: FakeChatService, chat: str, text: object, now: float) -> PlainResponse:
    if not isinstance(text, str) or not text.strip():
        return _error(400, "Bad Request: message text is empty")
    if len(text.encode()) > MAX_TEXT_BYTES:
        return _error(400, "Bad Request: text is too long")
    if len(text.encode("utf-16-le")) // 2 > MAX_TEXT_LENGTH:
        return _error(400, "Bad Request: message is too long")
    number = service.store(Message(chat, text, (), now))
    message = {"message_id": number, "date": int(now), "chat": {"id": chat, "type": "supergroup"}, "text": text}
    return json_response(200, {"ok": True, "result": message})


def _scripted(script: ScriptedError) -> PlainResponse:
    status, description = ERRORS[script.error]
    if script.error == "too_many":
        return _too_many(script.retry_after, header=script.header)
    if script.error == "migrated":
        return _error(status, description, {"migrate_to_chat_id": script.migrate_to})
    return _error(status, description)


def _too_many(wait: float, *, header: bool) -> PlainResponse:
    seconds = math.ceil(wait)
    status, description = ERRORS["too_many"]
    response = _error(status, description.format(seconds), {"retry_after": seconds})
    if not header:
        return response
    return PlainResponse(status, (*response.headers, (b"retry-after", b"%d" % seconds)), response.body)


def _error(status: int, description: str, parameters: Mapping[str, int] | None = None) -> PlainResponse:
    code = 400 if status == 200 else status
    document = {"ok": False, "error_code": code, "description": description}
    return json_response(status, document if parameters is None else {**document, "parameters": parameters})
