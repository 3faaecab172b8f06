"""A model of the SQL function `closing_outcome`."""

from __future__ import annotations

from relay.domain.events.receipt import ReceiptOutcome


def closing_outcome(expected: int, acked: int, *, discarded: int = 0, redriven: bool = False) -> ReceiptOutcome | None:
    """Return the outcome with which a receipt closes, or None if deliveries are still outstanding.

    `expected` is the number of deliveries. An event that matched no rule has none, and its receipt stays open until it
    is routed again or its dead letter is discarded. `discarded` counts discarded dead letters. `redriven` is true if
    any delivery was ever re-driven.
    """
    if acked + discarded < max(expected, 1):
        return None
    if discarded:
        return ReceiptOutcome.CLOSED_INCOMPLETE
    return ReceiptOutcome.DELIVERED_AFTER_REDRIVE if redriven else ReceiptOutcome.DELIVERED
