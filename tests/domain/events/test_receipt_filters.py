"""The filters of a list of events that cannot be combined."""

import pytest

from relay.domain.events.receipt_filters import are_contradictory


@pytest.mark.parametrize(
    ("state", "endpoint", "delivery_state", "expected"),
    [
        ("not_sent", "ledger", None, True),
        ("not_sent", None, "dead", True),
        ("not_sent", None, None, False),
        ("failed", "ledger", "dead", False),
        (None, "ledger", "dead", False),
    ],
)
def test_only_events_that_were_not_sent_exclude_filters_on_deliveries(state, endpoint, delivery_state, expected):
    assert are_contradictory(state, endpoint, delivery_state) is expected
