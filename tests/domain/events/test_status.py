"""The statuses of events and deliveries."""

import pytest

from relay.domain.events.status import classify_delivery, classify_event


@pytest.mark.parametrize(
    ("state", "reason", "outcome", "is_event_canceled", "expected"),
    [
        ("dead", "exhausted", None, False, "dead"),
        ("delivered", None, "closed_incomplete", True, "delivered"),
        ("discarded", "exhausted", "closed_incomplete", False, "discarded"),
        ("discarded", "exhausted", "closed_incomplete", True, "canceled"),
        ("discarded", "exhausted", "expired", False, "expired"),
        ("discarded", "erased", "closed_incomplete", False, "erased"),
    ],
)
def test_delivery_status(state, reason, outcome, is_event_canceled, expected):
    assert classify_delivery(state, reason, outcome=outcome, is_event_canceled=is_event_canceled) == expected


@pytest.mark.parametrize(
    ("states", "outcome", "expected"),
    [
        ("", None, "dead"),
        ("", "no_subscribers", "no_subscribers"),
        ("", "closed_incomplete", "discarded"),
        ("delivered scheduled", None, "scheduled"),
        ("scheduled pending discarded", None, "pending"),
        ("pending retrying", None, "retrying"),
        ("dead retrying", None, "dead"),
        ("delivered discarded", "closed_incomplete", "discarded"),
        ("delivered discarded", "expired", "expired"),
        ("delivered canceled", "closed_incomplete", "partly_canceled"),
        ("delivered canceled", "delivered", "delivered"),
        ("canceled", "closed_incomplete", "canceled"),
        ("canceled replaced", "closed_incomplete", "replaced"),
    ],
)
def test_event_status_follows_its_deliveries(states, outcome, expected):
    assert classify_event(states.split(), outcome=outcome, is_canceled=False, is_erased=False) == expected


@pytest.mark.parametrize(("state", "expected"), [("delivered", "delivered"), ("discarded", "erased")])
def test_erasure_shows_only_if_it_stopped_the_event(state, expected):
    assert classify_event([state], outcome="closed_incomplete", is_canceled=False, is_erased=True) == expected


def test_canceled_event_is_canceled_even_if_it_arrived():
    assert classify_event(["delivered"], outcome="delivered", is_canceled=True, is_erased=False) == "canceled"
