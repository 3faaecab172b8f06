"""Test the rules of payload filters."""

import json
from dataclasses import replace
from uuid import UUID

import pytest

from relay.domain.events.operational import OPERATIONAL_SOURCE
from relay.domain.events.routing import Rule
from relay.domain.filters.event import MAX_STEPS
from relay.domain.filters.pattern import (
    MAX_BYTES,
    MAX_CONDITIONS,
    MAX_DEPTH,
    InvalidFilter,
    check_filter,
    compile_value,
)
from relay.domain.filters.payload import parse_lazily
from tests.domain.filters.samples import event


def nested(depth):
    return {"a": nested(depth - 1)} if depth else 1


@pytest.mark.parametrize(
    ("field", "matching", "others"),
    [
        ("amount", [150, 150.0, {"$eq": 150}, "150"], [{"$neq": "150"}, {"$neq": 150}, {}, [150], {"x": 1}]),
        ("amount", [{"$gt": 149, "$lt": 151}, {"$gte": 150, "$lte": 150}], [{"$gt": 150}, {"$lt": 150}, {"$lt": "z"}]),
        ("amount", [{"$in": [1, 150]}, {"$nin": [1]}], [{"$in": []}, {"$nin": [150]}, {"$in": 150}, {"$nin": 1}]),
        ("amount", [{"$or": [1, 150]}, {"$not": 1}], [{"$and": [1, 150]}, {"$not": 150}, {"$startsWith": "1"}]),
        ("paid", [True, {"$in": [True]}], [1, {"$eq": 1}, {"$in": [1]}, {"$gte": 0}]),
        ("note", [None, {"$exist": True}, {"$in": [None]}], [False, {"$exist": False}, {"$neq": None}]),
        ("absent", [{"$exist": False}, {"$or": [{"$exist": False}, {"x": 1}]}], [None, {"$exist": True}, {"$neq": 1}]),
        ("absent", [], [{"$nin": [1]}, {"$not": 1}, {"x": {"$exist": False}}]),
        ("email", [{"$in": "@"}, {"$nin": "#"}, {"$gt": "a"}], [{"$in": ["@"]}, {"$nin": "@"}, {"$in": 1}]),
        ("email", [{"$startsWith": ["x", "ada"]}, {"$endsWith": ".com"}], [{"$startsWith": "A"}, {"$endsWith": ["x"]}]),
        ("tags", ["eu", ["eu", "urgent"], [], [{"$startsWith": "ur"}]], ["us", True, ["eu", "us"], {"$eq": "eu"}]),
        ("tags", [{"$in": "eu"}, {"$nin": "us"}, {"$not": "us"}], [{"$in": ["eu"]}, {"$nin": "eu"}, {"$not": "eu"}]),
        ("tags", [{"$eq": ["urgent", "eu", 1]}], [{"$eq": ["eu", "urgent", 1]}, {"$eq": ["urgent", "eu", True]}]),
        ("grid", [3, [[2, 1]]], [4, [[1, 3]]]),
        ("customer", [{}, {"tier": "gold"}, {"$not": {"tier": "free"}}], ["gold", {"tier": "gold", "x": 1}]),
        ("customer", [{"$eq": {"flags": [True], "tier": "gold"}}], [{"$eq": {"flags": [1], "tier": "gold"}}]),
        ("lines", [{"sku": "b", "quantity": {"$gt": 2}}], [{"sku": "a", "quantity": 5}]),
        ("lines", [[{"sku": "a"}, {"quantity": 5}]], [{"$and": [{"sku": "a"}, {"quantity": 5}]}]),
    ],
)
def test_patterns(field, matching, others):
    matched = [each for each in [*matching, *others] if check_filter({"data": {field: each}}).matches(event())]

    lazy = parse_lazily(event().payload, MAX_STEPS)
    matched_lazily = [each for each in [*matching, *others] if compile_value({field: each})(lazy, event())]

    assert json.dumps(matched) == json.dumps(matched_lazily) == json.dumps(matching)


def test_top_level_keys():
    matching = [
        {},
        {"id": "evt-1", "topic": "order.paid", "type": "order.paid", "metadata": {"source": "shop"}},
        {"time": {"$gte": "2026-01-01T00:00:00Z", "$lt": "2026-01-02"}},
        {"$or": [{"id": "other"}, {"data": {"paid": True}}], "$not": {"topic": "x"}},
    ]
    others = [{"$and": [{"id": "evt-1"}, {"topic": "x"}]}, {"$not": {"id": "evt-1"}}]

    assert [each for each in [*matching, *others] if check_filter(each).matches(event())] == matching


@pytest.mark.parametrize("payload", [b"", b"n=1", b'{"n":NaN}', b'"\xff"', b"[[["], ids=range(5))
def test_payload_that_is_not_json_matches_no_data_condition(payload):
    patterns = [{"data": {}}, {"data": {"n": {"$exist": False}}}, {"data": {"$neq": 1}}, {"topic": "order.paid"}]

    assert [check_filter(each).matches(event(payload)) for each in patterns] == [False, False, False, True]


@pytest.mark.parametrize("other", [b"1", b"1e999", b"9" * 5000, rb'"\ud800"'], ids=range(4))
def test_unusual_values_do_not_affect_other_fields(other):
    payload = event(b'{"other":%b,"n":9007199254740993}' % other)

    assert check_filter({"data": {"n": 9007199254740993}}).matches(payload)
    assert not check_filter({"data": {"n": 9007199254740992}}).matches(payload)


def test_filters_share_one_parsed_payload():
    shared = event()

    assert shared.data() is shared.data()


@pytest.mark.parametrize("pattern", ["x", ["x"], {"$in": "x"}, {"sku": "x"}])
def test_event_beyond_work_limit_matches(pattern):
    rejecting = check_filter({"data": pattern})

    assert not rejecting.matches(event([0] * 100, steps_left=MAX_STEPS))
    assert rejecting.matches(event([0] * 100, steps_left=99))


def test_filters_of_one_event_add_up_their_steps():
    shared = event([0] * 100)

    for wanted in ("x", "y"):
        assert not check_filter({"data": wanted}).matches(shared)

    assert shared.steps_used == 200


def test_rule_applies_its_filter():
    plain = Rule(UUID(int=1), "a", "acct_a", ("*",))
    filtered = Rule(UUID(int=2), "b", "acct_a", ("*",), check_filter({"id": "other"}))

    assert (plain.is_conditional, plain.accepts(event())) == (False, True)
    assert (filtered.is_conditional, filtered.accepts(event())) == (True, False)


@pytest.mark.parametrize(("patterns", "accepted"), [(("relay.*",), True), (("*", "*.created", "relay.other"), False)])
def test_operational_event_needs_a_relay_pattern(patterns, accepted):
    operational = replace(event(), type="relay.endpoint.created", source=OPERATIONAL_SOURCE)

    assert Rule(UUID(int=1), "a", "acct_a", patterns).accepts(operational) is accepted


@pytest.mark.parametrize(
    ("pattern", "path"),
    [
        ({"amount": 1}, ("amount",)),
        ({"$or": [{}, 1]}, ("$or", 1)),
        ({"data": {"$or": []}}, ("data", "$or")),
        ({"data": {"$and": {}}}, ("data", "$and")),
        ({"data": {"a": {"$regex": "x"}}}, ("data", "a", "$regex")),
        ({"data": {"$gt": True}}, ("data", "$gt")),
        ({"data": {"$in": [{}]}}, ("data", "$in")),
        ({"data": {"$startsWith": ["a", 1]}}, ("data", "$startsWith")),
        ({"data": {"$exist": 1}}, ("data", "$exist")),
        ({"data": {"a\0": 1}}, ("data", "a\0")),
        ({"data": {"$eq": {"a": ["\ud800"]}}}, ("data", "$eq", "a", 0)),
        ({"data": float("nan")}, ("data",)),
        ({"data": "x" * MAX_BYTES}, ()),
        ({"data": list(range(MAX_CONDITIONS + 1))}, ("data", MAX_CONDITIONS)),
        ({"data": nested(MAX_DEPTH + 1)}, ("data", *"a" * MAX_DEPTH)),
    ],
)
def test_invalid_filter_names_the_place(pattern, path):
    with pytest.raises(InvalidFilter) as raised:
        check_filter(pattern)

    assert raised.value.path == path


@pytest.mark.parametrize("data", [list(range(MAX_CONDITIONS)), nested(MAX_DEPTH), "x" * (MAX_BYTES - 11)], ids=range(3))
def test_filter_at_a_limit_works(data):
    assert check_filter({"data": data}).matches(event(data))


@pytest.mark.parametrize(
    ("value", "matching", "others"),
    [
        ("1234.50", [1234.5, {"$gte": 200}, {"$gte": "200.00"}, {"$in": [1234.5]}], ["1234.5", {"$in": ["1234.5"]}]),
        ("9.99", [{"$eq": 9.99}, {"$lte": 9.99}, {"$neq": "9.990"}], [{"$gte": "200"}, {"$neq": 9.99}]),
        ("-10", [{"$lt": "-9"}, {"$nin": [10]}], [{"$nin": [-10]}, {"$gt": -1}]),
        (0.1, ["0.10", {"$in": ["0.1"]}, {"$lt": "0.10000000000000000001"}], [{"$nin": ["0.1"]}]),
        ("9007199254740993.0", [2**53 + 1, {"$gt": 2**53}], [2**53]),
        ("1E+3", [1000, {"$gt": "999"}], ["1000"]),
        ("007", ["007", {"$lt": "1"}, {"$neq": 7}], [7, {"$gt": 1}]),
        ("1\n", [], [1, {"$gt": 0}]),
        ("NaN", [{"$neq": 1}], [{"$gt": 0}, {"$lt": 0}]),
        ("1", [1], [True, {"$in": [True]}]),
        (["1.0", 2], [1, ["2"], {"$in": 1}, {"$eq": [1, "2"]}], ["1", {"$nin": "2"}]),
        ({"a": "1.0"}, [{"$eq": {"a": 1}}], [{"$eq": {"a": "1"}}]),
    ],
)
def test_number_in_a_string_is_compared_by_value(value, matching, others):
    given = event({"n": value})
    assert [each for each in [*matching, *others] if check_filter({"data": {"n": each}}).matches(given)] == matching
