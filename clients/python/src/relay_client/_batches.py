"""Read the errors in the responses to a batch."""

from typing import Any

from relay_client._errors import APIError, api_error

WRITE_ERRORS = ("idempotency_key_reused", "rate_limited", "unstorable")
"""With `atomic=true`, Relay may have stored the events before the one with such an error."""

UNCONFIRMED = {
    "status": 503,
    "code": "overloaded",
    "detail": "Another event of the batch failed. Send this event again with the same idempotency key.",
}


def limit_error(body: dict[str, Any], retry_after: float | None) -> APIError | None:
    """Return the error that Relay would return without `atomic=false`, if the rate limit rejected an event."""
    for index, result in enumerate(body["data"]):
        if result.get("error", {}).get("code") == "rate_limited":
            return api_error(429, {**result["error"], "index": index, "data": body["data"]}, retry_after)
    return None


def count_stored(error: APIError) -> int:
    """Return how many events Relay stored before a retryable error. 0.14.0 gives only the failed event's `index`."""
    if "data" in error.problem:
        return sum("error" not in result for result in error.problem["data"])
    return int(error.problem.get("index", 0))


def fails_whole_request(error: APIError) -> bool:
    """Return whether the error is about the request, and not about one of its events."""
    return (error.retryable or error.status == 401) and not count_stored(error)
