"""Reading a message's tags."""

import pytest

from relay.domain.delivery.headers import vendor_headers
from relay.domain.svix.tags import TOO_LARGE, read_tags, tags_as_headers


def test_tags_are_distinct_and_storable():
    assert read_tags(rb'["a", "b\u0000", "a"]') == ("a", "b\ufffd")


@pytest.mark.parametrize(
    ("encoded", "tags"),
    [
        (b"null", ()),
        (b'"a"', ("a",)),
        (b'["a", 42, null, 1e999, {"b":1}]', ("a", "42", "1e999", '{"b":1}')),
        (b'["a", "\xff"]', ("a", '"\ufffd"')),
    ],
)
def test_any_value_is_kept_as_text(encoded, tags):
    assert read_tags(encoded) == tags


def test_oversized_tags_are_marked():
    assert read_tags(b'["a"' + b',"a"' * 1024 + b"]") == (TOO_LARGE,)


def test_tags_are_not_forwarded():
    assert vendor_headers(tags_as_headers(["a"])) == {}
