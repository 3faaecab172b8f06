"""The catalog's table of a schema's fields."""

import json

import pytest

from relay.domain.schemas.fields import MAX_DEPTH, MAX_FIELDS, MAX_VALUES, field_paths, field_table


def table(schema):
    return field_table(json.dumps(schema).encode())


def rows(schema):
    return [(each.parent + each.name, each.type, each.is_required) for each in table(schema).fields]


def test_references_arrays_and_combinations_are_followed():
    line = {"$ref": "#/$defs/a~1b"}
    schema = {
        "$defs": {"a/b": {"type": "object", "properties": {"sku": {"type": "string"}}, "required": ["sku"]}},
        "properties": {"lines": {"type": "array", "items": line}, "gift": {"anyOf": [line, {"type": "null"}]}},
        "allOf": [{"required": ["lines"]}],
        "oneOf": [{"properties": {name: True}, "required": [name]} for name in ("card", "iban")],
    }
    assert rows(schema) == [
        ("lines", "array of object", True),
        ("lines[].sku", "string", True),
        ("gift", "object or null", False),
        ("gift.sku", "string", True),
        ("card", "", False),
        ("iban", "", False),
    ]
    assert table(schema).is_whole


def test_paths_are_listed_on_one_line():
    assert field_paths(b'{"properties": {"a": {"items": {"properties": {"b": {}}}}}}') == "a, a[].b"


def test_recursive_definition_is_listed_once():
    node = {"properties": {"root": {"$ref": "#"}, "children": {"items": {"$ref": "#/properties/tree"}}}}
    fields = table({"properties": {"tree": node}}).fields
    assert [(each.name, each.repeats) for each in fields] == [("tree", None), ("root", ""), ("children", "tree")]


@pytest.mark.parametrize(("width", "count"), [(1, MAX_DEPTH), (10, MAX_FIELDS)])
def test_deep_or_exponential_schema_is_cut_off(width, count):
    levels = {n: {"properties": {f"f{i}": {"$ref": f"#/$defs/{n + 1}"} for i in range(width)}} for n in range(50)}
    fields, is_whole = table({"$ref": "#/$defs/0", "$defs": levels})
    assert (len(fields), is_whole) == (count, False)


def test_values_are_exact_and_bounded():
    (field,) = field_table(b'{"properties": {"a": {"enum": [1.000000000000000001, "b", null]}}}').fields
    assert field.values == ['"b"', "1.000000000000000001", "null"]
    long = "x" * 50_000
    (field,) = table({"properties": {long: {"enum": [long, *range(5_000)]}}}).fields
    assert len(field.values) == MAX_VALUES + 1
    assert len(repr(field)) < 2_000


@pytest.mark.parametrize(
    "schema", [True, {"$ref": "#"}, {"items": {"$ref": "#"}}, {"$ref": "#anchor"}, {"$ref": "#/a/b"}, {"items": [{}]}]
)
def test_schema_without_fields_has_no_rows(schema):
    assert rows(schema) == []


def test_forbidden_field_has_no_row_and_a_container_is_abbreviated():
    (field,) = table({"properties": {"a": False, "b": {"enum": [{}, []]}}}).fields
    assert (field.name, field.values) == ("b", ["{…}", "[…]"])


def test_nesting_at_the_limit_is_whole():
    schema = {}
    for _ in range(MAX_DEPTH):
        schema = {"properties": {"a": schema}}
    assert table(schema).is_whole


def test_table_stops_when_its_work_is_used_up():
    members = [{"properties": {f"f{n}": {} for n in range(500)}} for _ in range(300)]
    assert not table({"anyOf": members}).is_whole


def test_fields_behind_an_id_a_map_and_a_tuple_are_listed():
    money = {"$id": "https://example.com/money.json", "properties": {"cents": {"type": "integer"}}}
    total = {"$ref": "https://example.com/money.json"}
    fields = {"by_tax": {"additionalProperties": total}, "pair": {"prefixItems": [{"type": "string"}, total]}}
    paths = field_paths(json.dumps({"properties": fields, "$defs": {"money": money}}).encode())
    assert paths == "by_tax, by_tax.*, by_tax.*.cents, pair, pair[].cents"


def test_field_of_a_union_is_required_only_if_every_member_requires_it():
    members = [{"required": ["kind", "last4"]}, {"required": ["kind"]}]
    assert rows({"oneOf": members}) == [("kind", "", True), ("last4", "", False)]


def test_too_many_alternatives_are_cut_off():
    assert not table({"anyOf": [{}] * 5000}).is_whole
