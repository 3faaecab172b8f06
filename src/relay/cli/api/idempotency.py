"""Retry POST requests under one idempotency key, so that a lost response never causes a duplicate change."""

import time
from uuid import uuid4

from relay.api_client import ApiClient, ApiError, NoResponse, Unreachable
from relay.command_errors import CommandFailed

RETRY_DELAYS_SECONDS = (0.5, 1.0, 2.0, 4.0)

_RETRYABLE_STATUSES = frozenset({502, 503, 504})


def post_idempotent[Response](relay: ApiClient, path: str, body: object) -> Response:  # type: ignore[type-var]  # The caller names the type.
    """POST with a new idempotency key, and retry transient failures with the same key.

    Raise `CommandFailed` if the request fails. If the first attempt cannot connect, it is not retried.
    """
    key = f"relay-cli-{uuid4().hex}"
    for attempt, delay in enumerate(RETRY_DELAYS_SECONDS):
        try:
            return relay.call("POST", path, body=body, key=key)
        except CommandFailed as error:
            if not _is_retryable(error) or (attempt == 0 and isinstance(error, Unreachable)):
                raise
        time.sleep(delay)
    return relay.call("POST", path, body=body, key=key)


def _is_retryable(error: CommandFailed) -> bool:
    return isinstance(error, NoResponse) or (isinstance(error, ApiError) and error.status in _RETRYABLE_STATUSES)
