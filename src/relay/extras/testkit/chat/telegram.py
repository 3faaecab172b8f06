"""A fake of Telegram's `POST /bot<token>/sendMessage`, with its documented errors and limits.

Any well-formed token is accepted. Text is limited to 4,096 UTF-16 code units, which is the stricter of Telegram's
documented and observed limits. Each `@name` outside a `code` or `pre` entity is recorded in the message's `pings`.

An error's HTTP status matches the `error_code` in its body. The exception is the simulated `not_ok` error, which has
status 200.
"""

import math
import re
from collections.abc import Mapping

import msgspec

from relay.extras.testkit.chat.fake import FakeChatService, Message, RateLimit, ScriptedError, json_response
from relay.extras.testkit.modes import PlainResponse

MAX_TEXT_BYTES = 32_768
MAX_TEXT_LENGTH = 4096

ERRORS: Mapping[str, tuple[int, str]] = {
    "unauthorized": (401, "Unauthorized"),
    "not_found": (404, "Not Found"),
    "blocked": (403, "Forbidden: bot was blocked by the user"),
    "kicked": (403, "Forbidden: bot was kicked from the supergroup chat"),
    "chat_not_found": (400, "Bad Request: chat not found"),
    "chat_restricted": (400, "Bad Request: CHAT_RESTRICTED"),
    "topic_closed": (400, "Bad Request: TOPIC_CLOSED"),
    "thread_not_found": (400, "Bad Request: message thread not found"),
    "logged_out": (400, "Logged out"),
    "cannot_parse": (400, "Bad Request: can't parse entities: Can't find end of the entity starting at byte offset 7"),
    "migrated": (400, "Bad Request: group chat was upgraded to a supergroup chat"),
    "too_many": (429, "Too Many Requests: retry after {}"),
    "server_error": (500, "Internal Server Error"),
    "bad_gateway": (502, "Bad Gateway"),
    "not_ok": (200, "Bad Request: chat not found"),
}

GROUP_LIMIT = RateLimit(20, 60.0)
"""The rate limit per group or channel (https://core.telegram.org/bots/faq)."""

_NO_LIMIT = RateLimit(requests=0, seconds=1.0)

_BOT = re.compile(r"bot[0-9]+:[A-Za-z0-9_-]+")
_PRIVATE = re.compile(r"[0-9]+")  # A private chat's ID. A group's is negative.
_MENTION = re.compile(r"(?<!\w)@[A-Za-z0-9_]{3,32}(?!\w)")


class _Entity(msgspec.Struct):
    """A formatted part of a message. `offset` and `length` are in UTF-16 code units."""

    type: str
    offset: int
    length: int


def _default_limit(chat: str) -> RateLimit:
    return _NO_LIMIT if _PRIVATE.fullmatch(chat) else GROUP_LIMIT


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
    scripted_error = service.next_scripted_error(chat)
    if scripted_error is not None:
        return _scripted(scripted_error)
    wait = service.rate_limit_delay(chat, now)
    return _too_many(wait, header=True) if wait else _send(service, chat, payload, body, now)


def _send(service: FakeChatService, chat: str, payload: Mapping[str, object], body: bytes, now: float) -> PlainResponse:
    text, thread = payload.get("text"), payload.get("message_thread_id")
    if not isinstance(text, str) or not text.strip():
        return _error(400, "Bad Request: message text is empty")
    if len(text.encode()) > MAX_TEXT_BYTES:
        return _error(400, "Bad Request: text is too long")
    if _utf16_length(text) > MAX_TEXT_LENGTH:
        return _error(400, "Bad Request: message is too long")
    try:
        entities = msgspec.convert(payload.get("entities") or [], list[_Entity])
    except msgspec.ValidationError:
        return _error(400, "Bad Request: can't parse MessageEntity")
    size = _utf16_length(text)
    if not all(0 <= entity.offset <= entity.offset + entity.length <= size for entity in entities):
        return _error(400, "Bad Request: entity ends after the end of the text")
    message_id = service.store(
        Message(chat, text, _pings(text, entities), now, None if thread is None else str(thread)), body
    )
    message = {"message_id": message_id, "date": int(now), "chat": {"id": chat, "type": "supergroup"}, "text": text}
    return json_response(200, {"ok": True, "result": message})


def _pings(text: str, entities: list[_Entity]) -> tuple[str, ...]:
    """Return the mentions that would notify someone."""
    code_entities = [entity for entity in entities if entity.type in ("code", "pre")]
    mentions = []
    for mention in _MENTION.finditer(text):
        offset = _utf16_length(text[: mention.start()])
        is_in_code = any(entity.offset <= offset < entity.offset + entity.length for entity in code_entities)
        if not is_in_code:
            mentions.append(mention[0])
    return tuple(mentions)


def _utf16_length(text: str) -> int:
    return len(text.encode("utf-16-le")) // 2


def _scripted(script: ScriptedError) -> PlainResponse:
    """Return the error that the chat was configured to simulate."""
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
