"""Tests for parsing a source's `type_from` setting."""

import pytest

from relay.domain.events.type_from import (
    UNSUPPORTED_TYPE_FROM,
    InvalidTypeFrom,
    TypeField,
    TypeHeader,
    check_type_from,
    parse_type_from,
    stored_type_from,
)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("header:X-GitHub-Event", TypeHeader("x-github-event")),
        ("body:detail-type", TypeField(("detail-type",))),
        ("body:Records.0.eventName", TypeField(("Records", "0", "eventName"))),
        ("body:/a.b/c~1d~01", TypeField(("a.b", "c/d~1"))),
    ],
)
def test_valid_setting_is_parsed(text, expected) -> None:
    assert parse_type_from(check_type_from(text)) == expected


@pytest.mark.parametrize(
    "text",
    [
        *("", "event", "query:type", "header:", "header: X-Event", "header:Authorization", "header:Relay-Signature"),
        *("body:", "body: event", "body:a..b", "body:$.type", "body:a\0", "body:\ud800", "body:a" + ".a" * 8),
    ],
    ids=ascii,
)
def test_invalid_setting_is_rejected(text) -> None:
    with pytest.raises(InvalidTypeFrom):
        check_type_from(text)


def test_stored_setting_that_does_not_parse_is_marked_as_unsupported():
    assert stored_type_from("body:kind") == TypeField(("kind",))
    assert stored_type_from("cookie:kind") is UNSUPPORTED_TYPE_FROM
