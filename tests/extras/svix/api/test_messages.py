"""Posting, reading and listing messages."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.extras.svix.api.harness import DEADLINE, error_of
from tests.extras.svix.api.resources import MESSAGE, post


def listed(api, **parameters):
    return [each["id"] for each in api.get("/app/ada/msg", params=parameters).raise_for_status().json()["data"]]


def subscribe(organization, url, **fields):
    created = organization.native.post("/endpoints", json={"url": url, **fields}, headers={"relay-tenant": "ada"})
    return created.raise_for_status().json()["id"]


def test_sdk_manages_a_message(sdk, svix, app):
    given = sdk.api.MessageIn(event_type="invoice.paid", payload={"total": 5}, event_id="inv_1", channels=["eu"])
    created = svix.message.create(app, given, sdk.api.MessageCreateOptions(with_content=True))
    assert (created.event_id, created.channels, created.payload) == ("inv_1", ["eu"], {"total": 5})
    with_content = sdk.api.MessageGetOptions(with_content=True)
    assert svix.message.get("ada", "inv_1", with_content) == svix.message.get(app, created.id, with_content) == created
    options = sdk.api.MessageListOptions(with_content=True, event_types=["invoice.paid", "other"], channel="eu")
    assert svix.message.list(app, options).data == [created]
    with pytest.raises(sdk.exceptions.HttpError) as conflict:
        svix.message.create(app, given)
    assert (conflict.value.status_code, conflict.value.code) == (409, "conflict")

    svix.message.expunge_content(app, "inv_1")
    assert svix.message.get(app, created.id, with_content).payload == {"expired": True}


@pytest.mark.parametrize("payload", [b'{ "n":1.10,\n"n":1e999, "s":"\\u0000\xc3\xa9" }', rb'{"lone":"\ud800"}'])
def test_payload_bytes_are_kept(api, app, organization, receiver, payload):
    subscribe(organization, receiver.url())
    created = api.post("/app/ada/msg/", content=b'{"payload": %b , "eventType":"a"}' % payload)
    assert created.status_code == 202
    assert payload in created.content
    assert payload in api.get("/app/ada/msg").content
    assert receiver.wait_for(1, DEADLINE)[0].body == payload


def test_a_deep_payload_is_delivered_and_leaves_the_list_readable(api, app, organization, receiver):
    subscribe(organization, receiver.url())
    payload = b'{"a":' * 100_000 + b"1" + b"}" * 100_000
    assert api.post("/app/ada/msg", content=b'{"eventType":"a","payload":%b}' % payload).status_code == 202
    assert receiver.wait_for(1, DEADLINE)[0].body == payload
    assert [each["payload"] for each in api.get("/app/ada/msg").json()["data"]] == [{"expired": True}]


def test_raw_payload_replaces_the_body(api, app, organization, receiver):
    subscribe(organization, receiver.url())
    assert post(api, transformationsParams={"rawPayload": "a,b\n"}).json()["payload"] == {"expired": True}
    assert receiver.wait_for(1, DEADLINE)[0].body == b"a,b\n"


def test_raw_payload_has_the_requested_content_type_if_valid(api, app, organization, receiver):
    subscribe(organization, receiver.url())
    invalid = ["", "xml", "a/b\r\nX: 1", "a/b\n", "a/é", "a/b, c/d", "a/" + "b" * 300, 5, None]
    cases = [
        ({"content-type": "application/xml"}, "application/xml"),
        ({"A": "a/b", "Content-Type": " text/csv;\tcharset=utf-8"}, "text/csv; charset=utf-8"),
        (["content-type"], "application/json"),
        *(({"content-type": value}, "application/json") for value in invalid),
    ]
    post(api, payload={}, transformationsParams={"headers": {"content-type": "text/csv"}}).raise_for_status()
    expected = {"{}": "application/json"}
    for number, (headers, content_type) in enumerate(cases):
        post(api, transformationsParams={"rawPayload": str(number), "headers": headers}).raise_for_status()
        expected[str(number)] = content_type
    arrivals = receiver.wait_for(len(expected), DEADLINE)
    assert {each.body.decode(): each.header("content-type") for each in arrivals} == expected


def test_retention_can_be_one_day(api, app):
    assert post(api, payloadRetentionPeriod=1).status_code == 202


def test_invalid_messages_are_rejected(api, app):
    for field, values in {
        "eventType": [None, "", "a b", "a\0", "a" * 257, 5],
        "payload": [None, [], "text", 1],
        "eventId": ["", "msg_1", "a b", "a" * 257, 1],
        "channels": [[], list("abcdef"), "eu"],
        "payloadRetentionPeriod": [0, 91, "5"],
    }.items():
        assert {error_of(post(api, **{field: value})) for value in values} == {(422, f"body.{field}")}
    assert error_of(post(api, channels=["a,b"])) == (422, "body.channels.0")
    for body in (b"", b"[]", b"{", b'{"eventType":"a","payload":{"a":NaN}}', rb'{"eventType":"\ud800","payload":{}}'):
        assert error_of(api.post("/app/ada/msg", content=body)) == (422, "body")
    assert error_of(post(api, payload={"large": "x" * 1_100_000})) == (413, "payload_too_large")
    assert error_of(api.post("/app/ada/msg", json=MESSAGE, headers={"relay-hops": "99"}))[0] == 400
    assert error_of(post(api, app="nobody")) == (404, "not_found")
    assert error_of(api.get("/app/ada/msg/%00")) == (404, "not_found")
    assert listed(api) == []


def test_idempotency_key_returns_the_first_message_whatever_the_body(api, app):
    first = post(api, "a key", eventId="one").json()
    assert post(api, "a key", eventId="one", payload={}).json() == post(api, "a key", eventId="two").json() == first
    assert error_of(post(api, "another", eventId="one")) == (409, "conflict")
    assert post(api, "another", eventId="two").json()["eventId"] == "two"
    assert len(listed(api)) == 2


def test_event_id_is_unique_per_application(api, app):
    with ThreadPoolExecutor(6) as pool:
        statuses = sorted(pool.map(lambda _: post(api, eventId="one").status_code, range(6)))
    assert statuses == [202, 409, 409, 409, 409, 409]
    assert post(api, app="bob", eventId="one", application={"name": "Bob", "uid": "bob"}).status_code == 202


def test_application_is_created_again_after_its_deletion(api, app):
    application = {"name": "New", "uid": "ada"}
    post(api, application=application).raise_for_status()
    assert api.get("/app/ada").json()["name"] == "Ada"
    assert error_of(post(api, app="bob", application=application)) == (422, "body.application.uid")

    api.delete("/app/ada").raise_for_status()
    created = post(api, application=application).json()
    assert (api.get("/app/ada").json()["name"], listed(api)) == ("New", [created["id"]])


def test_ingest_key_can_only_post(server, organization, app):
    api = server.client(server.create_key(organization.id, "ingest"))
    assert post(api, "key").json()["id"] == post(api, "key").json()["id"]
    assert api.get("/app/ada/msg").status_code == 403


def test_list_pages_in_both_directions(api, app):
    created = [post(api, eventType=f"type.{number % 2}").json() for number in range(5)]
    created.sort(key=lambda each: each["id"])
    a, b, c, d, e = (each["id"] for each in created)
    first = api.get("/app/ada/msg?limit=2&with_content=false").json()
    assert (first["iterator"], first["prevIterator"], first["done"]) == (d, f"-{e}", False)
    assert first["data"][0] == created[-1] | {"payload": {}}
    assert listed(api, iterator=d) == [c, b, a]
    assert listed(api, iterator=f"-{a}", limit=2) == [c, b]
    assert api.get("/app/ada/msg", params={"iterator": f"-{c}", "limit": 2}).json()["done"]

    middle = created[2]["timestamp"]
    assert listed(api, before=middle) == [each["id"] for each in created if each["timestamp"] < middle][::-1]
    assert listed(api, after=middle, limit=1) == [each["id"] for each in created if each["timestamp"] > middle][:1]
    assert len(listed(api, event_types="type.1")) == 2
    assert len(listed(api, event_types=["type.0", "type.1"])) == 5
    assert listed(api, channel="eu") == listed(api, limit=0) == listed(api, after="9999-12-31T23:59:59Z") == []
    assert error_of(api.get("/app/ada/msg?iterator=msg_1")) == (422, "query.iterator")


def test_sdk_and_native_api_route_channels_alike(sdk, svix, app, organization, receiver):
    native, ada = organization.native, {"relay-tenant": "ada"}
    for name, channels in {"all": [], "old": ["v1"], "new": ["v2"], "both": ["v1", "v2"]}.items():
        subscribe(organization, receiver.url(f"/ok/{name}"), name=name, channels=channels)
    for channels, expected in [
        (None, {"all"}),
        (["V1"], {"all"}),
        (["v1"], {"all", "old", "both"}),
        (["v2"], {"all", "new", "both"}),
        (["v2", "v1"], {"all", "old", "new", "both"}),
    ]:
        event_type = ".".join(["a", *(channels or [])])
        svix.message.create(app, sdk.api.MessageIn(event_type=event_type, payload={}, channels=channels))
        header = {"relay-channels": ",".join(channels)} if channels else {}
        native.post("/events", json={"type": event_type}, headers=ada | header)
        native.post("/events/batch", json=[{"type": event_type, "payload": {}, "channels": channels}], headers=ada)
        receipts = native.get("/receipts", params={"type": event_type}, headers=ada).json()["data"]
        routes = [(each["channels"], sorted(one["consumer"] for one in each["deliveries"])) for each in receipts]
        assert routes == [(channels or [], sorted(expected))] * 3


def test_channels_select_endpoints_also_in_a_replay(api, app, organization, receiver):
    subscribe(organization, receiver.url("/ok/all"))
    subscribe(organization, receiver.url("/ok/eu"), channels=["eu", "uk"])
    for channels in (None, ["us"], ["us", "eu"]):
        post(api, payload={"channels": channels}, channels=channels).raise_for_status()
    receipts = organization.native.get("/receipts", headers={"relay-tenant": "ada"}).json()["data"]
    assert sorted(len(each["deliveries"]) for each in receipts) == [1, 1, 2]
    assert receiver.wait_for(1, DEADLINE, "/ok/eu")[0].body == b'{"channels":["us","eu"]}'

    late = subscribe(organization, receiver.url("/ok/us"), channels=["us"])
    replay = {"mode": "missing", "since": "2000-01-01"}
    organization.native.post(f"/endpoints/{late}/replays", json=replay, headers={"relay-tenant": "ada"})
    receiver.wait_for(2, DEADLINE, "/ok/us")
    receipts = organization.native.get("/receipts", headers={"relay-tenant": "ada"}).json()["data"]
    assert sorted(len(each["deliveries"]) for each in receipts) == [1, 2, 3]


def test_messages_of_one_type_share_no_fields(api, app):
    bodies = [{"payload": {"n": 1}}, {"payload": {"n": 2}, "eventId": "two"}, {"payload": {"n": 3}}]
    created = [post(api, **body).json() for body in bodies]
    stored = [api.get(f"/app/ada/msg/{message['id']}").json() for message in created]
    assert stored == created
    assert [(message["payload"]["n"], message["eventId"]) for message in stored] == [(1, None), (2, "two"), (3, None)]


def test_unsupported_headers_are_rejected(api, app):
    used = {"Relay-Subject": "ada", "Relay-Ordering-Key": "a"}
    api.post("/app/ada/msg", json=MESSAGE, headers=used).raise_for_status()
    for name in ("Relay-Subjet", "Relay-Channels"):
        response = api.post("/app/ada/msg", json=MESSAGE, headers={name: "v1"})
        assert (response.status_code, name in response.json()["detail"]) == (400, True)
    assert api.post("/app", json={"name": "a"}, headers={"Relay-Tenent": "a"}).status_code == 400
