"""The client's exceptions."""

from datetime import datetime
from typing import Any

from relay_client._models import Accepted


class RelayError(Exception):
    """The base class of the client's exceptions."""

    idempotency_key: str | None = None
    """The key of the event or the call that failed. If you repeat it with this key, it takes effect only once."""

    timestamp: datetime | str | None = None
    """The time in that event's envelope. Send it again with the key."""

    retry_after: float | None = None
    """The number of seconds that Relay asked you to wait."""

    retryable: bool = False
    """Whether the same request may succeed later."""


class InvalidSignature(RelayError):
    """A webhook's signature is missing, wrong or expired."""


class APIConnectionError(RelayError):
    """No response arrived. The request may or may not have taken effect."""

    retryable = True


class APIError(RelayError):
    """An error response. `code` is Relay's stable error code, or None if the response is not a problem document."""

    def __init__(self, status: int, problem: dict[str, Any]) -> None:
        super().__init__(status, problem)
        self.status = status
        self.problem = problem
        self.code: str | None = problem.get("code")
        self.detail: str = problem.get("detail", "")
        self.retryable = status in (408, 429) or status >= 500 or self.code == "digest_mismatch"

    def __str__(self) -> str:
        errors = [f"{each.get('pointer') or ''}: {each.get('detail')}" for each in self.problem.get("errors", ())]
        details = [each.removeprefix(": ") for each in errors]
        others = "".join(f"; {each}" for each in details if each not in str(self.detail))
        return f"{self.status} {self.code or 'error'}: {self.detail}{others}"


class InvalidRequestError(APIError):
    """The request is malformed, too large or invalid (400, 413, 415 or 422)."""


class AuthenticationError(APIError):
    """The API key is missing, unknown or revoked (401)."""


class PermissionDeniedError(APIError):
    """The API key lacks the required scope (403)."""


class NotFoundError(APIError):
    """The resource or tenant does not exist (404)."""


class ConflictError(APIError):
    """The request conflicts with an earlier one, for example by reusing its idempotency key (409)."""


class RateLimitError(APIError):
    """The tenant exceeded its rate limit (429)."""


class ServerError(APIError):
    """Relay or a proxy failed (5xx)."""


class BatchError(APIError):
    """Relay did not store some events of a batch. After an error during the write, it may have stored the others.

    `status` and `code` are those of the first error, preferring one that is worth a retry.
    """

    results: list[Accepted | APIError]
    """Each event's result, in the order of the batch."""

    def __str__(self) -> str:
        failed = sum(isinstance(result, APIError) for result in self.results)
        summary = f"Relay did not store {failed} of {len(self.results)} events"
        return f"{summary}. The one at index {self.problem['index']} got {super().__str__()}"


_BY_STATUS: dict[int, type[APIError]] = {
    **dict.fromkeys((400, 413, 415, 422), InvalidRequestError),
    401: AuthenticationError,
    403: PermissionDeniedError,
    404: NotFoundError,
    409: ConflictError,
    429: RateLimitError,
}


def api_error(status: int, problem: dict[str, Any], retry_after: float | None) -> APIError:
    error = _BY_STATUS.get(status, ServerError if status >= 500 else APIError)(status, problem)
    error.retry_after = retry_after
    return error
