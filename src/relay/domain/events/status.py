"""The statuses of events and deliveries, which every list, filter, panel and command shows.

A delivery's status is its `DeliveryState`, except that it says why a delivery was given up. An event's status follows
from the states of its deliveries.
"""

from collections.abc import Collection
from enum import StrEnum

from relay.domain.delivery.lifecycle import OPEN_STATES, DeadReason, DeliveryState
from relay.domain.events.receipt import ReceiptOutcome


class ShownStatus(StrEnum):
    """The status of an event or a delivery. Only an event can have the last two."""

    SCHEDULED = "scheduled"
    PENDING = "pending"
    RETRYING = "retrying"
    DELIVERED = "delivered"
    DEAD = "dead"
    DISCARDED = "discarded"
    CANCELED = "canceled"
    REPLACED = "replaced"
    ERASED = "erased"
    EXPIRED = "expired"
    PARTLY_CANCELED = "partly_canceled"
    NO_SUBSCRIBERS = "no_subscribers"


_UNSENT = {DeliveryState.CANCELED, DeliveryState.REPLACED}
_FINISHED = {DeliveryState.DELIVERED, *_UNSENT}


def classify_delivery(state: str, reason: str | None, *, outcome: str | None, is_event_canceled: bool) -> ShownStatus:
    """Return the status for a delivery's `state` and dead-letter `reason`, and its receipt's `outcome`."""
    if state != DeliveryState.DISCARDED:
        return ShownStatus(state)
    if is_event_canceled:
        return ShownStatus.CANCELED
    if reason == DeadReason.ERASED:
        return ShownStatus.ERASED
    return ShownStatus.EXPIRED if outcome == ReceiptOutcome.EXPIRED else ShownStatus.DISCARDED


def classify_event(states: Collection[str], *, outcome: str | None, is_canceled: bool, is_erased: bool) -> ShownStatus:
    """Return the status for the states of an event's deliveries, and its receipt's `outcome`."""
    if is_canceled:
        return ShownStatus.CANCELED
    if states and _FINISHED.issuperset(states):
        return _classify_finished(states, outcome)
    if is_erased:
        return ShownStatus.ERASED
    if outcome is None:
        # An open event without deliveries matched no endpoint, and is itself a dead letter.
        most_urgent = next((state for state in reversed(OPEN_STATES) if state in states), DeliveryState.DEAD)
        return ShownStatus(most_urgent)
    if outcome == ReceiptOutcome.NO_SUBSCRIBERS:
        return ShownStatus.NO_SUBSCRIBERS
    return ShownStatus.EXPIRED if outcome == ReceiptOutcome.EXPIRED else ShownStatus.DISCARDED


def _classify_finished(states: Collection[str], outcome: str | None) -> ShownStatus:
    if DeliveryState.DELIVERED not in states:
        return ShownStatus.REPLACED if DeliveryState.REPLACED in states else ShownStatus.CANCELED
    # Only a user's cancellation makes a receipt incomplete. A script's does not, and neither does a replacement.
    is_partial = outcome == ReceiptOutcome.CLOSED_INCOMPLETE and DeliveryState.CANCELED in states
    return ShownStatus.PARTLY_CANCELED if is_partial else ShownStatus.DELIVERED
