"""The cost limits cover the keywords of every dialect and references between nested resources."""

import json

import pytest

from relay.domain.schemas.dialects import DEFAULT_DIALECT, dialect_of
from relay.domain.schemas.limits import analyze_schema
from relay.domain.schemas.references import InvalidSchema

DRAFT_07 = {"$schema": "http://json-schema.org/draft-07/schema#"}
DRAFT_2019 = {"$schema": "https://json-schema.org/draft/2019-09/schema"}


def analyze(schema):
    return analyze_schema(json.loads(json.dumps(schema)))


def test_boolean_schema_has_the_default_dialect():
    assert dialect_of(True) is DEFAULT_DIALECT


@pytest.mark.parametrize("dialect", [DRAFT_07, DRAFT_2019, {}], ids=["draft-07", "2019-09", "2020-12"])
@pytest.mark.parametrize(
    "twice",
    [
        lambda ref: {"items": [ref, ref]},
        lambda ref: {"items": [ref], "additionalItems": ref},
        lambda ref: {"dependencies": {"a": ref, "b": ref}},
    ],
    ids=["items", "additionalItems", "dependencies"],
)
def test_exponential_schema_is_rejected(dialect, twice):
    def doubling(levels):
        definitions = {f"d{n}": twice({"$ref": f"#/definitions/d{n + 1}"}) for n in range(levels)}
        return dialect | {"$ref": "#/definitions/d0", "definitions": definitions | {f"d{levels}": {}}}

    assert analyze(doubling(10)).weight > 2**10
    with pytest.raises(InvalidSchema):
        analyze(doubling(30))


def test_references_between_resources_are_weighed():
    definitions = {f"d{n}": {"$id": f"d{n}", "allOf": [{"$ref": f"d{n + 1}"}] * 2} for n in range(10)}
    assert analyze({"$ref": "d0", "$defs": definitions | {"last": {"$id": "d10"}}}).weight > 2**10


def test_dependent_property_names_are_weighed():
    assert analyze(DRAFT_07 | {"dependencies": {"a": list(map(str, range(500)))}}).weight > 500


@pytest.mark.parametrize(
    ("schema", "is_bounded"),
    [
        (DRAFT_07 | {"definitions": {"a": {"$id": "#a"}}, "items": {"$id": "ignored", "$ref": "#a"}}, True),
        (DRAFT_2019 | {"items": {"$recursiveRef": "#"}}, False),
        ({"$defs": {"a": {"$anchor": "x"}, "b": {"$anchor": "x"}}, "$ref": "#x"}, False),
    ],
)
def test_cost_is_bounded_only_if_each_reference_has_one_finite_target(schema, is_bounded):
    assert analyze(schema).is_bounded is is_bounded


@pytest.mark.parametrize(
    ("schema", "pointer"),
    [
        (DRAFT_07 | {"dependencies": {"a": {"$ref": "#"}}}, "/dependencies/a/$ref"),
        (DRAFT_07 | {"items": [{"$ref": "other.json"}]}, "/items/0/$ref"),
        (DRAFT_2019 | {"$recursiveRef": "#"}, "/$recursiveRef"),
        ({"$id": "a", "$ref": "b", "$defs": {"b": {"$id": "b", "$ref": "a"}}}, "/$defs/b/$ref"),
        ({"$defs": {"a": {"$id": "a", "$anchor": "x"}}, "$ref": "#x"}, "/$ref"),
        ({"$id": "a", "items": {"$id": "a"}}, "/items/$id"),
        ({"items": {"$id": "//["}}, "/items/$id"),
    ],
)
def test_cycles_and_unresolvable_references_are_rejected(schema, pointer):
    with pytest.raises(InvalidSchema) as caught:
        analyze(schema)
    assert caught.value.pointer == pointer
