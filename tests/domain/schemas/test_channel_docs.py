"""Choose and change the documentation of a type's channels."""

import pytest

from relay.domain.schemas.channel_docs import (
    MAX_CHANNEL_DOCS_BYTES,
    MAX_DOCUMENTED_CHANNELS,
    choose_channel,
    read_docs,
    with_changes,
)
from relay.domain.schemas.compatibility import removal_warnings


@pytest.mark.parametrize(
    ("channels", "chosen"), [([], None), (["eu"], None), (["2026", "eu"], "2026"), (["2027", "2026", "2028"], "2027")]
)
def test_last_documented_channel_is_chosen(channels, chosen):
    assert choose_channel(["2027", "2026"], channels) == chosen


def test_only_a_schema_or_an_example_replaces_the_entrys_payload():
    docs = read_docs(b'{"a": {"description": "Paid."}, "b": {"example": 0}, "c": {"payload_schema": {"title": "C"}}}')
    assert [each.has_payload for each in docs.values()] == [False, True, True]
    assert read_docs(None) == {}


def test_change_replaces_or_removes_only_its_channels():
    current = {"a": {"example": 1}, "b": {"example": 2, "deprecated": True}, "c": {"example": 3}}
    changes = {"b": {"example": {}, "description": "", "payload_schema": None}, "c": None, "d": None}
    assert with_changes(current, changes) == {"a": {"example": 1}, "b": {"example": {}}}


@pytest.mark.parametrize(
    "current",
    [{str(number): {} for number in range(MAX_DOCUMENTED_CHANNELS)}, {"a": {"example": "x" * MAX_CHANNEL_DOCS_BYTES}}],
    ids=["count", "size"],
)
def test_limits_include_the_unchanged_channels(current):
    with pytest.raises(ValueError, match="at most"):
        with_changes(current, {"new": {}})


@pytest.mark.parametrize(
    ("entry", "warnings"),
    [
        ({}, 0),
        ({"payload_schema": {}}, 1),
        *(({"payload_schema": {}, mark: True}, 0) for mark in ("archived", "deprecated")),
    ],
)
def test_removal_breaks_receivers_of_a_described_type_that_is_not_retired(entry, warnings):
    assert len(removal_warnings("invoice.paid", entry)) == warnings
