"""An event type's schema and example."""

import json

from relay.domain.schemas.description import describe, fits, with_payload_schema


def test_entry_comes_before_its_schema_and_that_before_the_enforced_one():
    schemas, enforced = b'{"9": {}, "10": {"examples": [2]}}', b'{"examples": [3]}'
    assert describe("a.b", b"1", schemas, enforced) == ({"examples": [2]}, 1, None)
    assert describe("a.b", None, schemas, enforced).example == 2
    assert describe("a.b", None, b'{"1": true}', enforced).example == 3
    assert describe("a.b", None, None, None) == (None, None, None)


def test_payload_schema_replaces_only_the_newest_version():
    assert with_payload_schema(b'{"1": true, "2": {}}', {"title": "a"}) == b'{"1":true,"2":{"title":"a"}}'
    assert with_payload_schema(b'{"1": {}}', None) is None


def test_size_and_depth_are_bounded():
    assert [fits(each, 200) for each in ({"a": [1]}, "a" * 200, json.loads("[" * 65 + "]" * 65))] == [
        True,
        False,
        False,
    ]


def test_assembled_example_must_match_the_schema_that_the_validator_would_get():
    schema = b'{"properties": {"id": {"type": "string", "nullable": true, "example": null}}}'
    assert describe("a.b", None, None, schema).must_match == schema
    converted = json.loads(describe("a.b", None, b'{"1": %b}' % schema, b"{}").must_match)
    assert converted["properties"]["id"]["type"] == ["string", "null"]
