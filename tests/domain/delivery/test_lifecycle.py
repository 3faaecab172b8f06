"""The delivery state machine."""

from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.delivery.lifecycle import DeliveryStatus, DeliveryTransition, delivery_seconds
from scripts.docs.state_tables import DELIVERY_TRANSITIONS
from tests.support.models.lifecycle import IllegalTransition, next_status

PENDING, IN_FLIGHT = DeliveryStatus.PENDING, DeliveryStatus.IN_FLIGHT
DELIVERED, DEAD, VOID = DeliveryStatus.DELIVERED, DeliveryStatus.DEAD, DeliveryStatus.VOID

LIFECYCLE = """
    pending   + claim     = in_flight
    pending   + ack       = delivered
    pending   + bury      = dead
    pending   + redrive   = pending
    pending   + void      = void
    in_flight + hand_back = pending
    in_flight + reap      = pending
    in_flight + receive   = in_flight
    in_flight + ack       = delivered
    in_flight + retry     = pending
    in_flight + bury      = dead
    in_flight + redrive   = pending
    in_flight + void      = void
    delivered + redrive   = pending
    dead      + ack       = delivered
    dead      + redrive   = pending
    void      + revive    = pending
"""


def test_table_has_exactly_these_transitions() -> None:
    rows = [line.split() for line in LIFECYCLE.strip().splitlines()]

    assert {(status, transition): to for status, _, transition, _, to in rows} == {
        (status.value, transition.value): to.value for (status, transition), to in DELIVERY_TRANSITIONS.items()
    }


def test_every_transition_is_used() -> None:
    assert {transition for _, transition in DELIVERY_TRANSITIONS} == set(DeliveryTransition)


def test_every_status_is_reachable_from_pending() -> None:
    reached = {PENDING}
    for _ in DeliveryStatus:
        reached |= {to for (status, _), to in DELIVERY_TRANSITIONS.items() if status in reached}

    assert reached == set(DeliveryStatus)


def test_only_redrive_leaves_delivered() -> None:
    assert [transition for status, transition in DELIVERY_TRANSITIONS if status is DELIVERED] == [
        DeliveryTransition.REDRIVE
    ]


def test_only_redrive_or_revive_requeues_dead_or_void() -> None:
    back = {
        transition
        for (status, transition), to in DELIVERY_TRANSITIONS.items()
        if status in {DEAD, VOID} and to in {PENDING, IN_FLIGHT}
    }

    assert back == {DeliveryTransition.REDRIVE, DeliveryTransition.REVIVE}


def test_every_status_except_void_can_be_redriven() -> None:
    assert {status for status, transition in DELIVERY_TRANSITIONS if transition is DeliveryTransition.REDRIVE} == set(
        DeliveryStatus
    ) - {VOID}


@settings(max_examples=25)
@given(st.lists(st.sampled_from(DeliveryTransition), max_size=30))
def test_no_sequence_sends_unclaimed_or_gets_stuck(transitions: list[DeliveryTransition]) -> None:
    """For any sequence, each send follows a claim and the delivered status stays reachable."""
    status, claimed = PENDING, False
    for transition in transitions:
        if (status, transition) not in DELIVERY_TRANSITIONS:
            continue
        claimed = transition in {DeliveryTransition.CLAIM, DeliveryTransition.RECEIVE}
        status = next_status(status, transition)
        assert (status is IN_FLIGHT) == claimed
    assert DELIVERED in reachable(status)


def reachable(status: DeliveryStatus) -> set[DeliveryStatus]:
    """Return every status that some sequence of transitions leads to."""
    seen = {status}
    while True:
        more = {to for (start, _), to in DELIVERY_TRANSITIONS.items() if start in seen} - seen
        if not more:
            return seen
        seen |= more


def test_only_claim_enters_in_flight() -> None:
    assert {
        transition
        for (status, transition), to in DELIVERY_TRANSITIONS.items()
        if to is IN_FLIGHT and status is not IN_FLIGHT
    } == {DeliveryTransition.CLAIM}


def test_illegal_transition_error_names_status_and_transition() -> None:
    for status in DeliveryStatus:
        for transition in DeliveryTransition:
            if (status, transition) in DELIVERY_TRANSITIONS:
                assert next_status(status, transition) is DELIVERY_TRANSITIONS[status, transition]
            else:
                with pytest.raises(IllegalTransition, match=f"(?=.*{status})(?=.*{transition})"):
                    next_status(status, transition)


@pytest.mark.parametrize(("wait", "latency"), [(None, 60), (45, 15), (90, 0)])
def test_latency_counts_from_the_end_of_a_planned_wait(wait, latency) -> None:
    accepted = datetime(2026, 1, 1, tzinfo=UTC)
    receipt = UUID(int=int(accepted.timestamp() * 1000) << 80)
    scheduled_for = None if wait is None else accepted + timedelta(seconds=wait)
    assert delivery_seconds(receipt, scheduled_for, accepted + timedelta(seconds=60)) == latency
