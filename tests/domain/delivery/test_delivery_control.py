"""The response header `webhook-delivery`."""

from datetime import UTC, datetime

import pytest

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.outcome import (
    Acked,
    EndpointFeedback,
    MoveToDeadLetters,
    Retry,
    StatusRules,
    after_config_change,
    decide,
)
from relay.domain.delivery.request import SendResult
from relay.domain.endpoints.config import AckMode, RetryOn

SVIX = StatusRules(RetryOn.ALL, honors_delivery_control=True)
ABORT, DISABLE = b"webhook-delivery: abort-message", b"webhook-delivery: disable"


def decide_for(status, lines, rules=SVIX):
    first = {"generation_attempt": 1, "draw": 0.5, "now": datetime(2026, 1, 1, tzinfo=UTC)}
    return decide(SendResult(status, header_lines=lines), ack=AckMode.RESPONSE, retry=DEFAULT, rules=rules, **first)


@pytest.mark.parametrize(
    ("status", "lines", "verdict", "disables"),
    [
        (200, ABORT, Acked, False),
        (200, DISABLE, Acked, True),
        (410, ABORT, MoveToDeadLetters, False),
        (500, ABORT, MoveToDeadLetters, False),
        (500, b"A: 1\nWebhook-Delivery:Disable \nB: 2", MoveToDeadLetters, True),
        (400, b"x-" + DISABLE, Retry, False),
        (400, DISABLE + b"d", Retry, False),
    ],
)
def test_header_ends_the_delivery_or_disables_the_endpoint(status, lines, verdict, disables):
    decision = decide_for(status, lines)
    assert isinstance(decision.verdict, verdict)
    assert decision.endpoint_feedback == EndpointFeedback(responded=True, disable=disables)


@pytest.mark.parametrize("status", [200, 500])
def test_other_profiles_ignore_the_header(status):
    assert decide_for(status, DISABLE, StatusRules()) == decide_for(status, b"", StatusRules())


def test_aborting_does_not_cancel_a_410():
    assert decide_for(410, ABORT, StatusRules(honors_delivery_control=True)).endpoint_feedback.disable


def test_previous_receiver_cannot_disable_a_changed_endpoint():
    decision = after_config_change(decide_for(200, DISABLE))
    assert (decision.verdict, decision.endpoint_feedback.disable) == (Acked(), False)
