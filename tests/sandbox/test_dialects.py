"""Each dialect is enforced by its own rules and stays within the cost limits. References may cross a nested `$id`."""

import json

import pytest

from relay.sandbox.worker import CheckSchema, SchemaAccepted, ValidatePayload, handle_request

DRAFT_07 = {"$schema": "http://json-schema.org/draft-07/schema#"}
DRAFT_2019 = {"$schema": "https://json-schema.org/draft/2019-09/schema"}
DRAFT_2020 = {"$schema": "https://json-schema.org/draft/2020-12/schema"}

INTEGER = {"type": "integer"}
TUPLE = {"items": [INTEGER], "additionalItems": False}
REF_WITH_SIBLING = {"definitions": {"n": INTEGER}, "allOf": [{"$ref": "#/definitions/n", "maximum": 5}]}
TREE = {"$id": "tree", "$recursiveAnchor": True, "properties": {"child": {"$recursiveRef": "#"}}}
LIST = {"$id": "list", "items": {"$dynamicRef": "#item"}, "$defs": {"any": {"$dynamicAnchor": "item"}}}
AMOUNT = {"$id": "https://example.com/amount", "$defs": {"n": INTEGER}, "$ref": "#/$defs/n"}

# Each case has a schema, a valid payload and an invalid payload.
CASES = {
    "draft-07 tuple": (DRAFT_07 | TUPLE, [1], [1, 2]),
    "draft-07 with https": ({"$schema": "https://json-schema.org/draft-07/schema"} | TUPLE, [1], ["a"]),
    "draft-07 dependencies": (DRAFT_07 | {"dependencies": {"a": ["b"]}}, {"a": 1, "b": 2}, {"a": 1}),
    "draft-07 ignores siblings of $ref": (DRAFT_07 | REF_WITH_SIBLING, 9, "a"),
    "draft-07 ignores later keywords": (DRAFT_07 | {"type": "array", "prefixItems": [False]}, [1], 1),
    "draft-07 format is an annotation": (DRAFT_07 | {"type": "string", "format": "email"}, "nobody", 1),
    "draft-07 anchor": (DRAFT_07 | {"definitions": {"n": {"$id": "#n"} | INTEGER}, "items": {"$ref": "#n"}}, [1], [""]),
    "draft-07 generated $id": (DRAFT_07 | {"properties": {"a": {"$id": "#/properties/a"} | INTEGER}}, {}, {"a": ""}),
    "draft-07 ignores $id beside $ref": (
        DRAFT_07 | {"definitions": {"n": INTEGER}, "items": {"$id": "other", "$ref": "#/definitions/n"}},
        [1],
        [""],
    ),
    "2019-09 tuple": (DRAFT_2019 | TUPLE, [1], [1, 2]),
    "2019-09 applies siblings of $ref": (DRAFT_2019 | REF_WITH_SIBLING, 5, 9),
    "2019-09 $recursiveRef": (
        DRAFT_2019
        | {
            "$id": "https://example.com/named",
            "$recursiveAnchor": True,
            "$ref": "tree",
            "required": ["name"],
            "$defs": {"tree": TREE},
        },
        {"name": 1, "child": {"name": 2}},
        {"name": 1, "child": {}},
    ),
    "$dynamicRef across resources": (
        {
            "$id": "https://example.com/numbers",
            "$ref": "list",
            "$defs": {"list": LIST, "n": {"$dynamicAnchor": "item"} | INTEGER},
        },
        [1],
        [""],
    ),
    "pointer is relative to the nested $id": ({"$defs": {"n": False, "a": AMOUNT}, "$ref": AMOUNT["$id"]}, 1, ""),
    "relative $id without a base": ({"$defs": {"n": {"$id": "a/n.json"} | INTEGER}, "$ref": "a/b/../n.json"}, 1, ""),
    "URN": ({"$defs": {"n": {"$id": "urn:example:n", "$anchor": "a"} | INTEGER}, "$ref": "urn:example:n#a"}, 1, ""),
    "copied resource": ({"properties": {"net": AMOUNT, "gross": AMOUNT}}, {"net": 1}, {"gross": ""}),
    "embedded dialect": ({"$defs": {"t": DRAFT_07 | TUPLE | {"$id": "tuple"}}, "$ref": "tuple"}, [1], [1, 2]),
}


def check(schema):
    return handle_request(CheckSchema(json.dumps(schema).encode()))


def is_valid(schema, payload):
    return not handle_request(ValidatePayload(json.dumps(schema).encode(), json.dumps(payload).encode())).errors


@pytest.mark.parametrize(("schema", "valid", "invalid"), CASES.values(), ids=CASES)
def test_schema_is_enforced_by_its_own_rules(schema, valid, invalid):
    assert isinstance(check(schema), SchemaAccepted)
    assert (is_valid(schema, valid), is_valid(schema, invalid)) == (True, False)
