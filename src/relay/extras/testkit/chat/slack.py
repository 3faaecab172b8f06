"""A fake of Slack's incoming webhooks, `POST /services/<team>/<webhook>/<token>`, with their errors and limits.

Any well-formed token is accepted. Responses are plain text. Slack documents no status for `invalid_token`, `no_service`
and `no_text`, so the fake uses the ones that its users report.
"""

import math
import re
from collections.abc import Mapping

import msgspec

from relay.extras.testkit.chat.fake import FakeChatService, Message, RateLimit
from relay.extras.testkit.modes import PlainResponse

MAX_TEXT_LENGTH = 40_000
"""Slack truncates longer text instead of rejecting it."""

ERRORS: Mapping[str, int] = {
    "invalid_payload": 400,
    "no_text": 400,
    "invalid_token": 403,
    "action_prohibited": 403,
    "no_service": 404,
    "channel_not_found": 404,
    "channel_is_archived": 410,
    "rate_limited": 429,
    "rollup_error": 500,
}

WEBHOOK_LIMIT = RateLimit(10, 10.0)
"""One message per second on average. Slack allows short bursts, but does not document their size."""

_TOKEN = re.compile(r"[A-Za-z0-9_-]+")
# `<!channel>`, `<!subteam^ID>` or `<@USER>`, with an optional `|label`.
_MENTION = re.compile(r"<(?:!(?:channel|here|everyone|subteam\^\w+)|@\w+)(?:\|[^<>]{0,100})?>")


def make_service() -> FakeChatService:
    return FakeChatService(tuple(ERRORS), lambda _: WEBHOOK_LIMIT)


def parse_webhook_path(segments: tuple[str, ...]) -> tuple[str, str] | None:
    """Return the webhook's ID and token, or None for any other path."""
    return (segments[2], segments[3]) if len(segments) == 4 and segments[0] == "services" else None


def respond(service: FakeChatService, webhook: str, token: str, *, body: bytes, now: float) -> PlainResponse:
    if not _TOKEN.fullmatch(token):
        return _error("invalid_token")
    scripted = service.next_scripted_error(webhook)
    if scripted is not None:
        sends_retry_after = scripted.error == "rate_limited" and scripted.header
        return _error(scripted.error, scripted.retry_after if sends_retry_after else None)
    if seconds := service.rate_limit_delay(webhook, now):
        return _error("rate_limited", seconds)
    try:
        payload = msgspec.json.decode(body, type=_Payload)
    except msgspec.DecodeError:
        return _error("invalid_payload")
    if not (payload.text or payload.blocks or payload.attachments):
        return _error("no_text")
    text = payload.text[:MAX_TEXT_LENGTH]
    pings = _MENTION.findall(msgspec.json.encode([text, payload.blocks, payload.attachments]).decode())
    service.store(Message(webhook, text, tuple(pings), now, payload.thread_ts), body)
    return PlainResponse(200, body=b"ok")


class _Payload(msgspec.Struct):
    text: str = ""
    blocks: tuple[object, ...] = ()
    attachments: tuple[object, ...] = ()
    thread_ts: str | None = None


def _error(name: str, retry_after: float | None = None) -> PlainResponse:
    response = PlainResponse(ERRORS[name], body=name.encode())
    if retry_after is None:
        return response
    return PlainResponse(
        response.status, (*response.headers, (b"retry-after", b"%d" % math.ceil(retry_after))), response.body
    )
