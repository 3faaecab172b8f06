"""The end of a value is found whatever msgspec's errors say."""

import json

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.events.value_end import choose_finder, find_value_end

TEXT = st.text('a,:"\\[]{}\n😀', max_size=4)
VALUES = st.recursive(
    st.none() | st.integers() | TEXT, lambda each: st.lists(each) | st.dictionaries(TEXT, each), max_leaves=8
)


def finder_whose_decoder_says(message):
    def decode(text):
        raise msgspec.DecodeError(message)

    return choose_finder(decode)


@given(VALUES, st.sampled_from([b",1]", b":1}", b"]", b"}"]))
def test_a_reworded_error_or_another_offset_changes_nothing(value, rest):
    text = f" {json.dumps(value, ensure_ascii=False)}\n".encode()
    changed = map(finder_whose_decoder_says, ["extra data", "trailing characters (byte 1)"])

    assert {find(memoryview(text + rest)) for find in (find_value_end, *changed)} == {len(text)}


def test_an_error_without_an_offset_falls_back_to_a_scan():
    assert finder_whose_decoder_says("extra data")(memoryview(b'["]",2] ,3]')) == 8


def test_a_value_outside_a_container_is_an_error():
    with pytest.raises(ValueError, match="container"):
        find_value_end(memoryview(b"[1]"))
