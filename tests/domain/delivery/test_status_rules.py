"""`retry_on` and `success_statuses` change only the statuses that they name."""

from datetime import UTC, datetime

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.outcome import Acked, MoveToDeadLetters, Received, Retry, StatusRules, decide
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.domain.endpoints.config import AckMode, RetryOn

ANY = StatusRules(retry_on=RetryOn.ANY)


def verdict(result, rules, *, ack=AckMode.RESPONSE, attempt=1):
    now = datetime(2026, 1, 1, tzinfo=UTC)
    decision = decide(result, ack=ack, retry=DEFAULT, generation_attempt=attempt, draw=0.5, now=now, rules=rules)
    return type(decision.verdict)


def test_any_retries_every_failure_status_except_410():
    assert [status for status in range(300, 600) if verdict(SendResult(status), ANY) is not Retry] == [410]


def test_all_retries_410_too():
    rules = StatusRules(retry_on=RetryOn.ALL)
    assert {verdict(SendResult(status), rules) for status in range(300, 600)} == {Retry}


def test_any_keeps_the_attempt_limit_and_the_egress_policy():
    assert verdict(SendResult(404), ANY, attempt=DEFAULT.max_attempts) is MoveToDeadLetters
    assert verdict(SendResult(error_class=ErrorClass.REFUSED_ADDRESS), ANY) is MoveToDeadLetters


def test_success_statuses_add_to_2xx():
    rules = StatusRules(success_statuses=(302, 409))
    accepted = [status for status in range(200, 600) if verdict(SendResult(status), rules) is Acked]
    assert accepted == [*range(200, 300), 302, 409]
    assert verdict(SendResult(302), rules, ack=AckMode.EXPLICIT) is Received
