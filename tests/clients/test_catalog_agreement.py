"""`check_events` and `relay apply` read a document in the same way. Both run on each case of these tables."""

import json

import jsonschema_rs
import msgspec
import pytest

from relay.extras.config_files.parsing.openapi import read_webhooks
from relay.extras.config_files.parsing.yaml_text import load
from relay_client.testing import FakeRelay, check_events

PAID, INTEGER = {"const": "order.paid"}, {"type": "integer"}
ENVELOPE = {"$ref": "#/components/schemas/Envelope"}
COMPONENTS = {
    "Envelope": {"properties": {"type": {"enum": ["order.paid", "order.sent"]}}},
    "Money": {"$id": "https://example.com/money.json", "$ref": "#/$defs/cents", "$defs": {"cents": INTEGER}},
}


def typed(field):
    return {"properties": {"type": field}}


def document(schemas, section="webhooks"):
    webhooks = {"x-sdk-exclude": True}
    for key, schema in schemas.items():
        webhooks[key] = {"post": {"requestBody": {"content": {"application/json": {"schema": schema}}}}}
    return {section: webhooks, "components": {"schemas": COMPONENTS}}


def imported(source):
    section, _ = read_webhooks(load(json.dumps(source).encode()))
    return json.loads(msgspec.json.encode(section.value["event_types"]))


def passes_check(source, name, payload):
    relay = FakeRelay()
    relay.send(name, payload)
    try:
        check_events(relay.events, source)
    except AssertionError:
        return False
    return True


@pytest.mark.parametrize("section", ["webhooks", "x-webhooks"])
@pytest.mark.parametrize(
    ("schemas", "names"),
    [
        ({"paid": typed(PAID)}, ["order.paid"]),
        ({"Order paid": typed({"enum": ["order.paid"]})}, ["order.paid"]),
        ({"paid": {"allOf": [ENVELOPE, typed(PAID)]}}, ["order.paid"]),
        ({"paid": ENVELOPE | typed({"allOf": [PAID]})}, ["order.paid"]),
        ({"paid": {"oneOf": [typed(PAID), {"type": "null"}]}}, ["order.paid"]),
        ({"paid": typed(PAID | {"nullable": True})}, ["order.paid"]),
        ({"paid": typed({"$ref": "#/$defs/name"}) | {"$defs": {"name": PAID}}}, ["order.paid"]),
        ({"paid": typed(PAID), "other": {"$ref": "other.json"}}, ["order.paid", "other"]),
        ({"status": ENVELOPE}, ["status"]),
        ({"status": {"anyOf": [typed(PAID), {"type": "object"}]}}, ["status"]),
        ({"order.settled": typed(PAID)}, ["order.settled"]),
        ({"paid": typed(PAID), "again": typed(PAID)}, ["paid", "again"]),
        ({"paid": typed(PAID), "order.settled": typed(PAID)}, ["paid", "order.settled"]),
        ({"paid": typed(PAID), "order.paid": True}, ["paid", "order.paid"]),
        ({"paid": {"properties": {"event_type": PAID}}}, ["paid"]),
    ],
)
def test_types_have_the_same_names(schemas, names, section):
    source = document(schemas, section)
    assert list(imported(source)) == names
    assert passes_check(source, "order.paid", {"type": "order.paid"}) == ("order.paid" in names)


@pytest.mark.parametrize("name", ["no good", "relay.test"])
def test_constant_that_cannot_be_a_type_does_not_replace_the_key(name):
    source = document({"paid": typed({"const": name})})
    assert list(imported(source)) == ["paid"]
    assert passes_check(source, "paid", {"type": name})


def having(field, **keywords):
    return {"properties": {"a": field}, **keywords}


@pytest.mark.parametrize(
    ("schema", "valid", "invalid"),
    [
        (having({"$ref": "#"}, type="object"), {"a": {}}, {"a": 1}),
        (having({"$ref": "#/$defs/n"}) | {"$defs": {"n": INTEGER}}, 1, "1"),
        (having({"$ref": "#n"}) | {"$defs": {"n": INTEGER | {"$anchor": "n"}}}, 1, "1"),
        (having({"$ref": "https://example.com/money.json"}), 1, "1"),
        (having({"$ref": "#/components/schemas/Money"}), 1, "1"),
        (having(INTEGER | {"nullable": True}), None, "1"),
        (having({"minimum": 1, "exclusiveMinimum": True}), 2, 1),
        (having({"items": [INTEGER], "additionalItems": False}), [1], [1, 2]),
        (having({"additionalProperties": False}), {}, {"new": 1}),
    ],
)
def test_schemas_accept_the_same_payloads(schema, valid, invalid):
    source = document({"a.b": schema})
    stored = imported(source)["a.b"]["payload_schema"]
    for value, is_valid in ((valid, True), (invalid, False)):
        assert jsonschema_rs.is_valid(stored, {"a": value}) == is_valid
        assert passes_check(source, "a.b", {"a": value}) == is_valid
