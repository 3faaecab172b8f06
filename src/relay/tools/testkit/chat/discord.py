"""A fake of Discord's `POST /api/webhooks/<id>/<token>`, with its documented errors and limits.

Any well-formed token is accepted. Mentions that would notify someone are recorded in the message's `pings`. Like
Discord, the fake reports a discarded message as an error only if the request sets `wait=true`.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping

import msgspec

from relay.tools.testkit.chat.fake import FakeChatService, Message, RateLimit, ScriptedError, json_response
from relay.tools.testkit.modes import PlainResponse

MAX_CONTENT_LENGTH = 2000
MAX_EMBEDS = 10
MAX_USERNAME_LENGTH = 80

ERRORS: Mapping[str, tuple[int, int, str]] = {
    "unknown_webhook": (404, 10015, "Unknown Webhook"),
    "invalid_token": (401, 50027, "Invalid Webhook Token"),
    "forbidden": (403, 50013, "Missing Permissions"),
    "turned_away": (403, 40333, "Cloudflare is blocking your request."),
    "invalid_form": (400, 50035, "Invalid Form Body"),
    "not_kept": (400, 240000, "Message blocked by harmful links filter"),
    "rate_limited": (429, 0, "You are being rate limited."),
    "server_error": (500, 0, "500: Internal Server Error"),
    "bad_gateway": (502, 0, "502: Bad Gateway"),
}

WEBHOOK_LIMIT = RateLimit(5, 2.0)
"""The rate limit per webhook. Discord does not document it, so this is the observed value."""

_TOKEN = re.compile(r"[A-Za-z0-9_-]+")
_SNOWFLAKE = re.compile(r"[0-9]{1,20}")
_VERSION = re.compile(r"v[0-9]+")
_PINGS = {
    "everyone": re.compile(r"@(?:everyone|here)"),
    "roles": re.compile(r"<@&[0-9]+>"),
    "users": re.compile(r"<@!?[0-9]+>"),
}


def make_service() -> FakeChatService:
    return FakeChatService(tuple(ERRORS), lambda _: WEBHOOK_LIMIT)


def parse_webhook_path(segments: tuple[str, ...]) -> tuple[str, str] | None:
    """Return the id and token from `[/api[/v10]]/webhooks/<id>/<token>`, or None for any other path."""
    if segments[:1] == ("api",):
        segments = segments[2:] if len(segments) > 1 and _VERSION.fullmatch(segments[1]) else segments[1:]
    if len(segments) != 3 or segments[0] != "webhooks":
        return None
    return segments[1], segments[2]


def respond(
    service: FakeChatService, webhook: str, token: str, *, wait: bool, body: bytes, now: float
) -> PlainResponse:
    """Handle an Execute Webhook request."""
    if not _SNOWFLAKE.fullmatch(webhook):
        return _invalid("webhook_id", "NUMBER_TYPE_COERCE", "Value is not snowflake.")
    if not _TOKEN.fullmatch(token):
        return _error("invalid_token")
    script = service.next_scripted_error(webhook)
    if script is not None:
        return _scripted(script, wait=wait)
    seconds = service.rate_limit_delay(webhook, now)
    if seconds:
        return _rate_limited(seconds, header=True)
    try:
        payload = msgspec.json.decode(body, type=dict[str, object])
    except msgspec.DecodeError:
        return json_response(400, {"message": "The request body contains invalid JSON.", "code": 50109})
    return _validate(payload) or _store(service, webhook, payload, wait=wait, now=now)


def _validate(payload: Mapping[str, object]) -> PlainResponse | None:
    """Return an error response if the message is invalid."""
    content, embeds, username = payload.get("content"), payload.get("embeds"), payload.get("username")
    if content is not None and not isinstance(content, str):
        return _invalid("content", "STRING_TYPE_CONVERT", "Could not interpret as string.")
    if content is not None and len(content) > MAX_CONTENT_LENGTH:
        return _invalid("content", "BASE_TYPE_MAX_LENGTH", f"Must be {MAX_CONTENT_LENGTH} or fewer in length.")
    if isinstance(embeds, list) and len(embeds) > MAX_EMBEDS:
        return _invalid("embeds", "BASE_TYPE_MAX_LENGTH", f"Must be {MAX_EMBEDS} or fewer in length.")
    if isinstance(username, str) and not 0 < len(username) <= MAX_USERNAME_LENGTH:
        return _invalid("username", "BASE_TYPE_BAD_LENGTH", f"Must be between 1 and {MAX_USERNAME_LENGTH} in length.")
    if isinstance(username, str) and re.search("clyde|discord", username.lower()):
        return _invalid("username", "USERNAME_INVALID_CONTAINS", "Username cannot contain that.")
    if not (content or "").strip() and not embeds:
        return json_response(400, {"message": "Cannot send an empty message", "code": 50006})
    return None


def _store(
    service: FakeChatService, webhook: str, payload: Mapping[str, object], *, wait: bool, now: float
) -> PlainResponse:
    content = str(payload.get("content") or "")
    number = service.store(Message(webhook, content, _pings(content, payload.get("allowed_mentions")), now))
    if not wait:
        return PlainResponse(204, ())
    return json_response(200, {"id": str(number), "type": 0, "content": content, "webhook_id": webhook})


def _pings(content: str, allowed: object) -> tuple[str, ...]:
    """Return the mentions that would notify someone."""
    parse = allowed.get("parse", []) if isinstance(allowed, dict) else list(_PINGS)
    return tuple(found for kind, pattern in _PINGS.items() if kind in parse for found in pattern.findall(content))


def _scripted(script: ScriptedError, *, wait: bool) -> PlainResponse:
    if script.error == "rate_limited":
        return _rate_limited(script.retry_after, header=script.header)
    if script.error == "not_kept" and not wait:
        return PlainResponse(204, ())
    return _error(script.error)


def _rate_limited(seconds: float, *, header: bool) -> PlainResponse:
    """Return a 429 whose retry delay is in fractional seconds in the body, and in whole seconds in `Retry-After`."""
    status, _, description = ERRORS["rate_limited"]
    document = {"message": description, "retry_after": round(seconds, 3), "global": False}
    headers = ((b"retry-after", b"%d" % math.ceil(seconds)), (b"x-ratelimit-scope", b"user"))
    return json_response(status, document, *(headers if header else ()))


def _error(name: str) -> PlainResponse:
    status, code, description = ERRORS[name]
    return json_response(status, {"message": description, "code": code})


def _invalid(field: str, code: str, description: str) -> PlainResponse:
    errors = {field: {"_errors": [{"code": code, "message": description}]}}
    status, number, message = ERRORS["invalid_form"]
    return json_response(status, {"message": message, "code": number, "errors": errors})
