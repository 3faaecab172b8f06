"""The reader of a schema's alternatives."""

import jsonschema_rs
import pytest

from relay.domain.schemas.alternatives import Reader, TooComplex
from relay.domain.schemas.marks import hiding_mark, marked_fields
from relay.domain.schemas.references import References
from relay.domain.schemas.type_names import named_types
from relay.domain.schemas.values import key_of, parse_schema, type_of

DRAFT_07 = {"$schema": "http://json-schema.org/draft-07/schema#"}
DRAFT_2019 = {"$schema": "https://json-schema.org/draft/2019-09/schema"}
INTEGER, STRING = {"type": "integer"}, {"type": "string"}
SAMPLES = {"object": {}, "array": [], "string": "a", "integer": 1, "number": 1.5, "boolean": True, "null": None}


def read(schema):
    return Reader(References(schema)).read([schema])


@pytest.mark.parametrize(
    "schema",
    [
        {"anyOf": [INTEGER, {"type": ["string", "null"]}]},
        {"allOf": [{"type": ["number", "string"]}, INTEGER]},
        {"type": ["string", "null"], "enum": ["a", 1]},
        {"$ref": "#a", "$defs": {"a": INTEGER | {"$anchor": "a"}}},
        {"$ref": "#/$defs/a~1b%20c", "$defs": {"a/b c": INTEGER}},
        {"$ref": "#/shared/0", "shared": [INTEGER]},
        {"$ref": "a", "$defs": {"n": STRING, "a": {"$id": "a", "$ref": "#/$defs/n", "$defs": {"n": INTEGER}}}},
        DRAFT_07 | {"$ref": "#a", "type": "string", "definitions": {"a": INTEGER | {"$id": "#a"}}},
        {
            "$id": "https://example.com/outer",
            "$ref": "inner",
            "$defs": {
                "override": INTEGER | {"$dynamicAnchor": "item"},
                "inner": {"$id": "inner", "$dynamicRef": "#item", "$defs": {"item": {"$dynamicAnchor": "item"}}},
            },
        },
    ],
)
def test_alternatives_have_the_types_that_the_validator_accepts(schema):
    alternatives = read(schema)
    for name, sample in SAMPLES.items():
        assert any(each.can_be(name) for each in alternatives) == jsonschema_rs.is_valid(schema, sample), name


def test_recursive_reference_leads_to_the_root():
    schema = DRAFT_2019 | {"$recursiveAnchor": True, "type": "array", "items": {"$recursiveRef": "#"}}
    reader = Reader(References(schema))
    (root,) = reader.read([schema])
    assert [each.type for each in reader.read(root.item(0))] == ["array"]


def test_map_of_one_part_narrows_the_fields_of_another():
    schema = {"allOf": [{"additionalProperties": INTEGER}, {"properties": {"a": {"minimum": 1}}}]}
    assert read(schema)[0].fields == {"a": [{"minimum": 1}, INTEGER]}


def test_reference_without_a_target_stays_unread():
    (alternative,) = read({"type": "string", "$ref": "other.json"})
    assert (alternative.type, [each.keyword for each in alternative.unread]) == ("string", ["$ref"])


def test_work_is_bounded():
    schema = {"anyOf": [{"const": n} for n in range(100)]}
    with pytest.raises(TooComplex):
        Reader(References(schema), max_steps=100).read([schema])


def test_numbers_of_any_size_are_compared_exactly():
    one, same, close, long, tiny = parse_schema(b"[1, 1.0, 1.00000000000000001, %b, 1e-%b]" % (b"9" * 5000, b"9" * 30))
    assert key_of({"a": [one]}) == key_of({"a": [same]}) != key_of({"a": [close]})
    assert [type_of(each) for each in (same, close, long, tiny)] == ["integer", "number", "integer", "number"]


@pytest.mark.parametrize(
    ("field", "types"),
    [
        ({"const": "a"}, ["a"]),
        ({"allOf": [{"enum": ["a", "b"]}, {"const": "a"}]}, ["a"]),
        ({"anyOf": [{"enum": ["a", "b"]}, {"type": "null"}]}, ["a", "b"]),
        ({"anyOf": [{"const": "a"}, STRING]}, []),
        ({"const": 1}, []),
        ({"enum": [f"t{n}" for n in range(100_001)]}, []),
    ],
)
def test_named_types(field, types):
    assert named_types({"properties": {"type": field}}, "type") == types


def test_mark_in_a_member_of_a_fields_union_is_listed():
    field = {"anyOf": [{"type": "number", "x-internal": True}, {"type": "null"}]}
    assert marked_fields({"properties": {"margin": field}}) == ["margin"]


def test_only_marked_fields_are_listed():
    fields = {"a": {"x-internal": True}, "b": {"x-internal": False}, "c": True}
    assert marked_fields({"x-internal": True, "items": {"properties": fields}}) == ["a"]
    assert hiding_mark({"x-hidden": True}) == "x-hidden"
    assert hiding_mark(True) is None
