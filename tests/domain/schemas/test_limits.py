"""Which JSON Schemas are accepted, and their estimated validation cost."""

import json
import re
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.schemas.limits import (
    MAX_JSON_DEPTH,
    MAX_KEYWORDS,
    MAX_SCHEMA_DEPTH,
    SchemaCost,
    analyze_schema,
)
from relay.domain.schemas.references import InvalidSchema

DIALECT = "https://json-schema.org/draft/2020-12/schema"

TREE = {"type": "object", "properties": {"children": {"type": "array", "items": {"$ref": "#"}}}}


def rejection(schema: object) -> InvalidSchema:
    with pytest.raises(InvalidSchema) as caught:
        analyze_schema(schema)
    return caught.value


def doubling(levels: int, keyword: str = "allOf") -> dict[str, Any]:
    """Build a schema whose expanded size doubles with each level."""
    twice = [{"$ref": "#/$defs/{}"}, {"$ref": "#/$defs/{}"}]
    defs: dict[str, Any] = {}
    for level in range(levels):
        refs = [{"$ref": each["$ref"].format(level + 1)} for each in twice]
        defs[str(level)] = {keyword: refs if keyword == "allOf" else dict(zip("ab", refs, strict=True))}
    return {"$ref": "#/$defs/0", "$defs": {**defs, str(levels): {"type": "string"}}}


@pytest.mark.parametrize("schema", [True, False])
def test_boolean_schemas_are_accepted(schema: bool) -> None:
    assert analyze_schema(schema) == SchemaCost(1, is_bounded=True)


@pytest.mark.parametrize("schema", [None, 1, "x", []])
def test_non_object_schema_is_rejected(schema: object) -> None:
    assert rejection(schema).pointer == ""


def test_weight_counts_keywords_and_values() -> None:
    assert analyze_schema({}).weight == 1
    assert analyze_schema({"type": "object"}).weight == 2
    assert analyze_schema({"enum": [1, {"a": 2}]}).weight == 1 + 4
    assert analyze_schema({"properties": {"a": {"type": "string"}, "b": True}}).weight == 1 + 2 + 1


def test_unreferenced_definition_has_no_weight() -> None:
    assert analyze_schema({"$defs": {"a": {"type": "string"}}}).weight == 1
    assert analyze_schema({"$defs": {"a": {"type": "string"}}, "items": {"$ref": "#/$defs/a"}}).weight == 1 + 2 + 2


def test_pattern_weight_grows_with_repetitions() -> None:
    assert analyze_schema({"pattern": "^a$"}).weight == 1 + 4
    assert analyze_schema({"pattern": "(a{10}){20,}"}).weight == 1 + 13 * 200
    assert analyze_schema({"pattern": "a{1,30}"}).weight == 1 + 8 * 30
    assert analyze_schema({"patternProperties": {"^a{9}": True}}).weight == 1 + 6 * 9 + 1


@pytest.mark.parametrize("schema", [{"$schema": DIALECT}, {"$schema": DIALECT + "#"}])
def test_supported_dialect_may_be_named(schema: object) -> None:
    analyze_schema(schema)


@pytest.mark.parametrize("named", ["http://evil.example.test/meta", "http://json-schema.org/draft-04/schema#", 1])
def test_other_dialects_are_rejected(named: object) -> None:
    assert rejection({"$schema": named}).pointer == "/$schema"


@pytest.mark.parametrize(
    ("wrap", "pointer"),
    [
        (lambda inner: {"$defs": {"a": inner}}, "/$defs/a"),
        (lambda inner: {"properties": {"p/q": {"items": inner}}}, "/properties/p~1q/items"),
        (lambda inner: {"allOf": [True, inner]}, "/allOf/1"),
    ],
)
def test_subschema_with_other_dialect_is_rejected(
    wrap: Callable[[dict[str, object]], dict[str, object]], pointer: str
) -> None:
    """A subschema may name the supported dialect, and data that looks like a schema is not checked."""
    named = {"$schema": "http://json-schema.org/draft-07/schema#"}
    assert rejection(wrap({**named})).pointer == f"{pointer}/$schema"
    analyze_schema(wrap({"$schema": DIALECT}))
    analyze_schema(wrap({"const": named, "enum": [named], "properties": {"$schema": {"type": "string"}}}))


@pytest.mark.parametrize(
    "reference",
    [
        "http://169.254.169.254/latest",
        "http://127.0.0.1:6379/x",
        "file:///etc/passwd",
        "other.json#/a",
        DIALECT,
    ],
)
@pytest.mark.parametrize("keyword", ["$ref", "$dynamicRef"])
def test_external_reference_is_rejected_with_pointer(keyword: str, reference: str) -> None:
    error = rejection({"properties": {"a": {keyword: reference}}})
    assert error.pointer == f"/properties/a/{keyword}"
    assert error.detail != rejection({"$ref": "#/missing"}).detail


@pytest.mark.parametrize("reference", ["#/$defs/x", "#x", "#/properties/a/enum/0", "#/items/1", "#/allOf/7", "#/x/y"])
def test_reference_to_non_schema_is_rejected(reference: str) -> None:
    schema = {"properties": {"a": {"enum": [{}]}}, "allOf": [True], "items": {"not": {"$ref": reference}}}
    assert rejection(schema).pointer == "/items/not/$ref"


def test_reference_must_be_string() -> None:
    assert rejection({"$ref": 1}).pointer == "/$ref"


@pytest.mark.parametrize(
    "reference",
    [
        "#/$defs/a~1b~0%20c",
        "#here",
        "https://example.com/s#/$defs/a~1b~0%20c",
        "https://example.com/s#here",
        "#/allOf/0",
    ],
)
def test_internal_reference_is_accepted(reference: str) -> None:
    schema = {
        "$id": "https://example.com/s",
        "$defs": {"a/b~ c": {"$anchor": "here"}},
        "allOf": [{"type": "object"}, True],
        "items": {"$ref": reference},
    }
    assert analyze_schema(schema).is_bounded


def test_reference_may_target_boolean_schema() -> None:
    assert analyze_schema({"$defs": {"all": True}, "items": {"$ref": "#/$defs/all"}}).is_bounded


def test_only_a_nested_id_keyword_makes_the_cost_unbounded() -> None:
    assert not analyze_schema({"$defs": {"a": {"$id": "https://example.com/a"}}}).is_bounded
    assert analyze_schema({"properties": {"$id": {"type": "string"}}}).is_bounded


@pytest.mark.parametrize(
    "schema",
    [
        {"$ref": "#"},
        {"$id": "file:///etc/passwd", "$ref": "#"},
        {"$defs": {"a": {"$ref": "#/$defs/b"}, "b": {"$ref": "#/$defs/a"}}, "$ref": "#/$defs/a"},
        {"$dynamicAnchor": "n", "allOf": [{"$dynamicRef": "#n"}]},
        {"items": {"anyOf": [{"if": {"$ref": "#/items"}}]}},
        # The path into the cycle descends into the data, but the cycle itself does not.
        {"$defs": {"a": {"items": {"$ref": "#/$defs/b"}, "not": {"$ref": "#/$defs/b"}}, "b": {"$ref": "#/$defs/a"}}},
        {"dependentSchemas": {"a": {"$ref": "#"}}},
    ],
)
def test_cycle_that_consumes_no_data_is_rejected(schema: object) -> None:
    assert rejection(schema).detail == rejection({"not": {"$ref": "#"}}).detail


@pytest.mark.parametrize(
    "schema",
    [
        TREE,
        {"$dynamicAnchor": "node", "properties": {"next": {"$dynamicRef": "#node"}}},
        {"$defs": {"a": {"items": {"$ref": "#/$defs/a"}}}, "not": {"$ref": "#/$defs/a"}, "if": {"$ref": "#/$defs/a"}},
    ],
)
def test_recursive_schema_is_accepted_as_unbounded(schema: object) -> None:
    assert not analyze_schema(schema).is_bounded


@pytest.mark.parametrize("keyword", ["unevaluatedProperties", "unevaluatedItems"])
def test_unevaluated_keywords_are_unbounded(keyword: str) -> None:
    assert not analyze_schema({"allOf": [{keyword: False}]}).is_bounded


@pytest.mark.parametrize("keyword", ["allOf", "properties"])
def test_exponential_references_are_weighed_without_expansion(keyword: str) -> None:
    assert analyze_schema(doubling(10, keyword)).weight > 2**10
    schema = doubling(60, keyword)
    assert len(json.dumps(schema)) < 6000
    error = rejection(schema)
    assert str(MAX_KEYWORDS) in error.detail.replace(",", "")
    assert re.fullmatch(r"/\$defs/[0-9]+(/\w+/\w+)?", error.pointer)


def test_reference_chain_is_limited_in_any_order() -> None:
    def chain(length: int) -> dict[str, Any]:
        return {f"{n:04}": {"items": {"$ref": f"#/$defs/{n + 1:04}"}} for n in range(length)} | {f"{length:04}": {}}

    assert analyze_schema({"$ref": "#/$defs/0000", "$defs": chain(MAX_SCHEMA_DEPTH // 2 - 2)}).is_bounded
    for defs in (chain(1000), dict(reversed(chain(1000).items()))):
        assert str(MAX_SCHEMA_DEPTH) in rejection({"$defs": defs}).detail
        assert str(MAX_SCHEMA_DEPTH) in rejection({"$defs": defs, "$ref": "#/$defs/0000"}).detail


def test_deeply_nested_json_is_rejected() -> None:
    deep: object = 1
    for _ in range(100):
        deep = [deep]
    assert str(MAX_JSON_DEPTH) in rejection({"const": deep}).detail


@pytest.mark.parametrize("schema", [{"properties": []}, {"allOf": {}}, {"items": 1}, {"$defs": 1}, {"pattern": 1}])
def test_malformed_keywords_are_left_to_compiler(schema: object) -> None:
    assert analyze_schema(schema).is_bounded


KEYWORDS = st.sampled_from(["allOf", "items", "properties", "not", "$ref", "$defs", "pattern", "enum", "$id", "x"])
JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.sampled_from(["#", "#/$defs/x", "#/items", "a{2}", "http://x/"]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(KEYWORDS, inner, max_size=4),
    max_leaves=20,
)


@given(JSON)
def test_any_json_is_analyzed_or_rejected(schema: object) -> None:
    with suppress(InvalidSchema):
        assert analyze_schema(schema).weight >= 1
