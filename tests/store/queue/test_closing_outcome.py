"""When a receipt closes, and with which outcome."""

import pytest

from relay.domain.events.receipt import ReceiptOutcome


@pytest.mark.parametrize(
    ("expected", "acked", "discarded", "redriven", "outcome"),
    [
        (3, 0, 0, False, None),
        (3, 2, 0, False, None),
        (3, 3, 0, False, ReceiptOutcome.DELIVERED),
        (3, 2, 0, True, None),
        (3, 3, 0, True, ReceiptOutcome.DELIVERED_AFTER_REDRIVE),
        (3, 1, 1, False, None),
        (3, 2, 1, True, ReceiptOutcome.CLOSED_INCOMPLETE),
        (1, 0, 1, False, ReceiptOutcome.CLOSED_INCOMPLETE),
        pytest.param(0, 0, 0, False, None, id="unrouted"),
        pytest.param(0, 0, 1, False, ReceiptOutcome.CLOSED_INCOMPLETE, id="unrouted and discarded"),
    ],
)
async def test_receipt_closes_when_nothing_is_outstanding(harness, expected, acked, discarded, redriven, outcome):
    found = await harness.value("select closing_outcome($1, $2, $3, $4)", expected, acked, discarded, redriven)
    assert found == outcome
