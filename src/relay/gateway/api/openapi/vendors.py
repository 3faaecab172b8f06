"""The OpenAPI description of the ingest URLs of vendor sources, which bypass FastAPI."""

from typing import Any

from relay.domain.auth.vendor_sources import INGEST_PATH
from relay.gateway.api.openapi.problems import problems_at_root
from relay.web.errors import ErrorCode

_ERRORS = (
    ErrorCode.MALFORMED,
    ErrorCode.RELAY_LOOP,
    ErrorCode.SIGNATURE_INVALID,
    ErrorCode.NOT_FOUND,
    ErrorCode.BODY_TIMEOUT,
    ErrorCode.PAYLOAD_TOO_LARGE,
    ErrorCode.UNSTORABLE,
    ErrorCode.RATE_LIMITED,
    ErrorCode.INTERNAL,
    ErrorCode.SOURCE_NOT_READY,
    ErrorCode.DATABASE_UNAVAILABLE,
    ErrorCode.JOURNAL_QUORUM,
    ErrorCode.OVERLOADED,
    ErrorCode.DRAINING,
)


def paths() -> dict[str, Any]:
    token = {
        "name": "token",
        "in": "path",
        "required": True,
        "description": "The last part of the source's `ingest_url`.",
        "schema": {"type": "string", "examples": ["TOKEN"]},
    }
    operation = {
        "tags": ["events"],
        "summary": "Receive a vendor's webhook",
        "operationId": "receive_webhook",
        "description": (
            "A vendor calls this URL and authenticates with its own signature. "
            "Relay decompresses gzip and deflate, and otherwise delivers the body unchanged. "
            "A redelivery within eight days creates no second event, nor does a handshake, which Meta sends with `GET`."
            " `HEAD`, and `GET` without a query or a body, return 200 and store nothing."
        ),
        "parameters": [token],
        "requestBody": {
            "content": {
                "application/json": {"schema": {}, "example": {"id": "evt_1", "type": "invoice.paid"}},
                "*/*": {"schema": {}, "example": "Any bytes."},
            },
        },
        "responses": {
            "200": {
                "description": "The event is durably stored, or the handshake succeeded.",
                "content": {
                    "text/plain": {"schema": {"type": "string"}, "example": ""},
                    "text/xml": {"schema": {"type": "string"}, "example": "<Response/>"},
                    "application/json": {"schema": {}, "example": {"plainToken": "abc", "encryptedToken": "9f86d0"}},
                },
            },
            **{str(status): response for status, response in problems_at_root(*_ERRORS).items()},
        },
    }
    return {INGEST_PATH + "{token}": {"post": operation}}
