"""Applications."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.extras.svix.api.harness import error_of

FROM_SVIX = "app_1srOrx2ZWZBpBUvZwXKQmoEYga2"


def test_sdk_manages_an_application(sdk, svix):
    given = sdk.api.ApplicationIn(name="Ada", uid="ada", metadata={"plan": "pro"}, throttle_rate=5)
    created = svix.application.create(given)
    assert (created.name, created.uid, created.metadata, created.throttle_rate) == ("Ada", "ada", {"plan": "pro"}, 5)
    assert svix.application.get(created.id) == svix.application.get("ada") == created
    assert svix.application.get_or_create(sdk.api.ApplicationIn(name="Other", uid="ada")) == created
    with pytest.raises(sdk.exceptions.HttpError) as conflict:
        svix.application.create(given)
    assert (conflict.value.status_code, conflict.value.code) == (409, "conflict")
    with pytest.raises(sdk.exceptions.HTTPValidationError):
        svix.application.create(sdk.api.ApplicationIn(name=""))

    patched = svix.application.patch("ada", sdk.api.ApplicationPatch(name="Ada L.", uid=None))
    assert (patched.name, patched.uid, patched.metadata, patched.throttle_rate) == ("Ada L.", None, {"plan": "pro"}, 5)
    assert patched.updated_at > patched.created_at == created.created_at
    replaced = sdk.upsert(svix.application)(created.id, sdk.api.ApplicationIn(name="Bob"))
    assert (replaced.id, replaced.metadata, replaced.throttle_rate) == (created.id, {}, None)
    assert svix.application.list().data == [replaced]

    svix.application.delete(created.id)
    assert svix.application.list().data == []


def test_put_creates_without_taking_the_uid_from_the_path(api, app):
    created = api.put("/app/bob", json={"name": " Bob\t", "rateLimit": 7})
    assert created.status_code == 201
    assert "uid" not in created.json()
    assert [created.json()[field] for field in ("name", "rateLimit", "throttleRate")] == [" Bob\t", 7, 7]
    assert error_of(api.put("/app/bob", json={"name": "Bob", "uid": "ada"})) == (409, "conflict")
    assert error_of(api.patch(f"/app/{created.json()['id']}", json={"uid": "ada"})) == (409, "conflict")


def test_concurrent_upserts_create_one_application(api):
    def upsert(number):
        body = {"name": "Ada", "uid": "ada"}
        return api.put("/app/ada", json=body) if number % 2 else api.post("/app?get_if_exists=true", json=body)

    with ThreadPoolExecutor(6) as pool:
        responses = list(pool.map(upsert, range(6)))
    assert sorted(response.status_code for response in responses) == [200] * 5 + [201]
    assert len({response.json()["id"] for response in responses}) == 1


def test_invalid_fields_are_named(api, app):
    cases = [
        ("name", ["", 1, "a\0", "x" * 2001]),
        ("uid", ["", "a b", "app_1", "..", "a\n", "x" * 257]),
        ("metadata", [[], {"a": "\0"}, {"a": "x" * 4096}]),
        ("throttleRate", [0, 65_536, 1.5, "1", True]),
    ]
    for field, values in cases:
        for value in values:
            for method, path in (("POST", "/app"), ("PATCH", "/app/ada")):
                response = api.request(method, path, json={"name": "Ada", field: value})
                assert error_of(response) == (422, f"body.{field}"), (method, value)


def test_iterators_page_in_both_directions(api):
    ids = [api.post("/app", json={"name": name}).json()["id"] for name in "abcde"]

    def page(**parameters):
        body = api.get("/app", params={"limit": 2, **parameters}).json()
        found = [each["id"] for each in body["data"]]
        assert (body["iterator"], body.get("prevIterator")) == ((found[-1], f"-{found[0]}") if found else (None, None))
        return "".join(each["name"] for each in body["data"]), body["done"]

    assert page() == ("ab", False)
    assert page(iterator=ids[2]) == ("de", True)
    assert page(iterator=ids[4]) == ("", True)
    assert page(iterator=f"-{ids[3]}") == ("bc", False)
    assert page(iterator=f"-{ids[2]}") == ("ab", True)
    assert page(order="descending") == ("ed", False)
    assert page(order="descending", iterator=ids[3]) == ("cb", False)
    assert page(order="descending", iterator=f"-{ids[1]}") == ("dc", False)
    assert page(limit=0, unknown="ignored") == ("", False)
    api.delete(f"/app/{ids[1]}").raise_for_status()
    assert page(iterator=ids[1]) == ("cd", False)

    assert error_of(api.get("/app?limit=251")) == (422, "query.limit")
    assert error_of(api.get("/app?iterator=msg_1")) == (422, "query.iterator")
    for query in ("limit=-1", "limit=x", "order=up"):
        assert error_of(api.get(f"/app?{query}")) == (400, "generic_error")


def test_imported_id_stays_usable(api, server):
    body = {"name": "Ada", "importedId": FROM_SVIX}
    assert api.post("/app", json=body).json()["id"] == FROM_SVIX
    later = api.post("/app", json={"name": "Bob"}).json()
    assert error_of(api.post("/app", json=body)) == (409, "conflict")
    assert api.put(f"/app/{FROM_SVIX}", json={"name": "Ada L."}).json()["id"] == FROM_SVIX

    other = server.create_organization().api
    assert error_of(other.get(f"/app/{FROM_SVIX}")) == (404, "not_found")
    assert other.post("/app", json={"name": "Copy", "importedId": later["id"]}).status_code == 201
    assert other.delete(f"/app/{later['id']}").status_code == 204

    assert api.delete(f"/app/{FROM_SVIX}").status_code == 204
    assert api.get("/app", params={"iterator": FROM_SVIX}).json()["data"] == [later]
    assert api.post("/app", json=body).status_code == 201


def test_application_is_a_customer(organization, app):
    organization.native.patch("/tenants/ada", json={"metadata": {"seats": 3}}).raise_for_status()
    assert organization.api.get(f"/app/{app}").json()["metadata"] == {"seats": "3"}
    assert organization.native.get("/tenants/ada").json()["kind"] == "customer"
    assert organization.api.delete("/app/ada/").status_code == 204
    assert organization.native.get("/tenants/ada").status_code == 404
