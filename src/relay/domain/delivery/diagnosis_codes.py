"""The codes that say whether an event was delivered and, if not, why."""

from relay.domain.open_enum import OpenEnum


class DiagnosisCode(OpenEnum):
    """Whether an event was delivered and, if not, why. If several codes apply, the event gets the first.

    A response may contain a value from a later release.
    """

    EVENT_CANCELED = "event_canceled"

    # A dead letter, by its reason.
    PERMANENT_FAILURE = "permanent_failure"
    EXHAUSTED = "exhausted"
    REFUSED = "refused"
    TOO_OLD = "too_old"
    TOO_LARGE = "too_large"
    UNFILTERABLE = "unfilterable"
    TRANSFORMATION_FAILED = "transformation_failed"
    INTERNAL_ERROR = "internal_error"
    EVENT_MISSING = "event_missing"
    ENDPOINT_DISABLED = "endpoint_disabled"
    ENDPOINT_REMOVED = "endpoint_removed"
    SOURCE_CHANGED = "source_changed"

    # A delivery that cannot continue until someone acts.
    HELD_WHILE_DISABLED = "held_while_disabled"
    PAUSED = "paused"
    BEHIND_DEAD_LETTER = "behind_dead_letter"
    NO_DISPATCHER = "no_dispatcher"

    # A delivery that continues by itself.
    BREAKER = "breaker"
    RETRY_AFTER = "retry_after"
    RETRY = "retry"
    LEASE_EXPIRED = "lease_expired"
    ORDER = "order"
    DISPATCHER_CAPACITY = "dispatcher_capacity"
    ENDPOINT_CONCURRENCY = "endpoint_concurrency"
    RATE_LIMIT = "rate_limit"
    SHARED_LIMIT = "shared_limit"
    AWAITING_CONSUMER = "awaiting_consumer"
    AWAITING_ACK = "awaiting_ack"
    QUEUED = "queued"
    SENDING = "sending"
    SCHEDULED = "scheduled"

    # No delivery is outstanding.
    ERASED = "erased"
    EXPIRED = "expired"
    DISCARDED = "discarded"
    ERASED_AFTER_SENDING = "erased_after_sending"
    NO_ROUTE = "no_route"
    NO_SUBSCRIBERS = "no_subscribers"
    SUPERSEDED = "superseded"
    CANCELED = "canceled"
    DELIVERED = "delivered"
