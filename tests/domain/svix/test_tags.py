"""Reading a message's tags."""

import pytest

from relay.domain.delivery.headers import vendor_headers
from relay.domain.svix.tags import read_tags, tags_as_headers


def test_tags_are_distinct_and_storable():
    assert read_tags(rb'["a", "b\u0000", "a"]') == ("a", "b\ufffd")


@pytest.mark.parametrize(
    "encoded", [b"null", b'"a"', b"[1e999]", b'["\xff"]', b'["a"' + b',"a"' * 1024 + b"]"], ids=len
)
def test_invalid_tags_count_as_absent(encoded):
    assert read_tags(encoded) == ()


def test_tags_are_not_forwarded():
    assert vendor_headers(tags_as_headers(["a"])) == {}
