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
| other 400–499 | permanent | rejected | yes | dead letter `permanent_failure` |
| any other status | retryable | odd_status | yes | retried |
| no status: DNS, connection | retryable | unreachable | no | retried |
| no status: TLS, certificate | retryable | tls | no | retried |
| no status: reset, not HTTP | retryable | broken_off | no | retried |
| no status: a timeout | retryable | timed_out | no | retried |
| no status: aborted by Relay, possibly sent | retryable | cut_short | unknown | retried soon |
| blocked by the egress policy | permanent | refused | unknown | dead letter `refused` |
| local error, nothing sent | deferred | local | unknown | handed back without using an attempt |
| a chat platform: gone | permanent | gone | yes | dead letter `permanent_failure`, and the endpoint is disabled |
| a chat platform: throttled | retryable | throttled | yes | retried, and the endpoint is put on hold |
| a chat platform: unproven | retryable | odd_status | yes | retried |

The last three rows come from the response body, as interpreted by a chat transport, and override the status. A status
counts once the headers have arrived, so a 200 followed by a reset is a success. A 504 counts as no response, because
the circuit breaker tracks the endpoint and not its proxy. A request that Relay aborted uses an attempt, because it may
have been sent, but it is retried after the shortest delay.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum

from relay.domain.delivery import backoff, retry_after
from relay.domain.delivery.backoff import RetryPolicy
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.request import ErrorClass, Meaning, SendFacts
from relay.domain.endpoints.config import AckMode

RETRY_AFTER_CAP_SECONDS = 3600.0
"""Maximum `Retry-After`. Longer values are reduced to this."""

HOLD_CAP_SECONDS = 60.0
"""Maximum hold after a 429 without a usable `Retry-After`, whatever the retry policy."""


class OutcomeClass(StrEnum):
    """The broad outcome of an attempt, as shown in the database, metrics and console."""

    SUCCESS = "success"
    RETRYABLE = "retryable"
    PERMANENT = "permanent"
    DEFERRED = "deferred"


class OutcomeReason(StrEnum):
    """The reason for an outcome: more specific than its class, less specific than a status code."""

    ACCEPTED = "accepted"
    NOT_READY = "not_ready"
    THROTTLED = "throttled"
    SERVER_ERROR = "server_error"
    GONE = "gone"
    REDIRECTED = "redirected"
    REJECTED = "rejected"
    ODD_STATUS = "odd_status"
    UNREACHABLE = "unreachable"
    TLS = "tls"
    BROKEN_OFF = "broken_off"
    TIMED_OUT = "timed_out"
    CUT_SHORT = "cut_short"
    REFUSED = "refused"
    LOCAL = "local"


class DeferralReason(StrEnum):
    """The endpoint limit that defers a delivery without using an attempt."""

    BREAKER = "breaker"
    RATE_LIMIT = "rate_limit"
    ENDPOINT_CONCURRENCY = "endpoint_concurrency"
    RETRY_AFTER = "retry_after"
    PAUSED = "paused"


class HandBackReason(StrEnum):
    """The reason why a claimed delivery returns to its queue without using an attempt."""

    LOCAL = "local"
    """A local error prevented the send, such as running out of file descriptors or memory."""
    GATE = "gate"
    """The endpoint became blocked after the claim."""
    QUORUM = "quorum"
    """The quorum did not confirm the claim in time."""
    LEASE = "lease"
    """The remaining lease is shorter than the total timeout."""
    DRAINING = "draining"
    """The process is shutting down."""


@dataclass(frozen=True, slots=True)
class Ruling:
    """A row of the table above. `responded` feeds the circuit breaker, and is None if unknown."""

    outcome_class: OutcomeClass
    reason: OutcomeReason
    answered: bool | None


@dataclass(frozen=True, slots=True)
class Acked:
    """The response confirms that the endpoint processed the event."""


@dataclass(frozen=True, slots=True)
class Received:
    """The endpoint received the event and will acknowledge it explicitly."""


@dataclass(frozen=True, slots=True)
class Retry:
    """Retry after `delay_seconds`, which may be 0."""

    delay_seconds: float
    reason: OutcomeReason


@dataclass(frozen=True, slots=True)
class Bury:
    """Move the delivery to the dead-letter queue. `reason` comes from the last attempt."""

    dead_reason: DeadReason
    reason: OutcomeReason


@dataclass(frozen=True, slots=True)
class HandBack:
    """Return the delivery to its queue without using an attempt."""

    reason: HandBackReason


Verdict = Acked | Received | Retry | Bury | HandBack


@dataclass(frozen=True, slots=True)
class LaneNotice:
    """The effect of an attempt on its endpoint.

    `responded` feeds the circuit breaker. `hold_seconds` blocks the endpoint for that long, and `disable` blocks it
    until a user resumes it.
    """

    answered: bool
    hold_seconds: float = 0.0
    disable: bool = False


@dataclass(frozen=True, slots=True)
class Judgement:
    """The effect of an attempt on its delivery and endpoint. If there is no feedback, a probe ends inconclusively."""

    outcome_class: OutcomeClass
    reason: OutcomeReason
    verdict: Verdict
    lane: LaneNotice | None


_ACCEPTED = Ruling(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, answered=True)
_NOT_READY = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.NOT_READY, answered=True)
_THROTTLED = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.THROTTLED, answered=True)
_SERVER_ERROR = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.SERVER_ERROR, answered=False)
_GONE = Ruling(OutcomeClass.PERMANENT, OutcomeReason.GONE, answered=True)
_REDIRECTED = Ruling(OutcomeClass.PERMANENT, OutcomeReason.REDIRECTED, answered=True)
_REJECTED = Ruling(OutcomeClass.PERMANENT, OutcomeReason.REJECTED, answered=True)
_ODD_STATUS = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.ODD_STATUS, answered=True)
_UNREACHABLE = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.UNREACHABLE, answered=False)
_TLS = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.TLS, answered=False)
_BROKEN_OFF = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.BROKEN_OFF, answered=False)
_TIMED_OUT = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.TIMED_OUT, answered=False)
_CUT_SHORT = Ruling(OutcomeClass.RETRYABLE, OutcomeReason.CUT_SHORT, answered=None)
_REFUSED = Ruling(OutcomeClass.PERMANENT, OutcomeReason.REFUSED, answered=None)
_LOCAL = Ruling(OutcomeClass.DEFERRED, OutcomeReason.LOCAL, answered=None)

_BY_HUNDRED = {2: _ACCEPTED, 3: _REDIRECTED, 4: _REJECTED, 5: _SERVER_ERROR}
_BY_STATUS = {status: _BY_HUNDRED[status // 100] for status in range(200, 600)} | {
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
    ErrorClass.REFUSED_URL: _REFUSED,
    ErrorClass.REFUSED_ADDRESS: _REFUSED,
    ErrorClass.CUT_SHORT: _CUT_SHORT,
    ErrorClass.LEASE_EXPIRED: _CUT_SHORT,
    ErrorClass.LOCAL: _LOCAL,
}

_BY_MEANING = {Meaning.GONE: _GONE, Meaning.THROTTLED: _THROTTLED, Meaning.UNPROVEN: _ODD_STATUS}

_ANSWERED = LaneNotice(answered=True)
_ACKED = Judgement(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, Acked(), _ANSWERED)
_RECEIVED = Judgement(OutcomeClass.SUCCESS, OutcomeReason.ACCEPTED, Received(), _ANSWERED)


def rule(facts: SendFacts) -> Ruling:
    """Return the table row for a result. A chat platform's status overrides the HTTP status, which overrides errors."""
    if facts.meaning is not None:
        return _BY_MEANING[facts.meaning]
    if facts.status_code is not None:
        return _BY_STATUS.get(facts.status_code, _ODD_STATUS)
    if facts.error_class is not None:
        return _BY_ERROR[facts.error_class]
    raise ValueError("an attempt must have a status code or an error class")


def classify(facts: SendFacts) -> OutcomeClass:
    return rule(facts).outcome_class


def of_another_configuration(judgement: Judgement) -> Judgement:
    """Turn a permanent failure into an immediate retry, because the endpoint was reconfigured during the attempt.

    The response applies to the old secret or URL, so it must not dead-letter the delivery or disable the endpoint.
    """
    return Judgement(OutcomeClass.RETRYABLE, judgement.reason, Retry(0.0, judgement.reason), LaneNotice(answered=True))


def judge(
    facts: SendFacts,
    *,
    ack: AckMode,
    retry: RetryPolicy,
    generation_attempt: int,
    generation_age: float,
    draw: float,
    now: datetime,
) -> Judgement:
    """Decide what happens to a delivery after an attempt.

    `generation_attempt` and `generation_age` come from the claim. `draw` is random in [0, 1) and provides jitter. `now`
    is used only to interpret a date in `Retry-After`. See `backoff.next_try` for when retries run out.
    """
    ruling = rule(facts)
    if ruling is _ACCEPTED:
        return _ACKED if ack is AckMode.RESPONSE else _RECEIVED
    if ruling is _LOCAL:
        return Judgement(ruling.outcome_class, ruling.reason, HandBack(HandBackReason.LOCAL), None)
    if ruling.outcome_class is OutcomeClass.PERMANENT:
        return _buried(ruling)
    wished = _wished_wait(facts, now)
    wait = backoff.next_try(
        retry,
        failed_attempt=generation_attempt,
        age=generation_age + (facts.phases.wait_ms + facts.phases.total_ms) / 1000,
        draw=draw,
        retry_after=wished,
        soon=ruling is _CUT_SHORT,
    )
    verdict = Bury(DeadReason.EXHAUSTED, ruling.reason) if wait is None else Retry(wait, ruling.reason)
    lane = _lane(ruling, hold_seconds=_hold(wished, retry) if ruling is _THROTTLED else 0.0)
    return Judgement(ruling.outcome_class, ruling.reason, verdict, lane)


def _buried(ruling: Ruling) -> Judgement:
    dead_reason = DeadReason.REFUSED if ruling is _REFUSED else DeadReason.PERMANENT_FAILURE
    lane = _lane(ruling, disable=ruling is _GONE)
    return Judgement(ruling.outcome_class, ruling.reason, Bury(dead_reason, ruling.reason), lane)


def _lane(ruling: Ruling, *, hold_seconds: float = 0.0, disable: bool = False) -> LaneNotice | None:
    return None if ruling.answered is None else LaneNotice(ruling.answered, hold_seconds, disable)


def _hold(wished: float, retry: RetryPolicy) -> float:
    """Return how long a 429 blocks the endpoint: the requested delay, or else the capped base delay."""
    return wished or min(retry.base_seconds, HOLD_CAP_SECONDS)


def _wished_wait(facts: SendFacts, now: datetime) -> float:
    """Return the longest valid `Retry-After` in seconds, capped, or 0 if there is none."""
    wishes = [retry_after.parse(value, now) or 0.0 for name, value in facts.headers if name == "retry-after"]
    return min(max(wishes, default=0.0), RETRY_AFTER_CAP_SECONDS)
