"""Retries and concurrency of a failing endpoint. `tests/store/queue/test_endpoint_limits.py` tests the breaker."""

import pytest

from relay.domain.delivery.backoff import DEFAULT, next_retry_delay
from relay.domain.delivery.circuit_breaker import free_attempt_policy, reduced_concurrency, slots_after_failure
from relay.domain.delivery.request import ErrorClass, PhaseTimings, SendResult


def test_free_attempt_never_exhausts_a_delivery():
    last = {"failed_attempt": DEFAULT.max_attempts, "draw": 0.5}
    assert next_retry_delay(DEFAULT, **last) is None
    assert next_retry_delay(free_attempt_policy(DEFAULT), **last) == DEFAULT.max_seconds


def test_reduced_concurrency_is_below_the_limit_and_capped():
    assert [reduced_concurrency(limit) for limit in (1, 2, 32, 256)] == [1, 1, 24, 32]


@pytest.mark.parametrize(
    ("status", "error_class", "total_ms", "slots"),
    [
        (500, None, 5.0, 1),
        (500, None, 1_000.0, 10),
        (None, ErrorClass.SILENCE_TIMEOUT, 15_000.0, 24),
        (None, ErrorClass.CONNECT_TIMEOUT, 3_000.0, 1),
    ],
)
def test_only_slow_failures_at_a_connected_receiver_keep_slots(status, error_class, total_ms, slots):
    result = SendResult(status_code=status, error_class=error_class, phases=PhaseTimings(total_ms=total_ms))
    assert slots_after_failure(result, 24, 10) == slots
