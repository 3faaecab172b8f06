"""Event types."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.extras.svix.api.harness import error_of

SCHEMAS = {"1": {"type": "object", "required": ["id"], "properties": {"id": {"pattern": "^(?!x)", "title": "\0é"}}}}


def names(client, **parameters):
    return [each["name"] for each in client.get("/event-type", params=parameters).raise_for_status().json()["data"]]


def test_sdk_manages_an_event_type(sdk, svix):
    fields = {"description": "Paid", "deprecated": True, "schemas": SCHEMAS, "feature_flags": ["a", "b"]}
    given = sdk.api.EventTypeIn(name="invoice.paid", group_name="billing", **fields)
    created = svix.event_type.create(given)
    assert created.model_dump(include={*fields, "group_name"}) == {**fields, "group_name": "billing"}
    assert svix.event_type.get("invoice.paid") == created
    assert svix.event_type.list(sdk.api.EventTypeListOptions(with_content=True)).data == [created]
    assert svix.event_type.list().data[0].schemas is None
    with pytest.raises(sdk.exceptions.HttpError) as conflict:
        svix.event_type.create(given)
    assert (conflict.value.status_code, conflict.value.code) == (409, "event_type_exists")

    patched = svix.event_type.patch("invoice.paid", sdk.api.EventTypePatch(schemas=None))
    assert (patched.schemas, patched.description, patched.feature_flags) == (None, "Paid", ["a", "b"])
    assert patched.updated_at > patched.created_at == created.created_at
    whole = sdk.api.EventTypeUpdate if sdk.generation == 1 else sdk.api.EventTypeUpsertIn
    replaced = sdk.upsert(svix.event_type)("invoice.paid", whole(description="New"))
    assert (replaced.description, replaced.deprecated, replaced.feature_flags) == ("New", False, None)

    svix.event_type.delete("invoice.paid")
    assert svix.event_type.get("invoice.paid").archived
    assert svix.event_type.list().data == []
    assert not svix.event_type.create(given).archived
    svix.event_type.delete("invoice.paid", sdk.api.EventTypeDeleteOptions(expunge=True))
    assert svix.event_type.list(sdk.api.EventTypeListOptions(include_archived=True)).data == []


def test_list_pages_by_name_and_skips_archived_types(api):
    for name in "dbeac":
        assert api.put(f"/event-type/{name}", json={"description": "", "archived": name == "c"}).status_code == 201
    assert names(api) == list("abde")
    assert names(api, include_archived=True, limit=2, iterator="a") == list("bc")
    assert names(api, archive_status="archived") == names(api, archive_status="archived", order="descending") == ["c"]
    assert names(api, archive_status="all") == list("abcde")
    assert names(api, archive_status="active", include_archived=True) == list("abde")
    assert names(api, limit=2, iterator="-e") == list("bd")
    assert names(api, order="descending", limit=3) == list("edb")


def test_one_of_concurrent_creations_wins(api):
    with ThreadPoolExecutor(4) as pool:
        responses = pool.map(lambda n: api.post("/event-type", json={"name": "a", "description": str(n)}), range(4))
    assert sorted(response.status_code for response in responses) == [201, 409, 409, 409]


def test_invalid_and_missing_types(api):
    cases = [
        ("name", ["", "a b", "..", "x" * 257, None]),
        ("description", [None, "\0"]),
        ("archived", ["true"]),
        ("featureFlag", ["a b"]),
        ("schemas", [[], {"1": {"type": "nothing"}}, {"1": json.loads('{"not":' * 70 + "{}" + "}" * 70)}]),
    ]
    for field, values in cases:
        for value in values:
            response = api.post("/event-type", json={"name": "a", "description": "", field: value})
            assert error_of(response) == (422, f"body.{field}"), value
    assert api.put("/event-type/relay.test", json={"description": ""}).status_code == 422
    for path in ("/event-type/missing", "/event-type/a%00b", "/event-type/missing?expunge=true"):
        for method in ("GET", "PATCH", "DELETE"):
            assert error_of(api.request(method, path, json={})) == (404, "not_found")


def test_both_apis_share_the_catalog_and_schemas_are_not_enforced(organization, app):
    api, native = organization.api, organization.native
    api.post("/event-type", json={"name": "a", "description": "", "schemas": SCHEMAS, "featureFlag": "beta"})
    native.put("/event-types/a", json={"description": "Native", "example": {"n": 1}}).raise_for_status()
    shown = api.get("/event-type/a").json()
    assert (shown["description"], shown["schemas"], shown["featureFlag"]) == ("Native", SCHEMAS, "beta")
    assert native.post("/events", json={"type": "a"}, headers={"relay-tenant": "ada"}).status_code == 202

    assert api.put("/event-type/a", json={"description": "Svix"}).status_code == 200
    assert native.get("/event-types/a").json()["example"] == {"n": 1}


def test_feature_flags_hide_types_from_portal_tokens(organization, app):
    for name, flag in (("alpha", "alpha"), ("beta", "beta"), ("plain", None)):
        organization.api.put(f"/event-type/{name}", json={"description": "", "featureFlag": flag}).raise_for_status()
    token = organization.portal_token(app, featureFlags=["beta"])
    api, native = organization.server.client(token), organization.server.client(token, "/v1")
    assert names(api) == [each["type"] for each in native.get("/event-types").json()["data"]] == ["beta", "plain"]
    assert [api.get(f"/event-type/{name}").status_code for name in ("alpha", "beta")] == [404, 200]
    assert [native.get(f"/event-types/{name}").status_code for name in ("alpha", "beta")] == [404, 200]
    assert names(organization.server.client(organization.portal_token(app))) == ["plain"]


def test_export_has_only_the_types_of_a_portal_tokens_flags(organization, app):
    for flag in ("alpha", "beta"):
        body = {"description": "", "featureFlag": flag, "schemas": {"9": {}, "10": {"examples": [{"n": 1}]}}}
        organization.api.put(f"/event-type/{flag}", json=body).raise_for_status()
    native = organization.server.client(organization.portal_token(app, featureFlags=["beta"]), "/v1")
    for query in ("", "?include_flagged=true"):
        assert list(native.get(f"/catalog/openapi.json{query}").json()["webhooks"]) == ["beta"]
    assert native.get("/event-types/beta").json()["example"] == {"n": 1}
