"""Build the result of an attempt to send to a queue, stream or bucket.

These results have no HTTP status, even if the service speaks HTTP, because its status does not tell whether it stored
the message. Each `detail` is the service's own error code and text.
"""

from relay.domain.delivery.request import ErrorClass, PlatformStatus, SendResult

MAX_CONFIRMATION_BYTES = 2048

SERVICE_ERRORS = frozenset({
    ErrorClass.THROTTLED, ErrorClass.UNAVAILABLE, ErrorClass.MISCONFIGURED, ErrorClass.UNCONFIRMED,
    ErrorClass.MESSAGE_REJECTED, ErrorClass.MESSAGE_UNSUPPORTED,
})  # fmt: skip
"""The errors that concern the service or the message, as opposed to the connection."""


def confirmed(confirmation: str) -> SendResult:
    """Report that the message is stored. `confirmation` identifies it there, such as `MessageId 5fea7756`."""
    snippet = confirmation.encode(errors="replace")[:MAX_CONFIRMATION_BYTES]
    return SendResult(platform_status=PlatformStatus.CONFIRMED, snippet=snippet)


def throttled(detail: str) -> SendResult:
    """Report a rate limit or a full queue. The delivery is retried, and the endpoint is briefly put on hold."""
    return failed(ErrorClass.THROTTLED, detail)


def unavailable(detail: str) -> SendResult:
    """Report a temporary error of the service. It is retried, and counts toward the circuit breaker."""
    return failed(ErrorClass.UNAVAILABLE, detail)


def misconfigured(detail: str) -> SendResult:
    """Report wrong credentials or a missing queue. It is retried, so that one mistake cannot dead-letter a backlog."""
    return failed(ErrorClass.MISCONFIGURED, detail)


def unconfirmed(detail: str) -> SendResult:
    """Report a response that proves neither success nor failure. The delivery is retried."""
    return failed(ErrorClass.UNCONFIRMED, detail)


def rejected(detail: str) -> SendResult:
    """Report that the service rejected this message in particular. It becomes a dead letter."""
    return failed(ErrorClass.MESSAGE_REJECTED, detail)


def unsupported(detail: str) -> SendResult:
    """Report that the message was not sent, because the service cannot carry it. It becomes a dead letter."""
    return failed(ErrorClass.MESSAGE_UNSUPPORTED, detail)


def failed(error: ErrorClass, detail: str) -> SendResult:
    """Report any failure, such as a lost connection. The detail is converted to one line of valid Unicode."""
    return SendResult(error_class=error, detail=" ".join(detail.encode(errors="replace").decode().split()))
