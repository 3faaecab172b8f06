"""A delivery's statuses and its latency."""

from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeliveryStatus, DeliveryTransition, delivery_seconds
from scripts.docs.state_tables import DELIVERY_TRANSITIONS


def test_documented_lifecycle_has_every_transition() -> None:
    assert {transition for _, transition in DELIVERY_TRANSITIONS} == set(DeliveryTransition)


def test_documented_lifecycle_reaches_every_status() -> None:
    reached = {DeliveryStatus.PENDING}
    for _ in DeliveryStatus:
        reached |= {to for (status, _), to in DELIVERY_TRANSITIONS.items() if status in reached}

    assert reached == set(DeliveryStatus)


@pytest.mark.parametrize(("wait", "latency"), [(None, 60), (45, 15), (90, 0)])
def test_latency_counts_from_the_end_of_a_planned_wait(wait, latency) -> None:
    accepted = datetime(2026, 1, 1, tzinfo=UTC)
    receipt = UUID(int=int(accepted.timestamp() * 1000) << 80)
    scheduled_for = None if wait is None else accepted + timedelta(seconds=wait)
    assert delivery_seconds(receipt, scheduled_for, accepted + timedelta(seconds=60)) == latency
