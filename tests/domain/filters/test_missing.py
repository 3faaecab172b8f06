"""Name the field that a filter requires and a payload lacks."""

from datetime import UTC, datetime

import pytest

from relay.domain.filters.event import FilterInput
from relay.domain.filters.missing import missing_field
from relay.domain.filters.pattern import check_filter

PAYLOAD = b'{"amount": 5, "note": null, "customer": {"plan": "free"}, "lines": [{"sku": "a"}]}'


@pytest.mark.parametrize(
    ("pattern", "expected"),
    [
        ({"data": {"ammount": {"$gte": 100}}}, ("ammount",)),
        ({"data": {"amount": 5, "customer": {"plna": "free"}}}, ("customer", "plna")),
        ({"data": {"customer.plan": "free"}}, ("customer.plan",)),
        ({"data": {"data": {"amount": 5}}}, ("data",)),
        ({"data": {"amount": {"$gte": 100}}}, ()),
        ({"data": {"note": "a"}}, ()),
        ({"data": {"refund": {"$exist": False}, "amount": 6}}, ()),
        ({"data": {"$or": [{"total": 6}, {"amount": 6}]}}, ()),
        ({"data": {"lines": {"sku": "b"}}}, ()),
        ({"type": "other"}, ()),
    ],
)
def test_only_a_required_field_is_named(pattern, expected):
    event = FilterInput("evt_1", "invoice.paid", "billing", datetime(2026, 1, 1, tzinfo=UTC), PAYLOAD)
    assert not check_filter(pattern).matches(event)
    assert missing_field(check_filter(pattern), event) == expected
