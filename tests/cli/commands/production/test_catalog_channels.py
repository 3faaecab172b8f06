"""Each channel has its own documentation, and two documents are compared without a server."""

import json

import pytest

from tests.cli.conftest import Shell

OLD, NEW = "2026-03-01", "2027-01-15"


def webhook(*fields, **operation):
    schema = {"type": "object", "required": list(fields), "properties": {name: {"type": "integer"} for name in fields}}
    media = {"schema": schema, "example": dict.fromkeys(fields, 1)}
    return {"post": {"requestBody": {"content": {"application/json": media}}, **operation}}


def document(**webhooks):
    named = {name.replace("_", "."): item for name, item in webhooks.items()}
    return json.dumps({"openapi": "3.1.0", "webhooks": named}).encode()


@pytest.fixture
def shell(relay):
    tenant = Shell(RELAY_URL=relay.url).run_json("admin", "tenants", "create", "Acme", "--kind", "organization")
    return Shell(RELAY_URL=relay.url, RELAY_TENANT=tenant["id"])


@pytest.fixture
def versioned(shell):
    apply(shell, document(invoice_paid=webhook("plain"), invoice_sent=webhook("email")))
    apply(shell, document(invoice_paid=webhook("amount", description="Old")), "--channel", OLD)
    new = document(invoice_paid=webhook("total", description="New"), invoice_voided=webhook("reason"))
    assert apply(shell, new, "--channel", NEW)["warnings"] == []
    return shell


def apply(shell, text, *options):
    return shell.run_json("apply", "-", *options, stdin=text)


def examples(shell, *options):
    exported = shell.run_json("event-types", "export", *options)["webhooks"]
    bodies = {name: item["post"]["requestBody"]["content"]["application/json"] for name, item in exported.items()}
    return {name: list(body.get("example", ())) for name, body in bodies.items()}


def test_export_has_the_channels_version_or_else_the_entry(versioned):
    plain = {"invoice.paid": ["plain"], "invoice.sent": ["email"], "invoice.voided": []}
    assert examples(versioned) == examples(versioned, "--channel", "eu") == plain
    assert examples(versioned, "--channel", OLD) == {"invoice.paid": ["amount"], "invoice.sent": ["email"]}
    assert examples(versioned, "--channel", NEW) == plain | {"invoice.paid": ["total"], "invoice.voided": ["reason"]}


def test_commands_say_when_they_miss_every_channel(versioned):
    assert versioned.run("event-types", "export", "--channel", NEW).stderr == b""
    assert b"2027-01-51" in versioned.run("event-types", "export", "--channel", "2027-01-51").stderr
    assert NEW.encode() in versioned.run("apply", "-", stdin=document(invoice_paid=webhook("plain"))).stderr


def test_applying_a_channels_file_again_changes_nothing(versioned):
    again = apply(versioned, document(invoice_paid=webhook("amount", description="Old")), "--channel", OLD)
    assert (again["changes"], again["omitted"], again["warnings"]) == ([], [], [])


def test_breaking_change_is_judged_within_its_channel(versioned):
    (warning,) = apply(versioned, document(invoice_paid=webhook("total")), "--channel", OLD, "--dry-run")["warnings"]
    assert OLD in warning
    assert "`amount`" in warning


def test_prune_removes_only_its_channel(versioned):
    before = {channel: examples(versioned, "--channel", channel) for channel in (OLD, NEW)}

    (warning,) = apply(versioned, document(invoice_voided=webhook("reason")), "--channel", NEW, "--prune")["warnings"]

    assert warning.startswith("invoice.paid")
    assert examples(versioned, "--channel", OLD) == before[OLD]
    assert examples(versioned, "--channel", NEW) == before[NEW] | {"invoice.paid": ["plain"]}


@pytest.mark.parametrize("options", [[], ["--reset-omitted"]])
def test_prune_without_a_channel_keeps_the_types_that_channels_document(versioned, options):
    applied = apply(versioned, document(invoice_opened=webhook("id")), "--prune", *options)

    changes = {change["path"][1]: change["action"] for change in applied["changes"]}
    assert changes == {"invoice.opened": "create", "invoice.sent": "remove"}
    assert examples(versioned, "--channel", NEW)["invoice.voided"] == ["reason"]


def test_file_without_a_channel_keeps_the_channels(versioned):
    apply(versioned, document(invoice_paid=webhook("plain", "more")), "--reset-omitted")
    versioned.run_json("event-types", "update", "invoice.paid", "--example", "-", stdin=b"{}")
    assert list(versioned.run_json("event-types", "show", "invoice.paid")["channels"]) == [OLD, NEW]


def test_exported_configuration_has_every_version(versioned, relay):
    exported = versioned.run("export").stdout
    tenant = Shell(RELAY_URL=relay.url).run_json("admin", "tenants", "create", "Staging", "--kind", "organization")
    staging = Shell(RELAY_URL=relay.url, RELAY_TENANT=tenant["id"])

    apply(staging, exported)

    assert staging.run_json("event-types", "list") == versioned.run_json("event-types", "list")
    assert apply(staging, exported)["changes"] == []


def test_no_channels_schema_names_a_type_that_one_channel_flags(shell):
    paid = webhook("total")
    schema = paid["post"]["requestBody"]["content"]["application/json"]["schema"]
    schema["properties"]["type"] = {"enum": ["invoice.paid", "plan.leaked"]}
    apply(shell, document(invoice_paid=paid), "--channel", OLD)

    apply(shell, document(invoice_paid=paid, plan_leaked=webhook("id", **{"x-internal": True})), "--channel", NEW)

    for channel in (OLD, NEW):
        assert "leaked" not in json.dumps(shell.run_json("event-types", "export", "--channel", channel))
    assert examples(shell, "--channel", OLD) == examples(shell, "--channel", NEW) == {"invoice.paid": ["total"]}
    assert shell.run_json("event-types", "show", "plan.leaked")["feature_flags"] == ["internal"]


@pytest.mark.parametrize(
    ("text", "options"),
    [
        (b"event_types: {}", ["--channel", OLD]),
        (document(invoice_paid=webhook("id")), ["--channel", ""]),
        (document(invoice_paid=webhook("id")), ["--channel", OLD, "--reset-omitted"]),
    ],
    ids=["configuration", "empty", "reset"],
)
def test_unusable_channel_is_a_usage_error(text, options):
    assert Shell().run("apply", "-", *options, stdin=text).returncode == 2


PAID = document(invoice_paid=webhook("id", "total"))


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        (PAID, PAID, None),
        (PAID, document(invoice_paid=webhook("id", "total", "note"), invoice_sent=webhook("id")), None),
        (b"", PAID, None),
        (document(), PAID, None),
        (document(invoice_sent=webhook("id", deprecated=True)), PAID, None),
        (PAID, document(invoice_paid=webhook("id")), "`total`"),
        (PAID, document(invoice_sent=webhook("id")), "invoice.paid"),
        (PAID, document(invoice_paid={"post": {"requestBody": 1}}, invoice_sent=webhook("id")), "invoice.paid"),
    ],
    ids=["same", "added", "new file", "first webhook", "deprecated", "field removed", "type removed", "unreadable"],
)
def test_diff_needs_no_server(tmp_path, old, new, named):
    (tmp_path / "new.json").write_bytes(new)

    done = Shell().run("event-types", "diff", "-", str(tmp_path / "new.json"), "--json", stdin=old)

    warnings = json.loads(done.stdout)["warnings"]
    assert done.returncode == len(warnings) == (named is not None)
    assert all(named in warning for warning in warnings)


@pytest.mark.parametrize("old", ["missing.json", "config.json"])
def test_diff_fails_for_a_file_that_it_cannot_compare(tmp_path, old):
    (tmp_path / "new.json").write_bytes(PAID)
    (tmp_path / "config.json").write_text('{"event_types": {}}')

    done = Shell().run("event-types", "diff", str(tmp_path / old), str(tmp_path / "new.json"))

    assert done.returncode != 0
    assert old.encode() in done.stderr


def with_schema(schema):
    return {"post": {"requestBody": {"content": {"application/json": {"schema": schema}}}}}


@pytest.mark.parametrize(
    ("item", "passes"),
    [
        ({"$ref": "paid.yaml"}, False),
        (with_schema({"$ref": "./paid.yaml#/Paid"}), False),
        (with_schema({"properties": {"line": {"$ref": "paid.yaml"}}}), False),
        (with_schema({"properties": {"place": {"$ref": "https://example.com/point.json"}}}), True),
    ],
    ids=["webhook", "schema", "field", "published schema"],
)
def test_diff_rejects_a_document_whose_payloads_are_in_other_files(tmp_path, item, passes):
    text = document(invoice_paid=item, invoice_sent=webhook("id"))
    (tmp_path / "new.json").write_bytes(text)

    done = Shell().run("event-types", "diff", "-", str(tmp_path / "new.json"), stdin=text)

    assert (done.returncode == 0) == passes
    assert (b"paid.yaml" in done.stderr) != passes
