"""Relay accepts the requests that Svix accepts, and their values then work in the rest of Relay."""

import json
from base64 import b64encode
from datetime import UTC, datetime

import pytest
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st

from tests.extras.svix.api import valid_requests as valid
from tests.extras.svix.api.deliveries import URL, native_endpoint
from tests.extras.svix.api.harness import DEADLINE, error_of

pytestmark = pytest.mark.slow

ENDPOINT = "/app/ada/endpoint/one"

# Shrinking would repeat thousands of requests.
seeded = settings(max_examples=15, phases=[Phase.generate], suppress_health_check=list(HealthCheck))


def ok(response):
    assert response.is_success, response.text
    return response.json() if response.content else None


def assert_kept(sent, shown, *fields):
    assert {name: shown.get(name) or None for name in fields} == {name: sent.get(name) or None for name in fields}


@seeded
@given(valid.applications, valid.event_types, valid.portal_sessions)
def test_applications_and_event_types_round_trip(server, application, event_type, session):
    organization = server.create_organization()
    api, native = organization.api, organization.native
    for collection, sent, key in (("/app", application, "uid"), ("/event-type", event_type, "name")):
        assert_kept(sent, ok(api.post(collection, json=sent)), *sent)
        for method in ("PUT", "PATCH"):
            assert_kept(sent, ok(api.request(method, f"{collection}/{sent[key]}", json=sent)), *sent)
    token = organization.portal_token(application["uid"], **session)
    assert_kept(application, ok(server.client(token).get(f"/app/{application['uid']}")), *application)
    (customer,) = ok(native.get("/tenants?kind=customer"))["data"]
    changed = ok(native.patch(f"/tenants/{customer['id']}", json={"metadata": customer["metadata"]}))
    assert_kept(application, changed, "name", "uid", "metadata")
    ok(native.put(f"/event-types/{event_type['name']}", json={"description": event_type["description"]}))


@seeded
@given(data=st.data(), uid=valid.uids("app_"), name=valid.names, credentials=valid.credentials, headers=valid.headers)
def test_endpoints_round_trip_and_receive_messages(server, receiver, data, uid, name, credentials, headers):
    organization, app = server.create_organization(), f"/app/{uid}"
    api, native = organization.api, organization.native
    ok(api.post("/app", json={"name": "Ada", "uid": uid}))
    ok(api.post("/event-type", json={"name": name, "description": ""}))
    sent = data.draw(valid.endpoints) | {
        "url": data.draw(valid.urls(receiver.port, credentials)),
        "filterTypes": [name],
    }
    created = ok(api.post(f"{app}/endpoint", json=sent))
    assert_kept(sent, created, "description", "uid", "metadata", "throttleRate", "filterTypes")
    assert set(created["channels"] or ()) == set(sent.get("channels") or ())
    path = f"{app}/endpoint/{created['uid'] or created['id']}"
    for method, again in (("PATCH", sent), ("PUT", created)):
        ok(api.request(method, f"{path}/headers", json={"headers": headers}))
        assert_kept(created, ok(api.request(method, path, json=again)), *created.keys() - {"updatedAt"})
    ok(api.post(f"{path}/secret/rotate", json=data.draw(valid.rotations)))

    (shown,) = ok(native.get("/endpoints?tenant=*"))["data"]
    options = {each: shown[each] for each in ("url", "description", "event_types", "channels", "headers", "metadata")}
    ok(native.patch(f"/endpoints/{shown['id']}", json=options, headers={"relay-tenant": shown["tenant"]}))

    receiver.clear()
    message = data.draw(valid.messages) | {"eventType": name, "channels": (created["channels"] or [name])[:5]}
    posted = ok(api.post(f"{app}/msg", json=message))
    (arrival,) = receiver.wait_for(1, DEADLINE)
    assert (arrival.path, json.loads(arrival.body)) == ("/ok", message["payload"])
    basic = credentials and f"Basic {b64encode(':'.join(credentials).encode()).decode()}"
    assert arrival.header("authorization") == basic
    for header, value in headers.items():
        assert arrival.header(header).encode("latin-1").decode() == value.strip(" \t")
    assert_kept(
        message, ok(api.get(f"{app}/msg/{posted['eventId'] or posted['id']}")), "eventId", "eventType", "payload"
    )
    assert len(ok(native.get("/receipts", params={"tenant": "*", "type": name}))["data"]) == 1
    portal = server.client(organization.portal_token(uid), f"/portal/{organization.id}")
    for page in (f"/endpoints/{shown['id']}", f"/endpoints/{shown['id']}/edit", "/deliveries", f"/event-types/{name}"):
        portal.get(page).raise_for_status()


def test_queries_and_periods_are_accepted(api, app):
    message = ok(api.post("/app/ada/msg", json={"eventType": "a", "payload": {}}))["id"]
    times = valid.timestamps(st.integers(1, 14).map(lambda day: datetime(2024, 3, day, tzinfo=UTC)))

    @seeded
    @given(valid.list_queries, st.fixed_dictionaries({"since": times, "until": times}))
    def check(query, period):
        endpoint = "endpoint/" + ok(api.post("/app/ada/endpoint", json={"url": URL, "channels": ["unused"]}))["id"]
        lists = ("endpoint", "msg", f"{endpoint}/msg", f"attempt/{endpoint}", f"attempt/msg/{message}")
        for path in ("/app", "/event-type", *(f"/app/ada/{each}" for each in (*lists, f"msg/{message}/endpoint"))):
            ok(api.get(path, params=query))
        ok(api.get(f"/app/ada/{endpoint}/stats", params=period))
        ok(api.post(f"/app/ada/{endpoint}/recover", json=period))

    check()


def test_endpoint_can_have_many_types(api, app):
    types = [ok(api.post("/event-type", json={"name": f"t.{n}", "description": ""}))["name"] for n in range(120)]
    assert ok(api.post("/app/ada/endpoint", json={"url": URL, "filterTypes": types}))["filterTypes"] == types


def test_null_empties_metadata_and_keeps_fields_that_need_a_value(api, app):
    kept = {"url": URL, "description": "d", "disabled": True}
    ok(api.put(ENDPOINT, json={**kept, "uid": "one", "metadata": {"a": "b"}}))
    assert_kept(kept, ok(api.patch(ENDPOINT, json=dict.fromkeys([*kept, "metadata"]))), *kept, "metadata")


def test_name_too_large_to_index_is_rejected(api):
    name = "".join(chr(0x20000 + number * 7919 % 40_000) for number in range(1000))
    assert error_of(api.post("/app", json={"name": name})) == (422, "body.name")


def test_credentials_follow_the_url_and_stay_hidden(api, app, organization, server):
    url = URL.replace("//", "//ada:private@")
    ok(api.put(ENDPOINT, json={"url": url, "uid": "one"}))
    assert ok(api.get(f"{ENDPOINT}/headers")) == {"headers": {}, "sensitive": []}
    assert_kept({"url": URL, "headers": {"Authorization": "***"}}, native_endpoint(organization), "url", "headers")
    reader, portal = map(server.client, (server.create_key(organization.id, "read"), organization.portal_token(app)))
    assert ok(reader.get(ENDPOINT))["url"] == ok(portal.patch(ENDPOINT, json={"url": URL}))["url"] == URL
    ok(portal.put(f"{ENDPOINT}/headers", json={"headers": {}}))
    assert ok(api.get(ENDPOINT))["url"] == url
    for client, other in ((api, URL), (portal, "https://example.org/")):
        assert ok(api.patch(ENDPOINT, json={"url": url}))["url"] == url
        ok(client.patch(ENDPOINT, json={"url": other}))
        assert native_endpoint(organization)["headers"] == {}


def test_uid_that_looks_like_an_id_never_selects_another_tenant(api, app, organization, server):
    other, message = server.create_organization(), {"eventType": "a", "payload": {}}
    foreign = ok(other.native.post("/tenants", json={"name": "Eve", "uid": "eve"}))["id"]
    for uid in (foreign, other.id, "acct_1Nv0abc"):
        for _ in range(2):  # The second time, the cache has the deleted application.
            api.delete(f"/app/{uid}")
            created = ok(api.post("/app", json={"name": "Bob", "uid": uid}))["id"]
            posted = ok(api.post(f"/app/{uid}/msg", json=message))
            assert ok(api.get(f"/app/{created}/msg"))["data"] == [posted]
        assert organization.native.get(f"/tenants/{uid}").status_code == 404
        for client in (organization.native, server.client(organization.portal_token(uid), "/v1")):
            assert client.get("/endpoints", headers={"relay-tenant": uid}).status_code in (403, 404)
    assert ok(other.api.get("/app/eve/msg"))["data"] == []

    sibling = {"name": "Bob", "uid": ok(organization.native.get("/tenants/ada"))["id"]}
    assert error_of(api.post("/app?get_if_exists=true", json=sibling)) == (409, "conflict")
    assert error_of(api.patch(f"/app/{created}", json=sibling)) == (409, "conflict")


def test_native_api_takes_back_a_uid_that_looks_like_an_id_but_never_sets_one(api, organization):
    native = organization.native
    ok(api.post("/app", json={"name": "Bob", "uid": "acct_1Nv0abc"}))
    (customer,) = ok(native.get("/tenants?kind=customer"))["data"]
    path = f"/tenants/{customer['id']}"
    for method in ("PATCH", "PUT"):
        assert ok(native.request(method, path, json={"name": method, "uid": customer["uid"]}))["name"] == method
    for method, target in (("PATCH", path), ("PUT", path), ("PUT", "/tenants/new"), ("POST", "/tenants")):
        assert native.request(method, target, json={"name": "Eve", "uid": customer["id"]}).status_code == 422


def test_uid_too_large_to_index_with_the_name_is_rejected(api, organization):
    name = "".join(chr(0x20000 + number * 7919 % 40_000) for number in range(640))
    ok(api.post("/app", json={"name": name, "uid": "big"}))
    assert organization.native.patch("/tenants/big", json={"uid": bytes(range(128)).hex()}).status_code == 422


@pytest.mark.parametrize("header", ["AUTHORIZATION", "Authorization"])
def test_basic_header_from_the_native_api_is_a_custom_header(api, app, organization, header):
    url = URL.replace("//", "//ada:private@")
    ok(api.put(ENDPOINT, json={"url": url, "uid": "one"}))
    path = f"/endpoints/{native_endpoint(organization)['id']}"
    for headers, shown in (({"Authorization": "***"}, url), ({header: "Basic YTpi"}, URL)):
        ok(organization.native.patch(path, json={"headers": headers}, headers={"relay-tenant": "ada"}))
        assert ok(api.get(ENDPOINT))["url"] == shown
    ok(api.patch(ENDPOINT, json={"url": f"{URL}/moved"}))
    assert [name.lower() for name in ok(api.get(f"{ENDPOINT}/headers"))["sensitive"]] == ["authorization"]
    ok(api.put(f"{ENDPOINT}/headers", json={"headers": {}}))
    assert native_endpoint(organization)["headers"] == {}


def test_portal_shows_only_the_public_half_of_a_key(api, app, organization, server):
    seed = b64encode(bytes(range(32))).decode()
    ok(api.post("/app/ada/endpoint", json={"url": URL, "secret": f"whsk_{seed}"}))
    endpoint = native_endpoint(organization)
    portal = server.client(organization.portal_token(app), f"/portal/{organization.id}")
    page = portal.get(f"/endpoints/{endpoint['id']}").text
    assert f"<code>{endpoint['public_key']}</code>" in page
    assert seed not in page


@pytest.mark.parametrize("name", ["n" * 1_999, " Bob\u00a0"], ids=len)
def test_native_api_takes_back_any_name_but_checks_a_new_one(api, organization, name):
    ok(api.post("/app", json={"name": name, "uid": "bob"}))
    for send in (organization.native.patch, organization.native.put):
        assert ok(send("/tenants/bob", json={"name": name}))["name"] == name
        assert send("/tenants/bob", json={"name": f"{name}x"}).status_code == 422


def test_exported_svix_endpoint_keeps_its_key_type(organization):
    def apply(**endpoints):
        return native.post("/config/apply", json={"config": {"endpoints": endpoints}})

    native, hmac, seed = organization.native, {"url": URL, "signature": "svix"}, b64encode(bytes(32)).decode()
    ok(apply(original={**hmac, "secret": f"whsk_{seed}"}, existing=hmac))
    entry = ok(native.get("/config"))["endpoints"]["original"]
    for changes in (2, 0):
        response = apply(original=entry, existing=entry, new=entry)
        assert len(ok(response)["changes"]) == changes
        assert "whsk_" not in response.text
    assert [each["public_key"][:5] for each in ok(native.get("/endpoints"))["data"]] == ["whpk_"] * 3
    for conflict in ({"key_type": "rsa"}, {"signature": "relay"}, {"secret": f"whsec_{seed}"}):
        assert apply(other=entry | conflict).status_code == 422
