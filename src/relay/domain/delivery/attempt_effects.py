"""Decide what a finished attempt means for its endpoint's circuit breaker and health.

The circuit breaker asks whether the receiver is up, so a 4xx counts as a response. Health asks whether deliveries
succeed, so a 4xx counts as a failure. A probe is the trial request that an open breaker allows.

The database also exempts test events and canceled deliveries, in `record/exemptions.sql`.
"""

from enum import StrEnum

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass


class BreakerSignal(StrEnum):
    """An attempt's meaning for the circuit breaker."""

    RESPONDED = "responded"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    """The attempt does not show whether the receiver is up. If it was a probe, another may follow at once."""
    EXEMPT = "exempt"
    """The attempt must not count, as when its script failed. If it was a probe, the next one waits a few seconds."""


class HealthSignal(StrEnum):
    """An attempt's meaning for the endpoint's health."""

    SUCCESS = "success"
    FAILURE = "failure"
    EXEMPT = "exempt"


def breaker_signal(attempt: AttemptRecord) -> BreakerSignal:
    if attempt.endpoint_feedback is not None:
        return BreakerSignal.RESPONDED if attempt.endpoint_feedback.responded else BreakerSignal.FAILED
    return BreakerSignal.EXEMPT if _is_script_failure(attempt) else BreakerSignal.INCONCLUSIVE


def health_signal(attempt: AttemptRecord) -> HealthSignal:
    """Count every failure, including a script's, unless Relay itself aborted the attempt."""
    if attempt.outcome_class is OutcomeClass.SUCCESS:
        return HealthSignal.SUCCESS
    return HealthSignal.EXEMPT if attempt.error_class is ErrorClass.CUT_SHORT else HealthSignal.FAILURE


def failure_cause(attempt: AttemptRecord) -> str | None:
    """Return the endpoint's `last_error` after this attempt, or None if it does not count as a failure."""
    if health_signal(attempt) is not HealthSignal.FAILURE:
        return None
    if _is_script_failure(attempt):
        return DeadReason.TRANSFORMATION_FAILED
    if attempt.status_code is not None and attempt.status_code >= 300:
        return f"http_{attempt.status_code}"
    return attempt.error_class or "rejected"


def disable_reason(attempt: AttemptRecord) -> str | None:
    """Return why the attempt disables its endpoint, or None if it does not."""
    if attempt.endpoint_feedback is None or not attempt.endpoint_feedback.disable:
        return None
    response = "410 Gone" if attempt.status_code == 410 else attempt.reason
    return f"the endpoint returned {response or 'a permanent error'}"


def _is_script_failure(attempt: AttemptRecord) -> bool:
    return attempt.dead_reason is DeadReason.TRANSFORMATION_FAILED
