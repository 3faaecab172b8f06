"""Encoding stream entries and parsing the replies of each server version."""

import pytest

from relay.broker.entries import FIELD, Entries, encode_ids, parse_xautoclaim, parse_xreadgroup
from relay.broker.interface import Message
from tests.broker.backends import ids

ENCODED = (FIELD, encode_ids(ids(2)))
MESSAGE = Message("5-1", tuple(ids(2)))


def test_delivery_is_encoded_as_sixteen_bytes() -> None:
    assert encode_ids(ids(50)) == b"".join(number.to_bytes(16, "big") for number in range(1, 51))


def test_timed_out_read_has_no_entries() -> None:
    assert parse_xreadgroup(None) == parse_xreadgroup([]) == Entries()


def test_encoded_ids_round_trip() -> None:
    assert parse_xreadgroup([(b"relay.deliveries", [(b"5-1", ENCODED)])]) == Entries((MESSAGE,))


@pytest.mark.parametrize(
    "fields",
    [
        None,  # The entry was deleted while pending.
        (),
        (b"ids",),
        (b"payload", ENCODED[1]),
        (b"ids", b""),
        (b"ids", ENCODED[1][:-1]),
        (b"ids", ENCODED[1] * 26),
        (*ENCODED, b"more", b""),
    ],
    ids=["nil", "none", "half", "other", "empty", "torn", "long", "two"],
)
def test_foreign_entries_are_reported_as_invalid(fields: tuple[bytes, ...] | None) -> None:
    assert parse_xreadgroup([(b"s", [(b"5-0", fields), (b"5-1", ENCODED)])]) == Entries((MESSAGE,), ("5-0",))


def test_two_element_xautoclaim_reply_is_parsed() -> None:
    """Before Redis 7.0, deleted entries appear as nil."""
    assert parse_xautoclaim((b"0-0", [None, (b"5-1", ENCODED)])) == (b"0-0", Entries((MESSAGE,)))


def test_three_element_xautoclaim_reply_is_parsed() -> None:
    """Since Redis 7.0, the third element lists deleted entries."""
    assert parse_xautoclaim((b"9-0", [(b"5-1", ENCODED)], [b"5-0"])) == (b"9-0", Entries((MESSAGE,)))
