"""Filters read a payload with very many values without building it."""

import pytest

from relay.domain.events.lazy_json import MAX_VALUES, SMALL_BYTES
from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import check_filter
from relay.domain.filters.payload import MISSING, LazyObject, WorkLimitExceeded, parse_lazily, parse_payload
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


def test_reading_the_same_text_again_counts_as_work():
    text = b"[[%b]]" % (b" " * 1_000)
    outer = parse_lazily(text, 10, max_read_bytes=2_500)

    assert [len(each) for each in outer] == [0]
    with pytest.raises(WorkLimitExceeded):
        len(next(iter(outer)))
