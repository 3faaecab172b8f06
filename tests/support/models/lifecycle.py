"""A model of the delivery status changes that SQL statements implement."""

from __future__ import annotations

from relay.domain.delivery.lifecycle import DeliveryStatus, DeliveryTransition
from scripts.docs.state_tables import DELIVERY_TRANSITIONS


class IllegalTransition(ValueError):
    """The transition is not allowed from this status."""


def next_status(status: DeliveryStatus, transition: DeliveryTransition) -> DeliveryStatus:
    """Return the status after a transition, or raise `IllegalTransition`."""
    try:
        return DELIVERY_TRANSITIONS[status, transition]
    except KeyError:
        raise IllegalTransition(f"cannot {transition} a delivery that is {status}") from None
