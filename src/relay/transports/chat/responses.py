"""Helpers for interpreting a chat platform's JSON response."""

import math
from collections.abc import Mapping

import msgspec

from relay.domain.delivery import retry_after
from relay.domain.delivery.request import PlatformStatus, SendResult

_MAX_DETAIL_LENGTH = 300

MAX_RETRY_AFTER_SECONDS = 1e9
"""Maximum retry delay accepted from a platform's response body. A lower cap is applied when the retry is scheduled."""

_decode = msgspec.json.Decoder(dict[str, object]).decode


def json_body(result: SendResult) -> Mapping[str, object]:
    """Return the response's JSON object, or an empty one if it is missing or truncated."""
    try:
        return _decode(result.snippet)
    except msgspec.DecodeError, RecursionError:
        return {}


def with_retry_after(result: SendResult, requested: object) -> SendResult:
    """Add a `Retry-After` header of `requested` seconds (rounded up), unless an equal or longer one is present."""
    if isinstance(requested, bool) or not isinstance(requested, int | float) or not requested > 0:
        return result
    seconds = math.ceil(min(requested, MAX_RETRY_AFTER_SECONDS))
    for name, value in result.headers:
        if name == "retry-after" and (retry_after.parse_seconds(value) or 0) >= seconds:
            return result
    return result._replace(headers=(("retry-after", str(seconds)), *result.headers))


def with_detail(
    result: SendResult, message: object, *, status: PlatformStatus | None = None, advice: str = ""
) -> SendResult:
    """Return the result with the chat platform's error `message` and Relay's `advice` as its detail.

    If given, `status` overrides the HTTP status code when the result is classified.
    """
    text = message if isinstance(message, str) else ""
    text = "".join(character if character.isprintable() else " " for character in text[:_MAX_DETAIL_LENGTH]).strip()
    detail = "; ".join(filter(None, (text or result.detail, advice)))
    return result._replace(detail=detail, platform_status=status or result.platform_status)
