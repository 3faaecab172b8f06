"""A filtered schema has no whole document, and no part that describes or names a hidden type."""

from dataclasses import replace

import msgspec
import pytest

from relay.domain.schemas.alternatives import Reader
from relay.domain.schemas.flagged_names import FlaggedNames
from relay.domain.schemas.hiding import filter_schema
from relay.domain.schemas.references import References
from relay.domain.schemas.shapes import shape_of

HIDDEN = FlaggedNames({"risk.scored": ["staff"], "past_due": ["staff"], "invoice.paid": []}, ())


def filtered(field, hidden=HIDDEN):
    schema = {"properties": {"a": field, "b": True}}
    return msgspec.json.decode(filter_schema(msgspec.json.encode(schema), hidden))["properties"]["a"]


@pytest.mark.parametrize(
    ("field", "shown"),
    [
        ({"type": "string", "description": "Such as past_due.", "default": "risk.scored"}, {"type": "string"}),
        ({"enum": ["other", "risk.scored"]}, {"enum": ["other"]}),
        ({"enum": ["risk.scored"]}, {}),
        ({"const": "risk.scored"}, {}),
        ({"if": {"const": "risk.scored"}, "then": {"required": ["score"]}}, {}),
    ],
)
def test_mention_is_removed(field, shown):
    assert filtered(field) == shown


@pytest.mark.parametrize(
    "field", [{"enum": ["open", "past_due"]}, {"const": "past_due"}, {"required": ["past_due"], "title": "Invoice"}]
)
def test_ordinary_value_stays(field):
    assert filtered(field) == field


def test_reader_of_every_type_loses_only_whole_documents():
    assert filtered({"const": "risk.scored"}, None) == {"const": "risk.scored"}
    assert filtered({"openapi": "3.1.0", "paths": {"/private": {}}}, None) == {}


def test_member_with_the_fields_of_a_hidden_type_is_removed():
    shared = {"properties": {"id": {}}}
    reference = {"$ref": "#/$defs/A"}
    fields = {"a": reference, "b": reference, "c": {"type": "array", "items": reference}}
    own_schema = {"properties": fields, "$defs": {"A": shared}}
    hidden = replace(HIDDEN, hidden_shapes={shape_of(own_schema, Reader(References(own_schema)))})
    member = {"properties": {"a": shared, "b": shared, "c": {"type": "array", "items": shared}}}

    assert filtered({"anyOf": [member, shared, {"type": "string"}]}, hidden) == {"anyOf": [shared, {"type": "string"}]}


def test_union_that_is_too_complex_to_read_is_removed():
    nested = {}
    for _ in range(70):
        nested = {"allOf": [nested]}
    union = {"type": "object", "oneOf": [nested, {"properties": {"id": {}}}]}
    assert filtered(union, replace(HIDDEN, drops_unreadable=True)) == {"type": "object"}


PAYLOAD = {"properties": {"type": {"const": "risk.scored"}, "v": {"const": 1}, "account": {"$ref": "#/$defs/Account"}}}
ACCOUNT = {"properties": {"id": {}}}
REFERENCE = {"$ref": "#/$defs/Risk"}


@pytest.mark.parametrize(
    ("field", "shown"),
    [
        (PAYLOAD, {}),
        (REFERENCE | {"description": "The score."}, {}),
        ({"anyOf": [REFERENCE, {"type": "null"}]}, {}),
        ({"allOf": [REFERENCE]}, {}),
        ({"type": "array", "items": REFERENCE}, {"type": "array", "items": {}}),
        ({"additionalProperties": REFERENCE}, {"additionalProperties": {}}),
    ],
)
def test_hidden_payload_is_emptied_and_a_shared_model_stays(field, shown):
    shared = {"account": {"$ref": "#/$defs/Account"}}
    schema = {"properties": {"cause": field} | shared, "$defs": {"Risk": PAYLOAD, "Account": ACCOUNT}}

    result = msgspec.json.decode(filter_schema(msgspec.json.encode(schema), HIDDEN))

    assert result == {"properties": {"cause": shown} | shared, "$defs": {"Account": ACCOUNT}}


@pytest.mark.parametrize("tag", [{"event": {"const": "risk.scored"}}, {"type": {"const": "past_due"}}])
def test_uncertain_tag_hides_only_a_model_with_a_hidden_types_fields(tag):
    model = {"properties": tag | {"score": {}}}
    hidden = replace(HIDDEN, hidden_shapes={shape_of(model, Reader(References(model)))})

    assert "score" in filtered(model)["properties"]
    assert filtered(model, hidden) == {}


def test_envelope_of_hidden_and_visible_types_stays():
    envelope = {"properties": {"type": {"enum": ["risk.scored", "invoice.paid"]}, "id": {}}}
    assert filtered(envelope) == {"properties": {"type": {"enum": ["invoice.paid"]}, "id": {}}}


def test_payload_that_is_too_complex_to_read_is_emptied():
    nested = {"properties": {"type": {"const": "risk.scored"}, "score": {}}}
    for _ in range(70):
        nested = {"allOf": [nested]}
    assert filtered({"items": nested}, replace(HIDDEN, drops_unreadable=True)) == {"items": {}}


def test_condition_that_refers_to_a_hidden_type_is_removed_with_its_branches():
    schema = {
        "type": "object",
        "if": {"$ref": "#/$defs/IsRisk"},
        "then": {"properties": {"score": {"type": "number"}}},
        "$defs": {"IsRisk": {"properties": {"type": {"const": "risk.scored"}}}},
    }

    assert msgspec.json.decode(filter_schema(msgspec.json.encode(schema), HIDDEN)) == {"type": "object"}
