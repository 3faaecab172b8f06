"""Filters read a payload with very many values without building it."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.events.lazy_json import MAX_VALUES, SMALL_BYTES
from relay.domain.filters.event import FilterInput
from relay.domain.filters.missing import missing_field
from relay.domain.filters.pattern import check_filter
from relay.domain.filters.payload import MISSING, LazyObject, parse_lazily, parse_payload
from relay.domain.ids import EPOCH


def test_a_wide_payload_is_filtered_by_its_other_fields():
    rows = b'[{"a":"%b"},{"a":[%b1]}]' % (b"x" * SMALL_BYTES, b"0," * 300)
    body = rb'{"n":1,"wide":[%b0],"odd":["\ud800",1e999],"rows":%b,"n":9007199254740993}' % (b"0," * MAX_VALUES, rows)
    event = FilterInput("", "", "", EPOCH, body)
    beyond_the_work_limit = {"wide": 1}
    matching = [beyond_the_work_limit, {"n": 9007199254740993}, {"rows": {"a": 1}}, {"odd": [{"$gt": 1e308}]}]
    others = [{"n": 1}, {"n": 9007199254740992}, {"rows": {"a": 2}}, {"wide": {"$eq": [0]}}, {"$eq": {"n": 1}}]

    assert [each for each in [*matching, *others] if check_filter({"data": each}).matches(event)] == matching
    assert isinstance(event.data(), LazyObject)


@pytest.mark.parametrize(("text", "value"), [(b"[1]", [1]), (b"[1", MISSING), (b'["\xff"]', MISSING)])
def test_a_long_payload_with_few_values_is_parsed_as_usual(text, value):
    assert parse_payload(text + b"  " * MAX_VALUES, 10) == value


@pytest.mark.parametrize(("wanted", "steps", "is_match"), [(1, 201, True), (2, 201, False), (2, 200, True)])
def test_a_payload_that_is_slow_to_read_lazily_is_built_if_it_fits(wanted, steps, is_match):
    body = b'{"wide":[%b0],"a":%b{"b":"%b"},1%b}' % (b"0," * MAX_VALUES, b"[" * 200, b"x" * 2**20, b"]" * 200)
    pattern = check_filter({"data": {"a": wanted}})

    assert pattern.matches(FilterInput("", "", "", EPOCH, body, steps)) is is_match
    too_wide = FilterInput("", "", "", EPOCH, body, max_values=MAX_VALUES)
    assert (pattern.matches(too_wide), too_wide.undecided) == (True, {pattern.text})


@pytest.mark.parametrize("depth", [1_500, 20_000, 100_000])
def test_a_filter_reads_past_a_deep_field(depth):
    body = b'{"wide":[%b0],"deep":%b%b,"n":1}' % (b"0," * MAX_VALUES, b"[" * depth, b"]" * depth)
    event = FilterInput("", "a", "", EPOCH, body)

    assert [check_filter({"data": {"n": n}}).matches(event) for n in (1, 2)] == [True, False]
    assert not event.undecided


# The parsers' limits depend on the size of the C stack. Skipping a level takes less of it than building one.
@pytest.mark.parametrize("depth", [200_000, 2_000_000], ids=["built", "lazy"])
def test_only_a_filter_that_reads_a_deep_payload_is_undecided(depth):
    body = b'{"n":1,"deep":%b%b}' % (b"[" * depth, b"]" * depth)
    event = FilterInput("", "a", "", EPOCH, body)
    on_payload, on_type = check_filter({"data": {"n": 2}}), check_filter({"type": "b", "data": {"n": 2}})

    assert (on_payload.matches(event), on_type.matches(event)) == (True, False)
    assert (event.undecided, missing_field(on_type, event)) == ({on_payload.text}, ())


PARTS = [r"\ud800", r"\uDC00", r"\uffff", "\uffff", r"\u0000", "\x7f", r"\\", "ud800", "u0000", "d800"]
STRINGS = st.lists(st.sampled_from(PARTS), max_size=5).map("".join)


@given(STRINGS, STRINGS)
def test_a_lazy_read_keeps_unpaired_surrogates(name, value):
    text = f'{{"a":"{value}","{name}":1}}'
    lazy, whole = parse_lazily(text.encode(), 10), json.loads(text)

    for each in ("a", "\uffff", "\x7fd800"):
        assert lazy.get(each, None) == whole.get(each)
