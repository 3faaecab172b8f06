"""Reading an OpenAPI document's webhooks."""

import json

import msgspec
import pytest

from relay.domain.files.text import InvalidFile
from relay.extras.config_files.parsing.openapi import read_webhooks
from relay.extras.config_files.parsing.yaml_text import load
from relay.extras.config_files.size import MAX_CONFIG_BYTES


def webhook(operation=None, **media):
    return {"post": {"requestBody": {"content": {"application/json": media}}, **(operation or {})}}


def read(webhooks, **components):
    text = json.dumps({"webhooks": webhooks, "components": {"schemas": components}})
    section, warnings = read_webhooks(load(text.encode()))
    return json.loads(msgspec.json.encode(section.value["event_types"])), warnings


def test_key_that_cannot_be_a_type_and_an_odd_entry_are_left_out_by_name():
    odd = {"x-sdk-exclude": True, "{dataType}.write": webhook(), "elsewhere": {"$ref": "other.yaml"}}
    entries, notes = read({"a": webhook(), **odd})
    assert list(entries) == ["a"]
    assert {note.split()[0] for note in notes} == odd.keys()


def test_type_keeps_its_name_when_its_schema_becomes_too_large():
    schema = {"properties": {"type": {"const": "invoice.paid"}}, "description": "a" * 300_000}
    entries, _ = read({"InvoicePaid": webhook(schema=schema)})
    assert list(entries) == ["invoice.paid"]


def test_unreadable_entry_of_a_live_type_is_still_listed():
    document = load(json.dumps({"webhooks": {"a": webhook(), "b": {}}}).encode())
    assert read_webhooks(document, {"b": []})[0].value["event_types"]["b"] == {}


@pytest.mark.parametrize("catalog", [{}, {"b.c": []}])
@pytest.mark.parametrize(
    ("item", "flags"),
    [
        (webhook({"x-internal": True, "requestBody": {"$ref": "other.yaml"}}), ["internal"]),
        (webhook({"x-svix-feature-flags": ["beta"], "requestBody": {"$ref": "other.yaml"}}), ["beta"]),
        (webhook({"x-svix-feature-flags": [2027]}), ["internal"]),
        ({"$ref": "other.yaml", "x-internal": True}, ["internal"]),
        ({"post": {"$ref": "other.yaml", "x-internal": True}}, ["internal"]),
        (webhook({"requestBody": {"$ref": "other.yaml", "x-internal": True}}), ["internal"]),
    ],
)
def test_unreadable_entry_of_a_hidden_type_is_still_hidden(item, flags, catalog):
    document = load(json.dumps({"webhooks": {"a": webhook(), "b.c": item}}).encode())
    section, _ = read_webhooks(document, catalog)
    assert section.value["event_types"]["b.c"] == {"feature_flags": flags}


@pytest.mark.parametrize("field", ["type", "event_type"])
@pytest.mark.parametrize(("values", "count"), [(["a.paid", "a.sent"], 1), (["a.status", "a.sent"], 0)])
def test_name_that_the_payload_disputes_is_noted(field, values, count):
    entries, notes = read({"a.status": webhook(schema={"properties": {field: {"enum": values}}})})
    assert (list(entries), len(notes)) == (["a.status"], count)


@pytest.mark.parametrize(
    ("item", "flags"),
    [
        (webhook({"x-internal": True}), ["internal"]),
        (webhook() | {"x-hidden": True}, ["internal"]),
        (webhook({"tags": ["Staff"]}), ["internal"]),
        (webhook({"requestBody": {"x-internal": True}}), ["internal"]),
        (webhook({"x-internal": True, "x-svix-feature-flags": []}), ["internal"]),
        (webhook({"x-internal": True, "x-svix-feature-flags": ["beta"]}), ["beta"]),
        (webhook({"x-internal": False, "tags": ["Public"]}), None),
    ],
)
def test_webhook_that_its_author_hides_gets_a_flag(item, flags):
    document = {"webhooks": {"a": item}, "tags": [{"name": "Staff", "x-internal": True}, {"name": "Public"}]}
    section, _ = read_webhooks(load(json.dumps(document).encode()))
    assert section.value["event_types"]["a"].get("feature_flags") == flags


@pytest.mark.parametrize(
    ("media", "example"),
    [
        ({"example": '{"id": 1}'}, {"id": 1}),
        ({"example": "[urgent] text"}, "[urgent] text"),
        ({"examples": {"a": {"dataValue": [1]}}}, [1]),
        ({"schema": {"examples": [2]}}, 2),
    ],
)
def test_example_is_read_as_it_was_meant(media, example):
    assert read({"a": webhook(**media)})[0]["a"]["example"] == example


@pytest.mark.parametrize(
    "given",
    [
        webhook({"description": {"$ref": "text.md"}}),
        webhook(examples={"a": {"externalValue": "a.json"}}),
        webhook(examples={"a": {"value": {"$ref": "./booked.json"}}}),
        webhook(example="a" * 70_000),
        webhook(schema={"description": "a" * 300_000}),
        webhook(schema={"$ref": "other.json"}, example=None),
        {"post": {"requestBody": {"content": {"text/xml": {}}}}},
    ],
)
def test_unusable_part_is_left_out_with_a_note(given):
    entries, warnings = read({"a": given})
    assert (entries, len(warnings)) == ({"a": {"deprecated": False}}, 1)


def test_flagged_type_is_never_imported_without_its_flags():
    entries, _ = read({"a": webhook({"x-svix-feature-flag": "beta"}), "b.c": webhook({"x-svix-feature-flags": [{}]})})
    assert {name: entry["feature_flags"] for name, entry in entries.items()} == {"a": ["beta"], "b.c": ["internal"]}


def test_schemas_that_exceed_one_request_are_left_out_by_name():
    webhooks = {f"t{n}.a": webhook(schema={"$ref": "#/components/schemas/Big"}) for n in range(50)}
    entries, (warning,) = read(webhooks, Big={"description": "a" * 100_000})
    assert len(msgspec.json.encode(entries)) < MAX_CONFIG_BYTES
    left_out = [name for name, entry in entries.items() if "payload_schema" not in entry]
    assert (len(entries), len(left_out)) == (50, 9)
    assert all(name in warning for name in left_out)


EXTERNAL = {"$ref": "other.yaml"}


def document_of(webhooks):
    return load(json.dumps({"webhooks": {"a": webhook(), **webhooks}}).encode())


@pytest.mark.parametrize("item", [webhook({"requestBody": EXTERNAL}), webhook(schema=EXTERNAL), EXTERNAL])
def test_prune_is_refused_if_an_unreadable_webhook_may_be_a_live_type(item):
    with pytest.raises(InvalidFile, match="invoice-paid"):
        read_webhooks(document_of({"invoice-paid": item}), {"invoice.paid": []}, prune=True)


def test_prune_is_allowed_if_every_unreadable_webhook_has_its_types_name():
    document = document_of({"live": EXTERNAL, "invoice.sent": EXTERNAL, "x-sdk-exclude": True})
    section, _ = read_webhooks(document, {"live": []}, prune=True)
    assert list(section.value["event_types"]) == ["a", "live"]


def test_reset_is_refused_if_it_would_clear_an_unreadable_live_type():
    with pytest.raises(InvalidFile, match="live"):
        read_webhooks(document_of({"live": EXTERNAL}), {"live": []}, reset_omitted=True)


def test_label_of_an_unreadable_hidden_webhook_is_noted_and_does_not_become_a_type():
    section, notes = read_webhooks(document_of({"risk-scored": EXTERNAL | {"x-internal": True}}), {"risk.scored": []})
    assert list(section.value["event_types"]) == ["a"]
    assert [note.split()[0] for note in notes] == ["risk-scored", "risk-scored"]


def test_unreadable_hidden_webhook_is_flagged_if_another_schema_lists_its_key():
    listing = webhook(schema={"properties": {"type": {"enum": ["paid", "risk_scored"]}}})
    entries, _ = read({"paid": listing, "risk_scored": EXTERNAL | {"x-internal": True}})
    assert entries["risk_scored"] == {"feature_flags": ["internal"]}


PAID = webhook(schema={"properties": {"type": {"const": "invoice.paid"}}})


def test_second_webhook_with_a_live_types_constant_does_not_rename_it():
    with pytest.raises(InvalidFile, match="InvoicePaid, InvoicePaidV2"):
        read_webhooks(document_of({"InvoicePaid": PAID, "InvoicePaidV2": PAID}), {"invoice.paid": []})


def test_key_settles_which_webhook_describes_a_live_type():
    section, (note,) = read_webhooks(document_of({"invoice.paid": PAID, "InvoicePaidV2": PAID}), {"invoice.paid": []})
    assert list(section.value["event_types"]) == ["a", "invoice.paid", "InvoicePaidV2"]
    assert note.startswith("InvoicePaidV2 is imported as a new type")
