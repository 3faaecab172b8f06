"""The decisions for results that have no HTTP status."""

from datetime import UTC, datetime

import pytest

from relay.domain.delivery import results
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.outcome import Acked, MoveToDeadLetters, Retry, StatusRules, decide
from relay.domain.endpoints.config import AckMode, RetryOn

FAILURES = [
    (results.throttled, Retry, True),
    (results.unavailable, Retry, False),
    (results.misconfigured, Retry, False),
    (results.unconfirmed, Retry, False),
    (results.rejected, MoveToDeadLetters, True),
    (results.unsupported, MoveToDeadLetters, None),
]


def test_every_service_error_is_covered():
    assert {build("").error_class for build, _, _ in FAILURES} == results.SERVICE_ERRORS


@pytest.mark.parametrize("retry_on", RetryOn)
@pytest.mark.parametrize(("build", "verdict", "responded"), [(results.confirmed, Acked, True), *FAILURES])
def test_result_decides_the_delivery_and_the_circuit_breaker(build, verdict, responded, retry_on):
    decision = decide(
        build("text"),
        ack=AckMode.RESPONSE,
        retry=DEFAULT,
        generation_attempt=1,
        draw=0.5,
        now=datetime(2026, 1, 1, tzinfo=UTC),
        rules=StatusRules(retry_on),
    )
    feedback = decision.endpoint_feedback
    assert (type(decision.verdict), feedback and feedback.responded) == (verdict, responded)
    assert bool(feedback and feedback.hold_seconds) == (build is results.throttled)


def test_text_from_the_service_is_storable():
    assert results.rejected("a\n b\ud800").detail == "a b?"
    assert results.confirmed("\ud800" * 10_000).snippet == b"?" * results.MAX_CONFIRMATION_BYTES
