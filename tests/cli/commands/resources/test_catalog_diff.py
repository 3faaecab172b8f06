"""`relay event-types diff` compares every webhook, including those that an import would leave out."""

import json

import pytest

from tests.cli.conftest import Shell

FORM = "application/x-www-form-urlencoded"


def webhook(schema, media_type="application/json"):
    return {"post": {"requestBody": {"content": {media_type: {"schema": schema}}}}}


def having(*names, **fields):
    return {"properties": {name: {"type": "string"} for name in names} | fields}


def reference(name):
    return {"$ref": f"#/components/schemas/{name}"}


@pytest.fixture
def diff(tmp_path):
    def run(old, new):
        files = [tmp_path / "old.json", tmp_path / "new.json"]
        for file, (webhooks, schemas) in zip(files, (old, new), strict=True):
            file.write_text(json.dumps({"openapi": "3.1.0", "webhooks": webhooks, "components": {"schemas": schemas}}))
        done = Shell().run("event-types", "diff", *map(str, files), "--json")
        warnings = json.loads(done.stdout)["warnings"]
        assert done.returncode == bool(warnings)
        return warnings

    return run


def test_change_is_found_whatever_the_key_size_or_media_type(diff):
    def document(field):
        webhooks = {
            "Invoice paid": webhook(having(field)),
            "a.form": webhook(having(field), FORM),
            "a.large": webhook(having(field) | {"description": "x" * 300_000}),
            "a.url": webhook({"$ref": f"https://example.com/{field}.json"}),
            "a.unreadable": {"$ref": f"https://example.com/{field}.json"},
            "a.swagger": {"post": {"parameters": [{"in": "body", "schema": having(field)}]}},
        }
        return webhooks, {}

    old = document("id")
    assert diff(old, old) == []
    warnings = diff(old, document("other"))
    assert all(warning.startswith(key) for key, warning in zip(old[0], warnings, strict=True))


@pytest.mark.parametrize("is_union", [False, True])
def test_field_that_lists_its_own_type_may_gain_names(diff, is_union):
    def document(*names):
        union = {"oneOf": [having(type={"const": name}) for name in names]}
        event = union if is_union else having(type={"enum": names})
        return {name: webhook(reference("Event")) for name in ("a.one", "a.unlisted", "a.two")}, {"Event": event}

    (warning,) = diff(document("a.one", "a.two"), document("a.one", "a.two", "a.three"))
    assert warning.startswith("a.unlisted")
    assert "a.three" in warning


def test_status_that_is_named_like_a_type_may_not_gain_values(diff):
    def document(*added):
        payload = having(event={"enum": ["paid", "sent", *added]}, status={"enum": ["paid", "open", *added]})
        return {name: webhook(payload) for name in ("paid", "sent")}, {}

    warnings = diff(document(), document("refunded"))
    assert [(each.split()[0], "`status`" in each) for each in warnings] == [("paid", True), ("sent", True)]


def test_first_new_values_are_named(diff):
    (warning,) = diff(*(({"a.b": webhook(having(code={"enum": list(codes)}))}, {}) for codes in ("A", "AWXYZ")))
    assert [f'"{code}"' in warning for code in "AWXYZ"] == [False, True, True, True, False]


def test_change_to_models_that_refer_to_each_other_reaches_every_type(diff):
    def document(*fields):
        models = {f"M{n}": having(next=reference(f"M{(n + 1) % 100}")) for n in range(100)}
        models["M3"]["properties"] |= having(*fields)["properties"]
        return {f"a.{name}": webhook(reference(name)) for name in models}, models

    assert diff(document("id"), document("id", "added")) == []
    assert len({warning.split()[0] for warning in diff(document("id"), document()) if "id`" in warning}) == 100
