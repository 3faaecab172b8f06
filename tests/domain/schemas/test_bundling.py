"""Moving a schema and its definitions between documents."""

import jsonschema_rs
import pytest

from relay.domain.schemas.bundling import embed, extract, is_export_of
from relay.domain.schemas.references import DocumentReferences


def component(name):
    return {"$ref": f"#/components/schemas/{name}"}


def imported(document, schema):
    return extract(DocumentReferences(document), schema)


def exported(schema, **taken):
    components = dict(taken)
    return components[embed(components, "a", schema)["$ref"].rpartition("/")[2]], components


def is_valid(components, reference, payload):
    return jsonschema_rs.is_valid({**reference, "components": {"schemas": components}}, payload)


def test_only_reachable_components_are_copied_and_data_is_left_alone():
    node = {
        "properties": {"$ref": component("Node"), "id": component("Other/properties/id")},
        "default": component("X"),
    }
    document = {"components": {"schemas": {"Node": node, "Other": {"properties": {"id": True}}}}}
    copied = {"properties": {"$ref": {"$ref": "#/$defs/Node"}, "id": {"$ref": "#/$defs/id"}}, "default": component("X")}
    assert imported(document, component("Node")) == (
        {"$ref": "#/$defs/Node", "$defs": {"Node": copied, "id": True}},
        [],
    )


def test_discriminator_follows_its_targets_and_missing_ones_are_reported():
    schema = {"oneOf": [component("A"), {"$ref": "b.json"}], "discriminator": {"mapping": {"a": "A", "b": "./b.json"}}}
    copied, unresolved = imported({"components": {"schemas": {"A": {}}}}, schema)
    assert (copied["discriminator"], unresolved) == ({"mapping": {"a": "#/$defs/A"}}, ["b.json"])


@pytest.mark.parametrize(
    ("schema", "valid", "invalid"),
    [
        ({"type": "string", "nullable": True}, None, 1),
        ({"type": "string", "enum": ["a"], "nullable": True}, None, "b"),
        ({"type": "string", "nullable": False}, "a", None),
        ({"minimum": 1, "exclusiveMinimum": True, "maximum": 2, "exclusiveMaximum": False}, 2, 1),
        ({"dependencies": {"a": ["b"]}, "dependentRequired": {"c": ["d"]}}, {"a": 1, "b": 1}, {"c": 1}),
        ({"dependencies": {"a": {"required": ["b"]}}}, {"b": 1}, {"a": 1}),
        ({"items": [], "additionalItems": False}, [], [1]),
        ({"items": [{"type": "string"}], "additionalItems": False}, ["a"], ["a", "b"]),
        ({"items": [{"type": "string"}], "$schema": "http://json-schema.org/draft-07/schema#"}, ["a", 1], [1]),
    ],
)
def test_older_keywords_keep_their_meaning(schema, valid, invalid):
    copied, _ = imported({}, schema)
    assert [jsonschema_rs.is_valid(copied, each) for each in (valid, invalid)] == [True, False]


def test_types_share_a_definition_only_if_it_is_equal():
    components = {}
    kinds = {"a.b": "string", "a.c": "string", "a_b": "integer", "a-b": "null"}
    schema = {"properties": {"total": {"$ref": "#/definitions/Money"}, "parent": {"$ref": "#"}}}
    references = [embed(components, name, schema | {"definitions": {"Money": {"type": kinds[name]}}}) for name in kinds]
    assert [name for name in components if "Money" in name] == ["Money", "ABMoney", "AB2Money"]
    assert [is_valid(components, each, {"parent": {"total": 1}}) for each in references] == [False, False, True, False]


def test_export_is_recognized_unless_it_was_edited():
    copied = {"$ref": "#/$defs/APayload", "$defs": {"APayload": {"type": "object"}}}
    assert [is_export_of("a", copied, {"type": kind}) for kind in ("object", "array")] == [True, False]


def test_schema_that_stands_alone_keeps_its_own_references():
    schema = {"properties": {"parent": {"$ref": "#"}, "total": {"$ref": "#/$defs/Money"}}, "$defs": {"Money": {}}}
    assert imported({"paths": {"/internal": {}}}, schema) == (schema, [])


@pytest.mark.parametrize(
    "reference",
    [
        "#/paths",
        "#/components",
        "#/components/schemas",
        "#/components/schemas/A/properties",
        "#/webhooks/a",
        "#nowhere",
    ],
)
def test_reference_cannot_pull_in_the_document(reference):
    document = {"paths": {}, "webhooks": {"a": {}}, "components": {"schemas": {"A": {"properties": {}}}}}
    copied, unresolved = imported(document, {"$ref": reference})
    assert (list(copied), unresolved) == (["$comment"], [reference])


@pytest.mark.parametrize(
    "reference", ["money.json", "#cents", "#/definitions/Money", "#/paths/~1a/get/parameters/0/schema"]
)
def test_reference_leads_to_any_schema_of_the_document(reference):
    document = {
        "components": {"schemas": {"A": {"$id": "money.json", "$anchor": "cents", "type": "integer"}}},
        "definitions": {"Money": {"type": "integer"}},
        "paths": {"/a": {"get": {"parameters": [{"schema": {"type": "integer"}}]}}},
    }
    assert list(imported(document, {"$ref": reference}).schema["$defs"].values()) == [{"type": "integer"}]


def closed(**properties):
    return {"properties": properties, "required": list(properties), "additionalProperties": False}


def test_export_accepts_unknown_fields_but_keeps_its_conditions():
    schema = {"properties": {"a": closed()}, "unevaluatedProperties": False, "not": closed()}
    assert exported(schema)[0] == {"properties": {"a": {"properties": {}, "required": []}}, "not": closed()}


@pytest.mark.parametrize(
    ("members", "keyword"),
    [
        ([closed(kind={"const": "a"}), closed(kind={"const": "b"})], "oneOf"),
        ([closed(kind={"const": "a"}), closed(kind={"enum": ["a", "b"]})], "anyOf"),
        ([closed(a={}), closed(a={}, b={})], "anyOf"),
    ],
)
def test_export_keeps_one_of_only_if_a_tag_decides(members, keyword):
    assert list(exported({"oneOf": members})[0]) == [keyword]


def test_choice_beside_another_one_still_applies():
    schema = {"oneOf": [{"type": "string"}, {"type": "null"}], "anyOf": [{"type": "null"}, {"type": "integer"}]}
    assert [jsonschema_rs.is_valid(exported(schema)[0], each) for each in (None, "a", 1)] == [True, False, False]


def test_union_that_is_too_deep_to_read_is_still_exported():
    levels = {f"L{n}": {"$ref": f"#/$defs/L{n + 1}"} for n in range(80)} | {"L80": {}}
    union = {"oneOf": [{"$ref": "#/$defs/L0"}], "$defs": levels}
    assert list(exported(union)[0]) == ["anyOf"]
    assert list(exported(union | {"discriminator": "kind"})[0]["discriminator"]["mapping"]) == ["L0"]


def test_discriminator_keeps_its_tags_when_its_members_are_renamed():
    members = {"Card": {"type": "object"}, "Bank": closed(kind={"const": "bank"})}
    schema = {
        "oneOf": [{"$ref": f"#/$defs/{name}"} for name in members],
        "discriminator": {"propertyName": "kind", "defaultMapping": "Card"},
        "$defs": members,
    }
    mapping = {"Card": component("ACard")["$ref"], "bank": component("ABank")["$ref"]}
    assert exported(schema, Card={})[0]["discriminator"] == {"propertyName": "kind", "mapping": mapping}


def test_base_schemas_discriminator_names_a_renamed_heir():
    definitions = {"Base": {"discriminator": {"propertyName": "kind"}}, "Card": {"allOf": [{"$ref": "#/$defs/Base"}]}}
    _, components = exported({"$ref": "#/$defs/Card", "$defs": definitions}, Card={})
    assert components["ABase"]["discriminator"]["mapping"] == {"Card": component("ACard")["$ref"]}
