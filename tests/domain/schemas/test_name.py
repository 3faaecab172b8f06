"""Parsing schema names and versions."""

import pytest

from relay.domain.schemas.name import (
    InvalidSchemaName,
    SchemaName,
    parse_schema_name,
    parse_schema_pin,
    parse_version,
    pinned_schema,
)


@pytest.mark.parametrize(
    ("text", "event_type", "number"),
    [("invoice.paid/v3", "invoice.paid", 3), ("a/b/v1", "a/b", 1), ("v1/v999999999", "v1", 999_999_999)],
)
def test_name_round_trips(text: str, event_type: str, number: int) -> None:
    assert parse_schema_name(text) == SchemaName(event_type, number)
    assert str(parse_schema_name(text)) == text


@pytest.mark.parametrize(
    "text", ["", "invoice.paid", "v3", "/v3", "invoice.paid/3", "invoice;paid/v3", "a/v0", "a/v03", "a/v1 ", "a/V1"]
)
def test_invalid_name_is_rejected(text: str) -> None:
    with pytest.raises(InvalidSchemaName):
        parse_schema_name(text)


@pytest.mark.parametrize("text", ["", "v", "v0", "v1000000000", "v-1", "v1.0", "v\u0661"])
def test_invalid_version_is_rejected(text: str) -> None:
    with pytest.raises(InvalidSchemaName):
        parse_version(text)


def test_only_a_short_pin_takes_the_events_type() -> None:
    assert pinned_schema(parse_schema_pin("v2"), "a/b") == SchemaName("a/b", 2)
    assert pinned_schema(parse_schema_pin("other/v2"), "a/b") == SchemaName("other", 2)
    assert pinned_schema(None, "a/b") is None


@pytest.mark.parametrize("text", ["", "2", "V2", "v0", "v02", "/v2", "invoice.paid"])
def test_invalid_pin_is_rejected(text: str) -> None:
    with pytest.raises(InvalidSchemaName):
        parse_schema_pin(text)
