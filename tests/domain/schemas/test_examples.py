"""The example that is found in a schema, or assembled from it."""

import jsonschema_rs
import pytest

from relay.domain.schemas.examples import example_of

STRING, INTEGER, NUMBER = ({"type": name} for name in ("string", "integer", "number"))
PATTERN = STRING | {"pattern": "^in_"}


def requiring(field):
    return {"properties": {"id": {"example": 7}, "a": field}, "required": ["a"]}


def test_example_is_assembled_from_the_fields():
    required = {
        "at": {"type": "string", "format": "date"},
        "meta": {"type": "object"},
        "children": {"type": "array", "items": {"$ref": "#"}},
        "parent": {"anyOf": [{"$ref": "#"}, {"type": "null"}]},
        "tags": {"type": "array", "items": {"enum": ["a", "b"]}},
    }
    optional = {"id": {"example": 7}, "type": {"const": "a"}, "note": {"type": "string"}}
    schema = {"allOf": [{"properties": optional}], "properties": required, "required": list(required)}
    expected = {"id": 7, "type": "a", "at": "2025-01-01", "meta": {}, "children": [], "parent": None, "tags": ["a"]}
    assert example_of(schema) == (expected, True)


def test_own_example_is_used_as_it_is():
    assert example_of({"$ref": "#/$defs/a", "$defs": {"a": {"examples": [1]}}}) == (1, False)


def test_base_schemas_example_is_completed():
    base = {"properties": {"id": STRING, "type": STRING}, "example": {"id": "ev_1", "type": "other"}}
    schema = {"allOf": [base, {"properties": {"type": {"const": "a"}, "n": INTEGER}, "required": ["n"]}]}
    assert example_of(schema) == ({"id": "ev_1", "type": "a", "n": 0}, True)


@pytest.mark.parametrize(
    ("field", "value"),
    [
        (INTEGER | {"minimum": -9007199254740991, "maximum": 9007199254740991}, 0),
        (INTEGER | {"exclusiveMinimum": 0}, 1),
        (INTEGER | {"exclusiveMaximum": 0}, -1),
        (INTEGER | {"minimum": 7, "multipleOf": 5}, 10),
        (NUMBER | {"exclusiveMinimum": 0, "exclusiveMaximum": 1}, 0.5),
        (NUMBER | {"exclusiveMinimum": 0, "multipleOf": 0.01}, 0.01),
        (INTEGER | {"default": 3}, 3),
        (STRING | {"minLength": 8, "format": "password"}, "stringxx"),
        (STRING | {"maxLength": 3}, "str"),
        ({"type": "boolean"}, False),
        ({"enum": ["a", "b"], "examples": ["b"]}, "b"),
        ({"anyOf": [PATTERN, {"type": "null"}]}, None),
        ({"anyOf": [INTEGER, STRING | {"example": "a"}]}, "a"),
        ({"type": "array", "items": PATTERN}, []),
        ({"type": "array", "items": INTEGER, "minItems": 2}, [0, 0]),
        ({"type": "array", "prefixItems": [INTEGER, STRING]}, [0, "string"]),
    ],
)
def test_required_field_gets_an_ordinary_valid_value(field, value):
    example = example_of(requiring(field)).value
    assert example["a"] == value
    assert jsonschema_rs.is_valid(requiring(field), example)


@pytest.mark.parametrize("name", ["date-time", "date", "time", "duration", "ipv4", "ipv6", "email", "uri", "uuid"])
def test_placeholder_has_its_format(name):
    schema = requiring(STRING | {"format": name})
    assert jsonschema_rs.is_valid(schema, example_of(schema).value, validate_formats=True)


LEVELS = {str(n): {"properties": {f"f{i}": {"$ref": f"#/$defs/{n + 1}"} for i in range(9)}} for n in range(9)}
for level in LEVELS.values():
    level["required"] = list(level["properties"])


@pytest.mark.parametrize(
    "schema",
    [
        {"properties": {"a": STRING}, "required": ["a"]},
        {"$ref": "#/$defs/0", "$defs": LEVELS | {"9": {"example": 1}}},
        {"properties": {name: {"example": "a" * 30_000} for name in "abc"}},
        requiring({"$ref": "#"}),
        requiring({"type": "array", "items": False, "minItems": 1}),
        requiring({"type": "array", "minItems": 10**12}),
        requiring(STRING | {"minLength": 10**12}),
    ],
)
def test_schema_without_examples_or_with_a_huge_one_has_none(schema):
    assert example_of(schema).value is None


def test_listed_value_is_the_fields_default():
    kind = {"enum": ["invoice.paid", "order.sent"], "default": "order.sent"}
    schema = {"properties": {"type": kind, "id": {"example": 1}}, "required": ["type"]}
    assert example_of(schema).value == {"type": "order.sent", "id": 1}


def test_member_of_a_union_that_another_extends_is_preferred():
    price = {"properties": {"amount": {"example": 5}}, "required": ["amount"]}
    legacy = {"properties": {"amount": {"example": 5}, "legacy": {"const": True}}, "required": ["amount", "legacy"]}
    assert example_of({"oneOf": [legacy, price]}).value == {"amount": 5}


def test_extended_member_of_a_union_is_used_if_only_it_has_an_example():
    price = {"properties": {"amount": {"type": "integer"}}, "required": ["amount"]}
    legacy = {"properties": {"amount": {"example": 5}, "legacy": {"const": True}}, "required": ["amount", "legacy"]}
    assert example_of({"anyOf": [legacy, price]}).value == {"amount": 5, "legacy": True}


def event(type_schema):
    return {"properties": {"id": {"example": 7}, "type": type_schema}, "required": ["type"]}


@pytest.mark.parametrize(
    "schema",
    [
        event({"enum": ["order.made", "order.sent"], "example": "order.made"}),
        event({"anyOf": [{"const": "order.made"}, {"const": "order.sent"}]}),
        {"oneOf": [event({"const": "order.made"}), event({"const": "order.sent"})]},
    ],
)
def test_example_from_a_shared_schema_has_its_own_type(schema):
    assert example_of(schema, "order.sent").value == {"id": 7, "type": "order.sent"}
    assert example_of(schema, "other").value == {"id": 7, "type": "order.made"}
