"""Reading part of a document gives the same values as building it, and takes little memory."""

import json
import tracemalloc

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.events.lazy_json import (
    MAX_VALUES,
    SMALL_BYTES,
    WideContainer,
    child,
    has_too_many_values,
    open_container,
)
from relay.domain.events.unicode import allow_lone_surrogates, find_invalid_utf8
from relay.domain.transformations.body import InvalidBody, encode_body

TEXT = st.text('a,:"\\[]{}\n😀', max_size=4)
VALUES = st.recursive(
    st.none() | st.integers() | TEXT, lambda each: st.lists(each) | st.dictionaries(TEXT, each), max_leaves=8
)
PADDING = b" " * SMALL_BYTES


@given(st.lists(VALUES) | st.dictionaries(TEXT, VALUES), st.integers(1, 60), st.sampled_from([None, 1]))
def test_batches_of_any_size_hold_every_child(document, batch_bytes, indent):
    wide = WideContainer(msgspec.Raw(json.dumps(document, indent=indent)), batch_bytes)

    assert sum(map(len, wide.batches())) == len(document)
    for step, value in document.items() if isinstance(document, dict) else enumerate(document):
        assert json.loads(bytes(child(wide, str(step)))) == value
    assert not any(child(wide, step) for step in ("absent", '"absent"', str(len(document))))


def test_a_wide_container_finds_a_quoted_name_and_no_element_past_its_end():
    assert bytes(child(WideContainer(msgspec.Raw(rb'{"a":1,"\"b":2}'), 1), '"b')) == b"2"
    assert not child(WideContainer(msgspec.Raw(b"[1,2]"), 1), "2")


@pytest.mark.parametrize("siblings", [0, 1_000])
@pytest.mark.parametrize("value", [b"9" * 5000, b"1.10e999", rb'"\u0041\\"', b"[" * 99 + b"]" * 99], ids=range(4))
def test_the_last_duplicate_is_read_as_it_was_written(siblings, value):
    others = b"".join(b'"%d":0,' % each for each in range(siblings))

    assert bytes(child(open_container(rb' {"a":1,%b"\u0061" : %b%b} ' % (others, value, PADDING)), "a")) == value
    assert bytes(child(open_container(b"[%b%b%b]" % (b"0," * siblings, value, PADDING)), str(siblings))) == value


@pytest.mark.parametrize("text", [b"1", b"[1,]", b'{"a":1', b"[1]]", b""])
def test_a_large_text_must_be_a_valid_container(text):
    with pytest.raises(msgspec.DecodeError):
        open_container(text + PADDING)


@pytest.mark.parametrize(("whole", "each"), [(b"[%b7]", b"%d,"), (b'{%b"50000":7}', b'"%d":0,')])
def test_reading_one_child_does_not_build_its_siblings(whole, each):
    text = whole % b"".join(each % index for index in range(50_000))
    open_container(text)  # The first call compiles a pattern.
    tracemalloc.start()
    try:
        assert bytes(child(open_container(text), "50000")) == b"7"
        assert tracemalloc.get_traced_memory()[1] < len(text)
    finally:
        tracemalloc.stop()


def test_punctuation_in_strings_is_not_counted():
    text = json.dumps(['",\\' * SMALL_BYTES, {"a": 1}]).encode()

    assert [has_too_many_values(text, limit) for limit in (3, 4, len(text))] == [True, False, False]


@pytest.mark.parametrize(("ending", "offset"), [(b"", None), (b"\xff", 21), (b"\xf0\x9f", 21)])
def test_characters_can_span_the_parts_of_a_utf8_check(ending, offset):
    assert {find_invalid_utf8("aé😀".encode() * 3 + ending, size) for size in range(4, 12)} == {offset}


def test_a_scripts_wide_output_is_not_built_for_a_form():
    with pytest.raises(InvalidBody):
        encode_body(b'{"a":[%b0]}' % (b"0," * MAX_VALUES), "application/x-www-form-urlencoded")


@pytest.mark.parametrize("text", [rb'"\ud800' + b'\0"', rb'["\ud800"]'])
def test_allowing_lone_surrogates_allows_no_other_error(text):
    with pytest.raises(msgspec.DecodeError):
        allow_lone_surrogates(msgspec.json.Decoder(str).decode)(text)


def test_an_allowed_lone_surrogate_is_read_as_a_noncharacter():
    assert allow_lone_surrogates(msgspec.json.decode)(rb'"\ud800\\ud800\ud83d\ude00"') == "\uffff\\ud800😀"
