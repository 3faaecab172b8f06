"""The depth of JSON text is exact, whatever its strings contain."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.events.nesting import MAX_DEPTH, is_too_deep
from relay.domain.schemas.description import is_deeper_than

STRINGS = st.text('[]{}"\\a', max_size=5)
VALUES = st.recursive(STRINGS | st.none(), lambda inner: st.lists(inner) | st.dictionaries(STRINGS, inner))


@given(VALUES, st.integers(0, 5))
def test_the_text_is_as_deep_as_its_value(value, levels):
    assert is_too_deep(json.dumps(value).encode(), levels) == is_deeper_than(value, levels)


@pytest.mark.parametrize(("start", "end"), [(b"[", b"]"), (b'{"]\\"}\\\\":', b"}"), (b"[[],", b",{}]")])
def test_the_limit_is_exact(start, end):
    texts = [start * levels + b"[]" + end * levels for levels in (MAX_DEPTH - 1, MAX_DEPTH)]
    assert [is_too_deep(text) for text in texts] == [False, True]


def test_brackets_in_a_long_string_do_not_count():
    assert not is_too_deep(b'["%b"]' % (b"[" * 200_000))
