"""The routing index finds every rule that accepts an event, and few others."""

import json
import random
from datetime import UTC, datetime
from uuid import UUID

import pytest

from relay.domain.events.routing import Rule
from relay.domain.filters.event import FilterInput
from relay.domain.filters.index import RuleIndex
from relay.domain.filters.pattern import InvalidFilter, check_filter

NUMBERS = [0, -0.0, "0", 1, 1.0, "1", "1.0", "01", "1e0", 0.1, "0.10", 1e23, int(1e23), 10**23, 10**400, "1e400"]
TIMES = ["2026-01-01T10:00:00Z", "2026-01-01 11:00+01:00", "2026-01-01T10:00:00.5Z"]
SCALARS = [*NUMBERS, *TIMES, True, False, None, "", "a", "A", "true"]
NAMES, CHANNELS = ["x", "y", "data"], ["eu", "us", "v2"]


def rule(pattern=None, channels=()):
    return Rule(UUID(int=0), "name", "tenant", ("*",), pattern and check_filter(pattern), frozenset(channels) or None)


def event(payload, channels=()):
    body = payload if isinstance(payload, bytes) else json.dumps(payload).encode()
    return FilterInput("evt-1", "order.paid", "shop", datetime(2026, 1, 1, tzinfo=UTC), body, channels=channels)


def random_value(rng, depth):
    kind = rng.choice(["scalar", "object", "object", "array"]) if depth else "scalar"
    if kind == "object":
        return {name: random_value(rng, depth - 1) for name in rng.sample(NAMES, rng.randint(0, 3))}
    if kind == "array":
        return [random_value(rng, depth - 1) for _ in range(rng.randint(0, 3))]
    return rng.choice(SCALARS)


def random_pattern(rng, depth):
    kind = rng.choice(["scalar", "operator", "field", "field", "field", "logical", "array"]) if depth else "scalar"
    if kind == "scalar":
        return rng.choice(SCALARS)
    if kind == "operator":
        operand = rng.choice([rng.choice(SCALARS), rng.sample(SCALARS, rng.randint(0, 3)), random_value(rng, 1)])
        return {rng.choice(["$eq", "$in", "$in", "$neq", "$nin", "$gte", "$exist"]): operand}
    parts = [random_pattern(rng, depth - 1) for _ in range(rng.randint(1, 2))]
    if kind == "field":
        return dict(zip(rng.sample(NAMES, len(parts)), parts, strict=True))
    return parts if kind == "array" else rng.choice([{"$and": parts}, {"$or": parts}, {"$not": parts[0]}])


def random_rules(rng, count):
    while count:
        first, second = ({"data": random_pattern(rng, 3)} for _ in range(2))
        other = {"type": "order.paid"}
        pattern = rng.choice([None, first, first, first | other, {"$or": [first, second]}, {"$or": [first, other]}])
        try:
            yield rule(pattern, rng.sample(CHANNELS, rng.choice([0, 0, 1, 2])))
        except InvalidFilter:
            continue
        count -= 1


@pytest.mark.parametrize("seed", range(4))
def test_the_index_agrees_with_trying_every_rule(seed):
    rng = random.Random(seed)
    rules = list(random_rules(rng, 300))
    index, ruled_out, accepted_by_payload = RuleIndex(rules), 0, 0
    for _ in range(200):
        posted = event(random_value(rng, 3), rng.sample(CHANNELS, rng.randint(0, 2)))
        accepting = [position for position, each in enumerate(rules) if each.accepts(posted)]
        candidates = index.candidates(posted)
        assert [position for position in candidates if rules[position].accepts(posted)] == accepting
        ruled_out += len(rules) - len(candidates)
        accepted_by_payload += sum(rules[position].filter is not None for position in accepting)
    assert min(ruled_out, accepted_by_payload) > 1_000


@pytest.mark.parametrize(
    ("condition", "value"),
    [
        (lambda n: f"s{n}", "s7"),
        (lambda n: n, 7),
        (lambda n: n, "7.00"),
        (str, 7),
        (lambda n: {"$eq": n}, 7.0),
        (lambda n: {"$in": [n, f"s{n}"]}, "s7"),
        (lambda n: [f"s{n}"], ["other", "s7"]),
        (lambda n: {"id": n}, [{"id": 7}]),
        (lambda n: {f"s{n}": True}, {"s7": True}),
    ],
    ids=["string", "number", "quoted value", "quoted operand", "$eq", "$in", "tags", "objects", "flags"],
)
def test_only_the_matching_rule_is_a_candidate(condition, value):
    rules = [rule({"data": {"status": "paid", "shop": condition(n)}}, channels=["v1"]) for n in range(50)]
    assert RuleIndex(rules).candidates(event({"status": "paid", "shop": value}, ["v1"])) == [7]


def test_channels_need_no_payload():
    index = RuleIndex([rule(channels=[f"c{n}"]) for n in range(5)] + [rule()])
    assert index.candidates(event(b"[" * 5_000, ["c3"])) == [3, 5]


@pytest.mark.parametrize(
    ("payload", "reads_payload"),
    [(b"[" * 500_000 + b"]" * 500_000, True), (b"[" + b"0," * 600_000 + b"0]", True), (b"{}", False)],
    ids=["deep", "wide", "unread"],
)
def test_a_payload_that_the_index_does_not_read_rules_out_no_filter(payload, reads_payload):
    index = RuleIndex([rule({"data": {"shop": 1}}), rule(channels=["eu"]), rule({"data": {"shop": 2}})])
    assert index.candidates(event(payload), reads_payload=reads_payload) == [0, 2]
