"""Classify the result of an attempt and decide what happens to the delivery.

Every result matches exactly one row:

| result | class | reason | endpoint responded | action |
|---|---|---|---|---|
| 200–299 | success | accepted | yes | acked, or received if the endpoint acks explicitly |
| 408, 425 | retryable | not_ready | yes | retried |
| 429 | retryable | throttled | yes | retried, and the endpoint is put on hold |
| 500–599 | retryable | server_error | no | retried |
| 410 | permanent | gone | yes | dead letter `permanent_failure`, and the endpoint is disabled |
| 300–399 | permanent | redirected | yes | dead letter `permanent_failure`; redirects are never followed |
| 401 while the OAuth2 token cannot be replaced | retryable | rejected | yes | retried |
| other 400–499 | permanent | rejected | yes | dead letter `permanent_failure` |
| any other status | retryable | odd_status | yes | retried |
| no status: DNS, connection | retryable | unreachable | no | retried |
| no status: no OAuth2 token | retryable | unreachable | no | retried |
| no status: TLS, certificate | retryable | tls | no | retried |
| no status: reset, not HTTP | retryable | broken_off | no | retried |
| no status: a timeout | retryable | timed_out | no | retried |
| no status: aborted by Relay, possibly sent | retryable | cut_short | unknown | retried as an internal failure |
| blocked by the egress policy | permanent | refused | unknown | dead letter `refused` |
| the same, for a handler or a vendor's event | retryable | refused | unknown | retried |
| local error, nothing sent | deferred | local | unknown | handed back without using an attempt |
| a queue: confirmed | success | accepted | yes | acked, or received if the endpoint acks explicitly |
| a queue: throttled | retryable | throttled | yes | retried, and the endpoint is put on hold |
| a queue: unavailable, unconfirmed | retryable | server_error | no | retried |
| a queue: misconfigured | retryable | unreachable | no | retried |
| a queue: message rejected | permanent | invalid_message | yes | dead letter `permanent_failure` |
| a queue: message unsupported | permanent | unsendable | unknown | dead letter `permanent_failure` |
| a chat platform: gone | permanent | gone | yes | dead letter `permanent_failure`, and the endpoint is disabled |
| a chat platform: throttled | retryable | throttled | yes | retried, and the endpoint is put on hold |
| a chat platform: unproven | retryable | odd_status | yes | retried |

The last three rows come from the response body, as interpreted by a chat transport, and override the status. "Unproven"
means that a 2xx response does not confirm the message. A status counts once the headers have arrived, so a 200 followed
by a reset is a success. The circuit breaker reads the column "endpoint responded". A 5xx counts as no response, even a
proxy's 504, because the breaker tracks the endpoint and not its proxy. A request that Relay aborted is recorded as an
attempt, because it may have been sent, but it counts toward a separate limit: see `internal_failure`.

A 429 is flow control, and puts the endpoint on hold: nothing is sent to it for a while. As long as the endpoint accepts
other events, a throttled attempt is free, which means that it does not count toward the retry policy. Relay cannot tell
why an event is throttled, so a delivery gets at most `MAX_FREE_ATTEMPTS` free attempts. If the receiver throttles only
some events, their retries wait alone, without a hold. A chat platform's throttling always holds the endpoint.
A first or free attempt that is throttled is retried after a short delay of its own: see `backoff.throttled_delay`.

A transport can mark a failure with `SendResult.spares_endpoint`. It is retried as usual, but does not count toward the
circuit breaker.

Two endpoint options change the table. A status in `success_statuses` is `accepted`. With `retry_on` set to `any`, the
`redirected` and `rejected` rows are retryable. With `all`, so is 410.

An endpoint with the `svix` signature profile can also respond with the header `webhook-delivery`. The value
`abort-message` turns a retryable response into `rejected`. The value `disable` turns any failure into `gone`, and
disables the endpoint after a success too.
"""

import re
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum

from relay.domain.delivery import backoff, internal_failure, retry_after
from relay.domain.delivery.backoff import RetryPolicy
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.request import ErrorClass, PlatformStatus, SendResult
from relay.domain.endpoints.config import AckMode, RetryOn
from relay.domain.open_enum import OpenEnum

RETRY_AFTER_CAP_SECONDS = 3600.0

MAX_FREE_ATTEMPTS = 100

MAX_FREE_HOLDS = 3
"""How many of a delivery's free attempts may hold its endpoint, even if the receiver also has a quota."""

HOLD_CAP_SECONDS = 60.0
"""Maximum time to pause sending to an endpoint after a 429 that has no valid `Retry-After`."""


class OutcomeClass(StrEnum):
    """The broad outcome of an attempt, as shown in the database, metrics and console."""

    SUCCESS = "success"
    RETRYABLE = "retryable"
    PERMANENT = "permanent"
    DEFERRED = "deferred"


class OutcomeReason(StrEnum):
    """The reason why a delivery attempt succeeded or failed. Each reason covers several status codes or errors."""

    ACCEPTED = "accepted"
    NOT_READY = "not_ready"
    THROTTLED = "throttled"
    SERVER_ERROR = "server_error"
    GONE = "gone"
    REDIRECTED = "redirected"
    REJECTED = "rejected"
    INVALID_MESSAGE = "invalid_message"
    UNSENDABLE = "unsendable"
    ODD_STATUS = "odd_status"
    UNREACHABLE = "unreachable"
    TLS = "tls"
    BROKEN_OFF = "broken_off"
    TIMED_OUT = "timed_out"
    CUT_SHORT = "cut_short"
    REFUSED = "refused"
    LOCAL = "local"


class DeferralReason(OpenEnum):
    """The reason why sending to an endpoint is postponed. A deferral does not count as an attempt."""

    BREAKER = "breaker"
    RATE_LIMIT = "rate_limit"
    ENDPOINT_CONCURRENCY = "endpoint_concurrency"
    RETRY_AFTER = "retry_after"
    PAUSED = "paused"
    SHARED_LIMIT = "shared_limit"


class HandBackReason(StrEnum):
    """The reason why a claimed delivery returns to its queue without using an attempt."""

    LOCAL = "local"
    """A local error prevented the send, such as running out of file descriptors or memory."""
    GATE = "gate"
    """Sending to the endpoint, or to one of its partitions, was suspended after the delivery was claimed."""
    QUORUM = "quorum"
    """The delivery's event was not replicated to enough database servers in time."""
    LEASE = "lease"
    """The dispatcher's lease on the delivery has too little time left to cover the request's timeout."""
    DRAINING = "draining"
    """The process is shutting down."""
    MEMORY = "memory"
    """The delivery's payload does not fit in its tenant's share of the dispatcher's memory."""
    SCRIPT = "script"
    """The delivery's script has to wait for its turn at a worker."""


class DeliveryControl(StrEnum):
    """A value of the response header `webhook-delivery`."""

    DISABLE = "disable"
    ABORT_MESSAGE = "abort-message"


@dataclass(frozen=True, slots=True)
class StatusRules:
    """An endpoint's changes to how statuses are classified."""

    retry_on: RetryOn = RetryOn.TRANSIENT
    success_statuses: tuple[int, ...] = ()
    # Whether to obey the response header `webhook-delivery`.
    honors_delivery_control: bool = False
    # Whether to retry a delivery that the egress policy blocked, because its vendor will not send the event again.
    retries_blocked: bool = False

    def for_notices(self) -> StatusRules:
        """Return rules that retry at least every status but 410. A notice's URL often fails with what it reports."""
        return replace(self, retry_on=RetryOn.ANY) if self.retry_on is RetryOn.TRANSIENT else self


DEFAULT_STATUS_RULES = StatusRules()


@dataclass(frozen=True, slots=True)
class Classification:
    """The category of an attempt's result. `responded` is whether the endpoint responded, or None if unknown."""

    outcome_class: OutcomeClass
    reason: OutcomeReason
    responded: bool | None


@dataclass(frozen=True, slots=True)
class Acked:
    """The response confirms that the endpoint processed the event."""


@dataclass(frozen=True, slots=True)
class Received:
    """The endpoint received the event and will acknowledge it explicitly."""


@dataclass(frozen=True, slots=True)
class Retry:
    """A decision to retry the delivery after `delay_seconds`, which may be 0."""

    delay_seconds: float
    reason: OutcomeReason
    # The failed attempt does not count toward the retry policy.
    is_free: bool = False


@dataclass(frozen=True, slots=True)
class MoveToDeadLetters:
    """A decision to move the delivery to the dead-letter queue. `reason` is why the last attempt failed."""

    dead_reason: DeadReason
    reason: OutcomeReason


@dataclass(frozen=True, slots=True)
class HandBack:
    """A decision to return the delivery to its queue without counting an attempt."""

    reason: HandBackReason


Verdict = Acked | Received | Retry | MoveToDeadLetters | HandBack


@dataclass(frozen=True, slots=True)
class EndpointFeedback:
    """The effect of an attempt on its endpoint.

    `responded` tells the circuit breaker whether the endpoint responded. `hold_seconds` is how long to suspend sending
    to the endpoint. If `disable` is true, sending stops until a user resumes the endpoint.
    """

    responded: bool
    hold_seconds: float = 0.0
    disable: bool = False
    # The hold applies to every endpoint of the same transport, in all tenants.
    is_global_hold: bool = False


@dataclass(frozen=True, slots=True)
class Decision:
    """The effect of an attempt on its delivery (`verdict`) and on its endpoint (`endpoint_feedback`, if any)."""

    outcome_class: OutcomeClass
    reason: OutcomeReason
    verdict: Verdict
    endpoint_feedback: EndpointFeedback | None
    # Set if the response header `webhook-delivery` determined the decision.
    control: DeliveryControl | None = None


_ACCEPTED = Classification(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, responded=True)
_NOT_READY = Classification(OutcomeClass.RETRYABLE, OutcomeReason.NOT_READY, responded=True)
_THROTTLED = Classification(OutcomeClass.RETRYABLE, OutcomeReason.THROTTLED, responded=True)
_SERVER_ERROR = Classification(OutcomeClass.RETRYABLE, OutcomeReason.SERVER_ERROR, responded=False)
_GONE = Classification(OutcomeClass.PERMANENT, OutcomeReason.GONE, responded=True)
_REDIRECTED = Classification(OutcomeClass.PERMANENT, OutcomeReason.REDIRECTED, responded=True)
_REJECTED = Classification(OutcomeClass.PERMANENT, OutcomeReason.REJECTED, responded=True)
_ODD_STATUS = Classification(OutcomeClass.RETRYABLE, OutcomeReason.ODD_STATUS, responded=True)
_UNREACHABLE = Classification(OutcomeClass.RETRYABLE, OutcomeReason.UNREACHABLE, responded=False)
_TLS = Classification(OutcomeClass.RETRYABLE, OutcomeReason.TLS, responded=False)
_BROKEN_OFF = Classification(OutcomeClass.RETRYABLE, OutcomeReason.BROKEN_OFF, responded=False)
_TIMED_OUT = Classification(OutcomeClass.RETRYABLE, OutcomeReason.TIMED_OUT, responded=False)
_CUT_SHORT = Classification(OutcomeClass.RETRYABLE, OutcomeReason.CUT_SHORT, responded=None)
_REFUSED = Classification(OutcomeClass.PERMANENT, OutcomeReason.REFUSED, responded=None)
_TOKEN_REJECTED = Classification(OutcomeClass.RETRYABLE, OutcomeReason.REJECTED, responded=True)
_MESSAGE_REJECTED = Classification(OutcomeClass.PERMANENT, OutcomeReason.INVALID_MESSAGE, responded=True)
_MESSAGE_UNSUPPORTED = Classification(OutcomeClass.PERMANENT, OutcomeReason.UNSENDABLE, responded=None)
_LOCAL = Classification(OutcomeClass.DEFERRED, OutcomeReason.LOCAL, responded=None)

_BY_STATUS_CLASS = {2: _ACCEPTED, 3: _REDIRECTED, 4: _REJECTED, 5: _SERVER_ERROR}
_BY_STATUS = {status: _BY_STATUS_CLASS[status // 100] for status in range(200, 600)} | {
    408: _NOT_READY,
    410: _GONE,
    425: _NOT_READY,
    429: _THROTTLED,
}

_BY_ERROR = {
    ErrorClass.DNS_FAILED: _UNREACHABLE,
    ErrorClass.DNS_TIMEOUT: _TIMED_OUT,
    ErrorClass.CONNECT_REFUSED: _UNREACHABLE,
    ErrorClass.CONNECT_FAILED: _UNREACHABLE,
    ErrorClass.CONNECT_TIMEOUT: _TIMED_OUT,
    ErrorClass.TLS_FAILED: _TLS,
    ErrorClass.TLS_CERTIFICATE: _TLS,
    ErrorClass.RESET: _BROKEN_OFF,
    ErrorClass.PROTOCOL: _BROKEN_OFF,
    ErrorClass.SILENCE_TIMEOUT: _TIMED_OUT,
    ErrorClass.TOTAL_TIMEOUT: _TIMED_OUT,
    ErrorClass.OAUTH2_FAILED: _UNREACHABLE,
    ErrorClass.REFUSED_URL: _REFUSED,
    ErrorClass.REFUSED_ADDRESS: _REFUSED,
    ErrorClass.CUT_SHORT: _CUT_SHORT,
    ErrorClass.LEASE_EXPIRED: _CUT_SHORT,
    ErrorClass.LOCAL: _LOCAL,
    ErrorClass.THROTTLED: _THROTTLED,
    ErrorClass.UNAVAILABLE: _SERVER_ERROR,
    ErrorClass.MISCONFIGURED: _UNREACHABLE,
    ErrorClass.UNCONFIRMED: _SERVER_ERROR,
    ErrorClass.MESSAGE_REJECTED: _MESSAGE_REJECTED,
    ErrorClass.MESSAGE_UNSUPPORTED: _MESSAGE_UNSUPPORTED,
}

_BY_PLATFORM_STATUS = {
    PlatformStatus.CONFIRMED: _ACCEPTED,
    PlatformStatus.GONE: _GONE,
    PlatformStatus.THROTTLED: _THROTTLED,
    PlatformStatus.THROTTLED_GLOBALLY: _THROTTLED,
    PlatformStatus.UNPROVEN: _ODD_STATUS,
}

# The permanent failures that each value of `retry_on` makes retryable.
_ALSO_RETRIED = {
    RetryOn.TRANSIENT: (),
    RetryOn.ANY: (_REDIRECTED, _REJECTED),
    RetryOn.ALL: (_REDIRECTED, _REJECTED, _GONE),
}

_BY_CONTROL = {DeliveryControl.DISABLE: _GONE, DeliveryControl.ABORT_MESSAGE: _REJECTED}
CONTROL_HEADER = re.compile(rb"^webhook-delivery:[ \t]*(disable|abort-message)[ \t\r]*$", re.IGNORECASE | re.MULTILINE)

_DISABLE = EndpointFeedback(responded=True, disable=True)
_RESPONDED = EndpointFeedback(responded=True)
_ACKED = Decision(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, Acked(), _RESPONDED)
_RECEIVED = Decision(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, Received(), _RESPONDED)


def classify_result(result: SendResult) -> Classification:
    """Classify a send result by its platform status, or else its HTTP status, or else its error class."""
    if result.platform_status is not None:
        return _BY_PLATFORM_STATUS[result.platform_status]
    if result.status_code is not None:
        if result.error_class is ErrorClass.OAUTH2_FAILED:
            return _TOKEN_REJECTED
        return _BY_STATUS.get(result.status_code, _ODD_STATUS)
    if result.error_class is not None:
        return _BY_ERROR[result.error_class]
    raise ValueError("an attempt must have a status code or an error class")


def classify(result: SendResult) -> OutcomeClass:
    return classify_result(result).outcome_class


def after_config_change(decision: Decision) -> Decision:
    """Overrule a decision to dead-letter or disable, because the endpoint was reconfigured during the attempt.

    The response applies to the old secret or URL, so it must not dead-letter the delivery or disable the endpoint.
    """
    if decision.outcome_class is OutcomeClass.SUCCESS:
        return replace(decision, endpoint_feedback=_RESPONDED)
    return Decision(OutcomeClass.RETRYABLE, decision.reason, Retry(0.0, decision.reason), _RESPONDED)


def decide_success(result: SendResult, ack: AckMode, rules: StatusRules) -> Decision | None:
    """Return the decision for a successful attempt, or None if the attempt failed."""
    if classify_result(result) is _ACCEPTED or result.status_code in rules.success_statuses:
        success = _ACKED if ack is AckMode.RESPONSE else _RECEIVED
        if rules.honors_delivery_control and _delivery_control(result) is DeliveryControl.DISABLE:
            return replace(success, endpoint_feedback=_DISABLE, control=DeliveryControl.DISABLE)
        return success
    return None


def _delivery_control(result: SendResult) -> DeliveryControl | None:
    # Read the raw lines, because a 2xx response's headers are not parsed.
    match = CONTROL_HEADER.search(result.header_lines)
    return None if match is None else DeliveryControl(match[1].decode().lower())


def decide(  # noqa: PLR0913 - grouping the arguments would create an object for every attempt
    result: SendResult,
    *,
    ack: AckMode,
    retry: RetryPolicy,
    generation_attempt: int,
    draw: float,
    now: datetime,
    internal_failures: int = 0,
    cut_short_tries: int = 0,
    free_attempts: int = 0,
    has_recent_success: bool = False,
    is_singled_out: bool = False,
    was_throttled: bool = False,
    rules: StatusRules = DEFAULT_STATUS_RULES,
) -> Decision:
    """Decide whether a delivery is complete, retried or dead-lettered after an attempt.

    - `generation_attempt`: the attempt's number, which restarts at 1 after a re-drive.
    - `draw`: a random number in [0, 1) for jitter.
    - `now`: the current time, used only to interpret a date in `Retry-After`.
    - `internal_failures`: the number of consecutive earlier tries that failed inside Relay.
    - `cut_short_tries`: how many of those tries may have reached the endpoint.
    - `free_attempts`: how many of this generation's earlier attempts did not count.
    - `has_recent_success`: whether the endpoint has recently accepted another event.
    - `is_singled_out`: whether the receiver seems to throttle this event, and not the whole endpoint.
    - `was_throttled`: whether the receiver throttled the previous attempt.
    """
    if success := decide_success(result, ack, rules):
        return success
    classification = classify_result(result)
    if classification is _LOCAL:
        return Decision(classification.outcome_class, classification.reason, HandBack(HandBackReason.LOCAL), None)
    if classification is _CUT_SHORT:
        return _cut_short_decision(internal_failure.delay_after_cut_short(retry, internal_failures, cut_short_tries))
    retries_blocked = classification is _REFUSED and rules.retries_blocked
    if classification in _ALSO_RETRIED[rules.retry_on] or retries_blocked:
        classification = replace(classification, outcome_class=OutcomeClass.RETRYABLE)
    if rules.honors_delivery_control and classification is not _GONE and (control := _delivery_control(result)):
        return replace(_permanent_failure(_BY_CONTROL[control]), control=control)
    if classification.outcome_class is OutcomeClass.PERMANENT:
        return _permanent_failure(classification)
    requested_delay = retry_after_seconds(result, now)
    # A throttled attempt can be free if the endpoint accepts other events and the policy allows retries.
    # A platform's global limit says nothing about this endpoint, so a retry that meets it needs no recent success.
    is_retry_at_global_limit = generation_attempt > 1 and result.platform_status is PlatformStatus.THROTTLED_GLOBALLY
    is_working = has_recent_success or is_retry_at_global_limit
    is_flow_control = classification is _THROTTLED and is_working and retry.max_attempts > 1
    verdict: Verdict
    if is_flow_control and free_attempts < MAX_FREE_ATTEMPTS:
        free_delay = backoff.throttled_delay(retry, throttles=free_attempts + 2, draw=draw, retry_after=requested_delay)
        verdict = Retry(free_delay, classification.reason, is_free=True)
    else:
        delay = _counted_delay(
            classification, retry, generation_attempt, draw, requested_delay, was_throttled=was_throttled
        )
        verdict = _retry_or_exhaust(delay, classification.reason)
    is_event_throttled = is_singled_out or (is_flow_control and free_attempts >= MAX_FREE_HOLDS)
    waits_alone = is_event_throttled and result.platform_status is None
    hold_seconds = _hold_seconds(requested_delay, retry) if classification is _THROTTLED and not waits_alone else 0.0
    endpoint_feedback = _feedback(classification, hold_seconds=hold_seconds)
    if result.platform_status is PlatformStatus.THROTTLED_GLOBALLY:
        endpoint_feedback = EndpointFeedback(responded=True, hold_seconds=hold_seconds, is_global_hold=True)
    elif result.spares_endpoint and not classification.responded:
        endpoint_feedback = None
    return Decision(classification.outcome_class, classification.reason, verdict, endpoint_feedback)


def _counted_delay(
    classification: Classification,
    retry: RetryPolicy,
    attempt: int,
    draw: float,
    requested_delay: float,
    *,
    was_throttled: bool,
) -> float | None:
    """Return the delay after an attempt that counts toward the retry policy, or None if it was the last."""
    planned_attempts, _ = backoff.planned_retries(retry)
    # A throttled first attempt is retried early, unless that retry could be the delivery's last attempt.
    if classification is _THROTTLED and attempt == 1 and planned_attempts > 2:
        return backoff.throttled_delay(retry, throttles=1, draw=draw, retry_after=requested_delay)
    delay = backoff.next_retry_delay(retry, failed_attempt=attempt, draw=draw, retry_after=requested_delay)
    if delay is not None and was_throttled and attempt == 2:
        # This attempt came early. Make up for that, or an outage would exhaust the policy sooner.
        return delay + backoff.skipped_seconds(retry)
    return delay


def _retry_or_exhaust(delay: float | None, reason: OutcomeReason) -> Verdict:
    """Retry after `delay`. None means that the retry policy is exhausted."""
    return MoveToDeadLetters(DeadReason.EXHAUSTED, reason) if delay is None else Retry(delay, reason)


def _cut_short_decision(delay: float | None) -> Decision:
    reason = OutcomeReason.CUT_SHORT
    verdict = MoveToDeadLetters(DeadReason.INTERNAL_ERROR, reason) if delay is None else Retry(delay, reason)
    return Decision(OutcomeClass.RETRYABLE, reason, verdict, None)


def _permanent_failure(classification: Classification) -> Decision:
    dead_reason = DeadReason.REFUSED if classification is _REFUSED else DeadReason.PERMANENT_FAILURE
    endpoint_feedback = _feedback(classification, disable=classification is _GONE)
    return Decision(
        classification.outcome_class,
        classification.reason,
        MoveToDeadLetters(dead_reason, classification.reason),
        endpoint_feedback,
    )


def _feedback(
    classification: Classification, *, hold_seconds: float = 0.0, disable: bool = False
) -> EndpointFeedback | None:
    if classification.responded is None:
        return None
    return EndpointFeedback(classification.responded, hold_seconds, disable)


def _hold_seconds(requested_delay: float, retry: RetryPolicy) -> float:
    """Return the seconds to pause an endpoint after a 429: its `Retry-After`, or else the capped base retry delay."""
    return requested_delay or min(retry.base_seconds, HOLD_CAP_SECONDS)


def retry_after_seconds(result: SendResult, now: datetime) -> float:
    """Return the longest valid `Retry-After` in seconds, capped, or 0 if there is none."""
    values = [value for name, value in result.headers if name == "retry-after"][:64]  # Parsing a date is slow.
    longest = max((retry_after.parse(value, now) or 0.0 for value in values), default=0.0)
    return min(longest, RETRY_AFTER_CAP_SECONDS)
