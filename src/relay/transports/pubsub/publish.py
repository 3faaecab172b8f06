"""Build the body of a publish call, and classify its response."""

import json
import re

import msgspec

from relay.domain.delivery import results
from relay.domain.delivery.request import SendResult
from relay.transports.connector import SendFailed
from relay.transports.message import Message

MAX_REQUEST_BYTES = 10 * 1024 * 1024
MAX_ATTRIBUTES = 100
MAX_NAME_BYTES = 256
MAX_VALUE_BYTES = 1024
RESERVED_PREFIX = "goog"

_ABOUT_DESTINATION = re.compile(r"invalid (?:resource|project|topic|\[topics\])|^project ", re.IGNORECASE)
"""Matches an `INVALID_ARGUMENT` error that is about the topic, not the message. Only the error's text says which."""


def publish_body(message: Message) -> bytes:
    """Encode one message. Raise `SendFailed` if Pub/Sub cannot carry it."""
    attributes = message.attributes_within(_attributes_fit)
    if not _attributes_fit(attributes):
        raise SendFailed(results.unsupported(f"Pub/Sub accepts attributes of at most {MAX_VALUE_BYTES:,} bytes"))
    ordering = {"orderingKey": message.group_key} if message.has_ordering_key else {}
    # msgspec encodes bytes as Base64. The data may be empty, because there are always attributes.
    body = msgspec.json.encode({"messages": [{"data": message.body, "attributes": attributes, **ordering}]})
    if len(body) > MAX_REQUEST_BYTES:
        detail = f"the payload has {len(message.body):,} bytes, which exceeds Pub/Sub's limit of 10 MiB in Base64"
        raise SendFailed(results.unsupported(detail))
    return body


def _attributes_fit(attributes: dict[str, str]) -> bool:
    """Return whether Pub/Sub accepts these attributes."""
    if len(attributes) > MAX_ATTRIBUTES:
        return False
    for name, value in attributes.items():
        is_too_long = len(name.encode()) > MAX_NAME_BYTES or len(value.encode()) > MAX_VALUE_BYTES
        if is_too_long or name.lower().startswith(RESERVED_PREFIX):
            return False
    return True


def read_publish(response: SendResult, key_id: str = "") -> SendResult:
    """Convert an HTTP result to the attempt's result. Only a message ID confirms the message.

    `key_id` identifies the service account's key. The confirmation shows its first characters.
    """
    status = response.status_code
    if status is None:
        return response
    try:
        document = json.loads(response.snippet)
    except ValueError, RecursionError:  # A proxy's error page still has a status to classify.
        document = None
    match document:
        case {"messageIds": [str(message_id)]} if message_id and status == 200 and response.error_class is None:
            result = results.confirmed(f"messageId {message_id}" + (f", key {key_id[:8]}" if key_id else ""))
        case {"error": dict(error)}:
            result = _failure(status, _text(error.get("status")), _text(error.get("message")))
        case _:
            result = _failure(status, "", "")
    retry_after = tuple(header for header in response.headers if header[0] == "retry-after")
    return result._replace(phases=response.phases, headers=retry_after)


def _text(value: object) -> str:
    return value if isinstance(value, str) else ""


def _failure(status: int, code: str, text: str) -> SendResult:
    detail = ": ".join(filter(None, (code or f"HTTP {status}", text)))
    if status < 300:
        return results.unconfirmed(f"the response (HTTP {status}) is incomplete or has no message ID")
    if status == 429:
        return results.throttled(detail)
    if status >= 500 or status in (408, 409, 499):
        return results.unavailable(detail)
    if status == 413 or (code == "INVALID_ARGUMENT" and not _ABOUT_DESTINATION.search(text)):
        return results.rejected(detail)
    # This includes FAILED_PRECONDITION, a 400 for causes such as disabled billing. It must not dead-letter a backlog.
    return results.misconfigured(detail)
