"""An OpenAPI document goes into the catalog with `relay apply`, and comes out with `relay event-types export`."""

import json
from typing import Annotated, Literal

import jsonschema_rs
import pytest
from fastapi import FastAPI
from pydantic import BaseModel, Field

from tests.cli.conftest import Shell


class Card(BaseModel):
    kind: Literal["card"]
    last4: str = Field(examples=["4242"])


class Transfer(BaseModel):
    kind: Literal["transfer"]
    iban: str


class Line(BaseModel):
    quantity: int = Field(examples=[2])
    parts: list[Line]


class InvoicePaid(BaseModel):
    type: Literal["invoice.paid"]
    method: Annotated[Card | Transfer, Field(discriminator="kind")]
    lines: list[Line]
    note: str | None = None


def application():
    app = FastAPI()

    @app.webhooks.post("invoice-paid")
    def paid(body: InvoicePaid):
        """An invoice was paid."""

    @app.webhooks.post("line.added", deprecated=True, openapi_extra={"x-svix-feature-flags": ["beta"]})
    def added(body: Line): ...

    return app.openapi()


@pytest.fixture
def shell(relay):
    tenant = Shell(RELAY_URL=relay.url).run_json("admin", "tenants", "create", "Acme", "--kind", "organization")
    return Shell(RELAY_URL=relay.url, RELAY_TENANT=tenant["id"])


def apply(shell, document, *options):
    return shell.run_json("apply", "-", *options, stdin=json.dumps(document).encode())


def validator(document, event_type):
    schema = document["webhooks"][event_type]["post"]["requestBody"]["content"]["application/json"]["schema"]
    return jsonschema_rs.Draft202012Validator({**schema, "components": document["components"]})


def test_fastapi_document_goes_in_and_out(shell):
    assert len(apply(shell, application())["changes"]) == 2
    assert apply(shell, application())["changes"] == []
    exported = shell.run_json("event-types", "export")
    assert list(exported["webhooks"]) == ["invoice.paid"]
    assert exported["components"]["schemas"].keys() == {"InvoicePaid", "Card", "Transfer", "Line"}
    assert exported["components"]["schemas"].items() <= application()["components"]["schemas"].items()

    example = shell.run_json("event-types", "show", "invoice.paid")["example"]
    assert InvoicePaid.model_validate(example).method.last4 == "4242"
    check = validator(exported, "invoice.paid")
    assert check.is_valid(example)
    assert not check.is_valid(example | {"method": {"kind": "transfer", "last4": "4242"}})
    assert not check.is_valid(example | {"lines": [{"quantity": 1, "parts": [{"quantity": "1", "parts": []}]}]})
    assert shell.run("send", "invoice.paid", stdin=b'{"wrong": true}').returncode == 0


def test_exports_carry_flags_and_a_configuration_file_keeps_them(shell):
    stale = {"event_types": {"line.added": {"description": "Line"}}}
    apply(shell, application())
    assert apply(shell, stale, "--reset-omitted")["omitted"] == []
    shell.run_json("event-types", "update", "line.added", "--example", "-", stdin=b"[1]")
    for export in (["export"], ["event-types", "export", "--include-flagged"]):
        text = shell.run(*export).stdout
        shell.run_json("event-types", "delete", "line.added", "--yes")
        shell.run_json("apply", "-", stdin=text)
        shown = shell.run_json("event-types", "show", "line.added")
        assert (shown["feature_flags"], shown["deprecated"]) == (["beta"], True)
        assert "Line" in shown["payload_schema"]["$defs"]


def test_document_without_flags_reveals_a_type_only_on_request(shell):
    document = application()
    apply(shell, document)
    del document["webhooks"]["line.added"]["post"]["x-svix-feature-flags"]
    assert apply(shell, document)["changes"] == []
    (change,) = apply(shell, document, "--reset-omitted")["changes"]
    assert change["fields"] == [{"field": "feature_flags", "old": '["beta"]', "new": "[]"}]


def test_key_that_the_catalog_has_is_kept(shell):
    shell.run_json("event-types", "create", "invoice-paid")
    apply(shell, application())
    assert [each["type"] for each in shell.run_json("event-types", "list")] == ["invoice-paid", "line.added"]


@pytest.mark.parametrize("options", [[], ["--dry-run"]])
def test_breaking_change_is_named_and_allowed(shell, options):
    document = application()
    apply(shell, document)
    del document["components"]["schemas"]["Card"]["properties"]["last4"]
    result = apply(shell, document, *options)
    (warning,) = result["warnings"]
    assert "`method.last4`" in warning
    assert len(result["changes"]) == 1


def test_new_version_is_compared_with_the_current_one(shell):
    apply(shell, {"schemas": {"a/v1": {"properties": {"total": {}}}}})
    preview = shell.run_json("schemas", "create", "a/v2", "-", "--dry-run", stdin=b"{}")
    created = shell.run("schemas", "create", "a/v2", "-", stdin=b'{"properties": {"sum": {}}}')
    applied = apply(shell, {"schemas": {"a/v3": {}}})
    assert "`total`" in preview["warnings"][0]
    assert b"`total`" in created.stderr
    assert "`sum`" in applied["warnings"][0]


def test_applying_an_export_changes_nothing(shell):
    apply(shell, application())
    shell.run_json("event-types", "update", "line.added", "--example", "-", stdin=b"[1]")
    exported = shell.run_json("event-types", "export", "--include-flagged")
    assert exported["webhooks"]["line.added"]["post"]["requestBody"]["content"]["application/json"]["example"] == [1]
    assert apply(shell, exported)["changes"] == []


def test_enforced_version_causes_no_warning_about_a_document(shell):
    apply(shell, application())
    apply(shell, {"schemas": {"invoice.paid/v1": {"required": ["lines"]}}})
    assert apply(shell, application(), "--dry-run", "--prune")["warnings"] == []


def test_removing_a_type_warns_unless_it_is_deprecated(shell):
    document = application()
    apply(shell, document)
    document["webhooks"] = {"invoice.settled": document["webhooks"]["invoice-paid"]}
    result = apply(shell, document, "--dry-run", "--prune")
    assert [change["action"] for change in result["changes"]].count("remove") == 2
    (warning,) = result["warnings"]
    assert "invoice.paid" in warning


def test_removing_an_entry_cannot_reveal_a_flagged_types_schema(shell):
    document = application()
    apply(shell, document)
    apply(shell, {"schemas": {"line.added/v1": {"required": ["quantity"]}}})
    del document["webhooks"]["line.added"]
    for options in (["--dry-run"], []):
        assert shell.run("apply", "-", "--prune", *options, stdin=json.dumps(document).encode()).returncode == 1
    assert shell.run("event-types", "delete", "line.added", "--yes").returncode == 1
    assert list(shell.run_json("event-types", "export")["webhooks"]) == ["invoice.paid"]

    shell.run_json("schemas", "delete", "line.added/v1", "--yes")
    assert [change["action"] for change in apply(shell, document, "--prune")["changes"]] == ["remove"]


def webhook(schema, **operation):
    return {"post": {"requestBody": {"content": {"application/json": {"schema": schema}}}, **operation}}


def test_shared_base_schema_does_not_reveal_a_flagged_payload(shell):
    base, paid, scored = ({"$ref": f"#/components/schemas/{name}"} for name in ("Event", "Paid", "Scored"))
    mapping = {"invoice.paid": paid["$ref"], "risk.scored": scored["$ref"]}
    schemas = {
        "Event": {"discriminator": {"propertyName": "type", "mapping": mapping}},
        "Paid": {"allOf": [base]},
        "Scored": {"allOf": [base], "properties": {"score": {}}},
    }
    webhooks = {"invoice.paid": webhook(paid), "risk.scored": webhook(scored, **{"x-svix-feature-flag": "beta"})}
    apply(shell, {"openapi": "3.1.0", "webhooks": webhooks, "components": {"schemas": schemas}})
    exported = shell.run_json("event-types", "export")
    assert "score" not in json.dumps(exported).lower()
    assert exported["components"]["schemas"]["Event"]["discriminator"]["mapping"] == {"invoice.paid": paid["$ref"]}


def sharing_a_list(**risk):
    names = ["invoice.paid", "risk.scored"]
    schemas = {"Type": {"enum": names}}
    payload = {"properties": {"type": {"$ref": "#/components/schemas/Type"}}}
    webhooks = {"invoice.paid": webhook(payload), "risk.scored": webhook(payload, **risk)}
    return {"openapi": "3.1.0", "webhooks": webhooks, "components": {"schemas": schemas}}


def test_shared_list_of_types_does_not_reveal_a_flagged_name(shell):
    apply(shell, sharing_a_list())
    flagged = sharing_a_list(**{"x-svix-feature-flag": "beta"})
    assert apply(shell, flagged)["warnings"] == []
    assert "risk" not in json.dumps(shell.run_json("event-types", "export"))
    exported = shell.run_json("event-types", "export", "--include-flagged")
    assert validator(exported, "risk.scored").is_valid({"type": "risk.scored"})
    assert [apply(shell, each)["changes"] for each in (flagged, exported)] == [[], []]

    flagged["webhooks"]["invoice.paid"]["post"]["description"] = "Follows risk.scored."
    (warning,) = apply(shell, flagged)["warnings"]
    assert "risk.scored" in warning


def test_new_hidden_type_in_a_shared_list_is_stored_and_breaks_no_reader(shell):
    apply(
        shell,
        {"event_types": {"invoice.paid": {"payload_schema": {"properties": {"type": {"enum": ["invoice.paid"]}}}}}},
    )
    schema = {"properties": {"type": {"enum": ["invoice.paid", "risk.scored"]}}}
    entries = {"invoice.paid": {"payload_schema": schema}, "risk.scored": {"feature_flags": ["beta"]}}

    applied = apply(shell, {"event_types": entries})

    assert applied["warnings"] == []
    assert [change["path"][1] for change in applied["changes"]] == ["risk.scored", "invoice.paid"]
    assert shell.run_json("event-types", "show", "invoice.paid")["payload_schema"] == schema
    assert "risk" not in json.dumps(shell.run_json("event-types", "export"))


def test_union_of_all_events_does_not_reveal_a_hidden_payload(shell):
    paid, risk = {"$ref": "#/components/schemas/Paid"}, {"$ref": "#/components/schemas/Risk"}
    schemas = {
        "Paid": {"properties": {"type": {"const": "invoice.paid"}}},
        "Risk": {"properties": {"type": {"const": "risk_scored"}, "margin": {}}},
    }
    webhooks = {"invoice.paid": webhook({"oneOf": [paid, risk]}), "Risk": webhook(risk, **{"x-internal": True})}
    document = {"openapi": "3.1.0", "webhooks": webhooks, "components": {"schemas": schemas}}
    assert apply(shell, document)["warnings"] == []
    exported = shell.run_json("event-types", "export")
    assert "risk" not in json.dumps(exported).lower()
    assert "margin" not in json.dumps(exported)
    assert "margin" in json.dumps(shell.run_json("event-types", "show", "risk_scored"))
    assert [apply(shell, each)["changes"] for each in (document, exported)] == [[], []]


def test_prune_keeps_the_type_of_a_webhook_that_became_unreadable(shell):
    document = application()
    apply(shell, document)
    document["webhooks"]["invoice-paid"]["post"]["requestBody"] = {"$ref": "bodies.yaml"}
    done = shell.run("apply", "-", "--prune", stdin=json.dumps(document).encode())
    assert done.returncode == 1
    assert b"invoice-paid" in done.stderr
    assert shell.run_json("event-types", "show", "invoice.paid")["description"] == "An invoice was paid."


def test_internal_webhook_is_hidden_and_notes_fail_no_gate(shell):
    document = sharing_a_list(**{"x-internal": True})
    fields = {"id": {"example": 1}, "ref": {"type": "string", "pattern": "^in_"}, "margin": {"x-internal": True}}
    document["webhooks"]["order.sent"] = webhook({"properties": fields, "required": ["ref"]})
    document["webhooks"]["x-sdk-exclude"] = True
    done = shell.run("apply", "-", "--json", stdin=json.dumps(document).encode())
    assert json.loads(done.stdout)["warnings"] == []
    for name in (b"x-internal", b"schema: risk.scored", b"margin", b"/ref", b"x-sdk-exclude"):
        assert name in done.stderr
    assert "risk" not in json.dumps(shell.run_json("event-types", "export"))


@pytest.mark.parametrize(
    ("defaults", "headers"),
    [
        ({}, ["webhook-id", "webhook-signature", "webhook-timestamp"]),
        ({"signature": "none", "hmac": {"header": "X-Acme-Signature"}}, ["x-acme-signature"]),
    ],
)
def test_export_has_the_organizations_name_and_signature_headers(shell, defaults, headers):
    apply(shell, {"settings": {"endpoint_defaults": defaults}, "event_types": {"a": {}}})
    exported = shell.run_json("event-types", "export")
    assert "Acme" in exported["info"]["title"]
    assert [each["name"] for each in exported["components"]["parameters"].values()] == headers
    assert len(exported["webhooks"]["a"]["post"]["parameters"]) == len(headers)


def test_export_of_a_version_that_lists_a_flagged_type_changes_nothing(shell):
    entries = {"invoice.paid": {}, "risk.scored": {"feature_flags": ["beta"]}}
    apply(shell, {"event_types": entries, "schemas": {"invoice.paid/v1": {"enum": list(entries)}}})
    assert apply(shell, shell.run_json("event-types", "export"))["changes"] == []


def test_flagged_type_is_pruned_after_its_versions(shell):
    apply(shell, {"event_types": {"a": {"feature_flags": [f"plan{n}" for n in range(1000)]}}})
    revealing = json.dumps({"event_types": {}, "schemas": {"a/v1": {}}}).encode()
    assert shell.run("apply", "-", "--prune", stdin=revealing).returncode == 1
    apply(shell, {"schemas": {"a/v1": {}}})
    result = apply(shell, {"event_types": {}, "schemas": {}}, "--prune")
    assert [change["path"][0] for change in result["changes"]] == ["schemas", "event_types"]


def test_applied_export_does_not_hide_a_later_version(shell):
    schema = {"properties": {"total": {"minimum": 0.5, "pattern": "[^\0]"}}}
    entries = {"a": {"description": "A"}, "b": {"payload_schema": schema}}
    apply(shell, {"event_types": entries, "schemas": {"a/v1": schema}})
    assert apply(shell, shell.run_json("event-types", "export"))["changes"] == []
    apply(shell, {"schemas": {"a/v2": {"properties": {"sum": {}}}}})
    assert "sum" in shell.run_json("event-types", "export")["components"]["schemas"]["APayload"]["properties"]


def test_enforced_version_gives_the_fields_and_does_not_count_as_an_entry(shell):
    apply(shell, {"schemas": {"a/v1": {"properties": {"total": {"examples": [5.5]}, "memo": {}}}}})
    assert b"memo" in shell.run("event-types", "show", "a", "--text").stdout
    assert shell.run_json("event-types", "create", "a", "--description", "A")["description"] == "A"
