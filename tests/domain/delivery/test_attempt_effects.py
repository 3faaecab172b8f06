"""What a finished attempt means for its endpoint."""

import pytest

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.attempt_effects import breaker_signal, disable_reason, failure_cause, health_signal
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.domain.delivery.request import ErrorClass

RESPONDED = EndpointFeedback(responded=True)
FAILED = EndpointFeedback(responded=False)
GONE = EndpointFeedback(responded=True, disable=True)


def record(feedback=None, **fields):
    defaults = dict.fromkeys(AttemptRecord._fields) | {"outcome_class": OutcomeClass.RETRYABLE}
    return AttemptRecord(**defaults | fields | {"endpoint_feedback": feedback})


@pytest.mark.parametrize(
    ("attempt", "expected"),
    [
        (record(RESPONDED, outcome_class=OutcomeClass.SUCCESS, status_code=200), ("responded", "success", None)),
        (record(RESPONDED, status_code=400), ("responded", "failure", "http_400")),
        (record(RESPONDED, status_code=200), ("responded", "failure", "rejected")),
        (record(FAILED, status_code=500), ("failed", "failure", "http_500")),
        (record(FAILED, error_class=ErrorClass.DNS_FAILED), ("failed", "failure", "dns_failed")),
        (record(error_class=ErrorClass.CUT_SHORT), ("inconclusive", "exempt", None)),
        (record(dead_reason=DeadReason.TRANSFORMATION_FAILED), ("exempt", "failure", "transformation_failed")),
    ],
)
def test_attempt_counts_toward_breaker_and_health(attempt, expected):
    assert (breaker_signal(attempt), health_signal(attempt), failure_cause(attempt)) == expected


def test_only_a_disabling_response_has_a_disable_reason():
    assert disable_reason(record()) is None
    assert disable_reason(record(RESPONDED, status_code=410)) is None
    assert "410" in disable_reason(record(GONE, status_code=410))
    assert "chat not found" in disable_reason(record(GONE, status_code=400, reason="chat not found"))
