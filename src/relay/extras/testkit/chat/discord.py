"""A fake of Discord's `POST /api/v10/webhooks/<id>/<token>`, with its documented errors and limits.

Any well-formed token is accepted. Mentions that would notify someone are recorded in the message's `pings`. Like
Discord, the fake reports a discarded message as an error only if the request sets `wait=true`, and treats a path
without a version as version 6.
"""

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass, field

import msgspec

from relay.extras.testkit.chat.fake import FakeChatService, Message, RateLimit, ScriptedError, json_response
from relay.extras.testkit.modes import PlainResponse

MAX_CONTENT_LENGTH = 2000
MAX_EMBEDS = 10
MAX_USERNAME_LENGTH = 80

# The HTTP status, Discord's error code and the message of each error that a test can request.
ERRORS: Mapping[str, tuple[int, int, str]] = {
    "unknown_webhook": (404, 10015, "Unknown Webhook"),
    "invalid_token": (401, 50027, "Invalid Webhook Token"),
    "forbidden": (403, 50013, "Missing Permissions"),
    "turned_away": (403, 40333, "Cloudflare is blocking your request."),
    "invalid_form": (400, 50035, "Invalid Form Body"),
    "not_kept": (400, 240000, "Message blocked by harmful links filter"),
    "rate_limited": (429, 0, "You are being rate limited."),
    "global_limit": (429, 0, "You are being rate limited."),
    "unknown_thread": (400, 10003, "Unknown Channel"),
    "thread_locked": (403, 160005, "Thread is locked"),
    "thread_required": (400, 220001, "Webhooks posted to forum channels must have a thread_name or thread_id"),
    "server_error": (500, 0, "500: Internal Server Error"),
    "bad_gateway": (502, 0, "502: Bad Gateway"),
}

WEBHOOK_LIMIT = RateLimit(5, 2.0)
"""The rate limit per webhook. Discord does not document it, so this is the observed value."""

GLOBAL = "global"
"""The name that stands for all webhooks together in the control routes."""

GLOBAL_LIMIT = RateLimit(50, 1.0)

VERSIONS = range(6, 11)
DEFAULT_VERSION = 6

_TOKEN = re.compile(r"[A-Za-z0-9_-]+")
_SNOWFLAKE = re.compile(r"[0-9]{1,20}")  # Discord's name for an ID.
_VERSION = re.compile(r"v[0-9]{1,3}")
_PINGS = {
    "everyone": re.compile(r"@(?:everyone|here)"),
    "roles": re.compile(r"<@&[0-9]+>"),
    "users": re.compile(r"<@!?[0-9]+>"),
}


@dataclass(frozen=True, slots=True)
class WebhookCall:
    """The parts of an Execute Webhook URL."""

    version: int
    webhook: str
    token: str = field(repr=False)
    wait: bool
    thread_id: str | None
    with_components: bool


def make_service() -> FakeChatService:
    return FakeChatService(tuple(ERRORS), lambda name: GLOBAL_LIMIT if name == GLOBAL else WEBHOOK_LIMIT)


def parse_call(segments: tuple[str, ...], options: Mapping[str, str]) -> WebhookCall | None:
    """Parse `[/api][/v10]/webhooks/<id>/<token>` and its query, or return None for any other path."""
    if segments[:1] == ("api",):
        segments = segments[1:]
    version = DEFAULT_VERSION
    if segments and _VERSION.fullmatch(segments[0]):
        version, segments = int(segments[0][1:]), segments[1:]
    if len(segments) != 3 or segments[0] != "webhooks":
        return None
    wait, with_components = (options.get(name, "").lower() in ("true", "1") for name in ("wait", "with_components"))
    return WebhookCall(version, segments[1], segments[2], wait, options.get("thread_id"), with_components)


def respond(service: FakeChatService, call: WebhookCall, *, body: bytes, now: float) -> PlainResponse:
    """Handle an Execute Webhook request."""
    if rejection := _validate_url(call):
        return rejection
    requested_error = service.next_scripted_error(call.webhook)
    if requested_error is not None:
        return _scripted(requested_error, call)
    for name in (GLOBAL, call.webhook):
        if seconds := service.rate_limit_delay(name, now):
            return _rate_limited(seconds, call.version, is_global=name == GLOBAL, header=True)
    try:
        payload = msgspec.json.decode(body, type=dict[str, object])
    except msgspec.DecodeError:
        return json_response(400, {"message": "The request body contains invalid JSON.", "code": 50109})
    if not call.with_components:
        payload.pop("components", None)
    return _validate(payload) or _store(service, call, payload, body, now)


def _validate_url(call: WebhookCall) -> PlainResponse | None:
    if call.version not in VERSIONS:
        return json_response(400, {"message": "Invalid API version", "code": 50041})
    for name, value in (("webhook_id", call.webhook), ("thread_id", call.thread_id)):
        if value is not None and not _SNOWFLAKE.fullmatch(value):
            return _invalid(name, "NUMBER_TYPE_COERCE", "Value is not snowflake.")
    return None if _TOKEN.fullmatch(call.token) else _error("invalid_token")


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
    if not (content or "").strip() and not any(map(payload.get, ("embeds", "components", "poll"))):
        return json_response(400, {"message": "Cannot send an empty message", "code": 50006})
    return None


def _store(
    service: FakeChatService, call: WebhookCall, payload: Mapping[str, object], body: bytes, now: float
) -> PlainResponse:
    content = str(payload.get("content") or "")
    pings = _pings(content, payload.get("allowed_mentions"))
    number = service.store(Message(call.webhook, content, pings, now, call.thread_id), body)
    if not call.wait:
        return PlainResponse(204, ())
    return json_response(200, {"id": str(number), "type": 0, "content": content, "webhook_id": call.webhook})


def _pings(content: str, allowed: object) -> tuple[str, ...]:
    """Return the mentions that would notify someone. By default, a webhook notifies only users."""
    allowed_kinds = allowed.get("parse", []) if isinstance(allowed, dict) else ["users"]
    mentions = []
    for kind, pattern in _PINGS.items():
        if kind in allowed_kinds:
            mentions += pattern.findall(content)
    return tuple(mentions)


def _scripted(script: ScriptedError, call: WebhookCall) -> PlainResponse:
    if script.error in ("rate_limited", "global_limit"):
        is_global = script.error == "global_limit"
        return _rate_limited(script.retry_after, call.version, is_global=is_global, header=script.header)
    if script.error == "not_kept" and not call.wait:
        return PlainResponse(204, ())
    return _error(script.error)


def _rate_limited(seconds: float, version: int, *, is_global: bool, header: bool) -> PlainResponse:
    """Return a 429, with the rate limit headers if `header` is set.

    The delay is in seconds, or in milliseconds before API version 8. `Retry-After` rounds it up.
    """
    status, _, description = ERRORS["rate_limited"]
    delay = round(seconds, 3) if version >= 8 else round(seconds * 1000)
    headers = [
        (b"retry-after", b"%d" % math.ceil(delay)),
        (b"x-ratelimit-scope", b"global" if is_global else b"user"),
        (b"x-ratelimit-global", b"true") if is_global else (b"x-ratelimit-remaining", b"0"),
    ]
    document = {"message": description, "retry_after": delay, "global": is_global}
    return json_response(status, document, *(headers if header else ()))


def _error(name: str) -> PlainResponse:
    status, code, description = ERRORS[name]
    return json_response(status, {"message": description, "code": code})


def _invalid(name: str, code: str, description: str) -> PlainResponse:
    errors = {name: {"_errors": [{"code": code, "message": description}]}}
    status, number, message = ERRORS["invalid_form"]
    return json_response(status, {"message": message, "code": number, "errors": errors})
