"""A filter that can never match because of its shape is rejected, with the right form."""

import pytest

from relay.domain.filters.pattern import InvalidFilter, check_filter
from relay.domain.filters.shapes import check_shapes


@pytest.mark.parametrize(
    ("pattern", "path", "remedy"),
    [
        ({"type": ["order.paid", "order.sent"]}, ("type",), "$in"),
        ({"type": "invoice.*"}, ("type",), "$startsWith"),
        ({"topic": {"$nin": ["a", "*.created"]}}, ("topic", "$nin"), "$endsWith"),
        ({"$not": {"type": {"$startsWith": "invoice.*"}}}, ("$not", "type", "$startsWith"), "$startsWith"),
        ({"metadata": {"source": "shop-*"}}, ("metadata", "source"), "$startsWith"),
        ({"topic": []}, ("topic",), "$in"),
        ({"id": {"$eq": ["a"]}}, ("id", "$eq"), "$in"),
        ({"type": {"$neq": ["a"]}}, ("type", "$neq"), "$nin"),
        ({"$not": {"type": ["a"]}}, ("$not", "type"), "$in"),
        ({"$or": [{"id": "a"}, {"type": {"$and": [["a"]]}}]}, ("$or", 1, "type", "$and", 0), "$in"),
        ({"metadata": {"source": ["stripe"]}}, ("metadata", "source"), "$in"),
        ({"time": {"after": "2030"}}, ("time", "after"), "data"),
        ({"time": {"$gt": 1_700_000_000}}, ("time", "$gt"), "T09:05:00Z"),
        ({"type": {}}, ("type",), "data"),
        ({"id": None}, ("id",), "string"),
        ({"metadata": {"plan": "pro"}}, ("metadata", "plan"), "data"),
        ({"metadata": "stripe"}, ("metadata",), "source"),
        ({"metadata": {"$in": ["stripe"]}}, ("metadata", "$in"), "source"),
    ],
)
def test_impossible_shape_is_rejected_but_stays_valid_in_storage(pattern, path, remedy):
    check_filter(pattern)
    with pytest.raises(InvalidFilter) as raised:
        check_shapes(pattern)
    assert raised.value.path == path
    assert remedy in str(raised.value)


@pytest.mark.parametrize(
    "pattern",
    [
        {},
        {"data": {"type": ["a"], "metadata": {"plan": "pro"}}},
        {"type": {"$in": ["a", "b"]}, "topic": {"$startsWith": ["a", "b"]}},
        {"id": "a*", "data": {"type": "*"}},
        {"id": 42, "time": {"$gte": "2030"}},
        {"$or": [{}, {"type": {"$not": "a"}}]},
        {"metadata": {}},
        {"metadata": {"$eq": {"source": "shop"}}},
        {"metadata": {"$not": {"source": {"$nin": ["shop"]}}, "$exist": True}},
    ],
)
def test_possible_shape_is_accepted(pattern):
    assert check_shapes(pattern) is None
