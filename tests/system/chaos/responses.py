"""The consumers' responses, and what the guides say that each one means."""

OK, SLOW_OK, REDIRECTED, REJECTED, NOT_READY, GONE, THROTTLED = 200, 202, 302, 400, 408, 410, 429
RETRY, RETRY_SOON, RETRY_TOO_LATE = 500, 503, 504
RESET = 0
"""The receiver closes the connection without a response."""

RETRY_AFTER_SECONDS = {THROTTLED: 1, RETRY_SOON: 1, RETRY_TOO_LATE: 3600}
"""After `RETRY_TOO_LATE`, a delivery waits until an operation re-drives it."""

SUCCESS, RETRYABLE, PERMANENT = "success", "retryable", "permanent"


def classify(endpoint, event, status):
    if status in (OK, SLOW_OK, *endpoint.success_statuses):
        return SUCCESS
    has_vendor_rules = endpoint.has_vendor_retries(event) and endpoint.source is None  # A handler has its own options.
    if has_vendor_rules and endpoint.consumer == "push" and endpoint.retry_on == "transient":
        return RETRYABLE
    if status == GONE or (status in (REDIRECTED, REJECTED) and endpoint.retry_on == "transient"):
        return PERMANENT
    return RETRYABLE


def counts_toward_breaker(status):
    return status == RESET or status >= RETRY


def adapt(consumer, status):
    """Return the nearest response that this kind of consumer can give."""
    if consumer == "push":
        return status
    if consumer == "sqs" and status in (SLOW_OK, REJECTED):
        return status
    can_fail = consumer in ("sqs", "pull")  # A real broker has already confirmed the message.
    return RETRY if can_fail and (status in (NOT_READY, THROTTLED) or counts_toward_breaker(status)) else OK
