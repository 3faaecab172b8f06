"""A number in quotes gets a warning that names its field."""

import pytest

from relay.domain.filters.quoted_numbers import quoted_number_warnings


@pytest.mark.parametrize(
    "condition",
    [
        *({operator: "100.5"} for operator in ("$gt", "$gte", "$lt", "$lte", "$eq", "$neq", "$in", "$nin", "$not")),
        "-3",
        ["1e3"],
        {"$in": [1, "2"]},
        {"$or": [{"$lt": 0}, {"$gt": "0.5"}]},
    ],
    ids=str,
)
def test_quoted_number_gets_a_warning(condition):
    (warning,) = quoted_number_warnings({"$or": [{"id": "1"}, {"data": {"order": {"total": condition}}}]})
    assert "data.order.total" in warning


@pytest.mark.parametrize(
    "condition",
    [100, "paid", "01234", "1.2.3", {"$gte": "2026-01-01"}, {"$startsWith": ["4", "5"]}, {"$in": ["100", 100]}],
    ids=str,
)
def test_other_value_gets_no_warning(condition):
    assert quoted_number_warnings({"data": {"total": condition}}) == []


@pytest.mark.parametrize("pattern", [None, {"id": "1042"}, {"time": {"$gte": "2026"}}], ids=str)
def test_only_the_payload_can_have_numbers(pattern):
    assert quoted_number_warnings(pattern) == []
