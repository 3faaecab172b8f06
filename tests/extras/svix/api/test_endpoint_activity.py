"""Statistics, example messages, recovery, replays and operational webhooks."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from tests.extras.svix.api.deliveries import SECRET, URL, change_natively, eventually, post_event, verifies
from tests.extras.svix.api.harness import DEADLINE, error_of

ENDPOINT = "/app/ada/endpoint/one"
OPERATIONAL = "/operational-webhook/endpoint"

pytestmark = pytest.mark.usefixtures("app")


def create(api, url=URL):
    return api.post("/app/ada/endpoint", json={"url": url, "uid": "one"}).raise_for_status().json()["id"]


def ago(**amount):
    return datetime.now(UTC) - timedelta(**amount)


@pytest.mark.slow
def test_sdk_recovers_and_replays(sdk, svix, api, organization, receiver):
    post_event(organization, "missed")
    create(api, receiver.url("/status/410"))
    change_natively(organization, retry={"max_attempts": 2, "base_seconds": 0.01})
    post_event(organization, "failed")
    eventually(lambda: svix.endpoint.get_stats("ada", "one").fail == 2)
    api.patch(ENDPOINT, json={"url": receiver.url()})

    since, tasks = ago(hours=1), []
    for start, given, name, types in (
        (svix.endpoint.recover, sdk.api.RecoverIn(since=since), "recover", ["failed"]),
        (svix.endpoint.replay_missing, sdk.api.ReplayIn(since=since), "replay", ["missed"]),
        (
            svix.endpoint.bulk_replay,
            sdk.api.BulkReplayIn(since=since, event_types=["failed"]),
            "bulk-replay",
            ["failed"],
        ),
    ):
        receiver.clear()
        tasks.append(start("ada", "one", given))
        assert (tasks[-1].status, tasks[-1].task) == ("running", f"endpoint.{name}")
        eventually(lambda: svix.endpoint.get_stats("ada", "one").success == len(tasks))
        assert [each.header("relay-event-type") for each in receiver.received()] == types
        finished = svix.background_task.get(tasks[-1].id)
        assert (finished.status, finished.task, finished.data) == ("finished", tasks[-1].task, {"messagesSent": 1})
    assert [each.id for each in svix.background_task.list().data] == [each.id for each in reversed(tasks)]


def test_tasks_belong_to_their_organization(api, server):
    create(api)
    period = {"since": ago(days=14).isoformat()}
    first, second = (api.post(f"{ENDPOINT}/{name}", json=period).json()["id"] for name in ("recover", "bulk-replay"))

    def listed(client, **query):
        return [each["id"] for each in client.get("/background-task", params=query).json()["data"]]

    assert listed(api, iterator=second) == listed(api, task="endpoint.recover") == [first]
    assert listed(api, iterator=f"-{first}") == [second]
    assert api.get(f"/background-task/{first}").json()["task"] == "endpoint.recover"
    other = server.create_organization().api
    assert (listed(other), error_of(other.get(f"/background-task/{first}"))) == ([], (404, "not_found"))


def test_periods_and_filters_are_checked(api):
    create(api)
    old = ago(days=29).isoformat()
    assert error_of(api.post(f"{ENDPOINT}/recover", json={"since": old})) == (422, "body.since")
    assert error_of(api.post(f"{ENDPOINT}/bulk-replay", json={"since": old, "tag": "a"})) == (422, "body.tag")
    for query in ({"since": old}, {"until": ago(days=-1).isoformat()}):
        assert error_of(api.get(f"{ENDPOINT}/stats", params=query)) == (400, "invalid_range")


def test_example_comes_from_the_schema_and_is_counted(api, receiver):
    create(api, receiver.url())
    api.post("/event-type", json={"name": "bare", "description": ""})
    api.post("/event-type", json={"name": "full", "description": "", "schemas": {"1": {"examples": [{"a": 1}]}}})
    unknown, bare, full = (api.post(f"{ENDPOINT}/send-example", json={"eventType": n}) for n in ("no", "bare", "full"))
    assert (error_of(unknown), error_of(bare), full.status_code) == ((404, "not_found"), (400, "invalid_scheme"), 200)
    assert receiver.wait_for(1, DEADLINE)[0].body == b'{"a":1}'
    expected = {"success": 1, "pending": 0, "sending": 0, "fail": 0, "canceled": 0}
    eventually(lambda: api.get(f"{ENDPOINT}/stats").json() == expected)
    assert api.get(f"{ENDPOINT}/stats", params={"until": ago(hours=1).isoformat()}).json()["success"] == 0


def test_example_index_chooses_the_example(api, receiver):
    create(api, receiver.url())
    api.post(
        "/event-type", json={"name": "two", "description": "", "schemas": {"1": {"examples": [{"a": 1}, {"a": 2}]}}}
    )

    def send_example(index):
        return api.post(f"{ENDPOINT}/send-example", json={"eventType": "two", "exampleIndex": index})

    assert [send_example(index).status_code for index in (-1, 2, 1)] == [422, 400, 200]
    assert receiver.wait_for(1, DEADLINE)[0].body == b'{"a":2}'


def test_openapi_import_names_the_command(api):
    response = api.post("/event-type/import/openapi", json={})
    assert error_of(response) == (501, "not_implemented")
    assert "relay apply" in response.json()["detail"]


def test_example_keeps_its_digits(api, receiver):
    create(api, receiver.url())
    for count, (method, path) in enumerate([("POST", ""), ("PUT", "/rate"), ("PATCH", "/rate")], 1):
        example = b'{"rate":%d.000000000000000001}' % count
        schemas = b'{"1":{"multipleOf":0.10,"examples":[%b]}}' % example
        body = b'{"name":"rate","description":"","schemas":%b}' % schemas
        assert schemas in api.request(method, f"/event-type{path}", content=body).content
        api.post(f"{ENDPOINT}/send-example", json={"eventType": "rate"})
        assert receiver.wait_for(count, DEADLINE)[-1].body == example


def test_sdk_manages_an_operational_endpoint(sdk, svix, api, app, organization, receiver):
    hooks = svix.operational_webhook.endpoint
    organization.native.post("/endpoints", json={"url": URL, "event_types": ["other"]}).raise_for_status()
    created = hooks.create(sdk.api.OperationalWebhookEndpointIn(url=receiver.url(), uid="ops"))
    assert hooks.list().data == [hooks.get("ops")] == [created]
    hooks.rotate_secret("ops", sdk.api.OperationalWebhookEndpointSecretIn(key=SECRET))
    assert hooks.get_secret("ops").key == SECRET
    set_headers = hooks.update_headers if sdk.generation == 1 else hooks.set_headers
    set_headers("ops", sdk.api.OperationalWebhookEndpointHeadersIn(headers={"A": "1"}))
    assert hooks.get_headers("ops").headers == {"A": "1"}

    data = {"appId": app, "appUid": "ada", "endpointId": create(api), "endpointUid": "one"}
    api.patch(ENDPOINT, json={"disabled": True})
    api.delete(ENDPOINT)
    arrivals = receiver.wait_for(3, DEADLINE)
    assert all(verifies(sdk, SECRET, each) for each in arrivals)
    events = sorted((json.loads(each.body) for each in arrivals), key=lambda event: event["type"])
    assert events == [{"type": f"endpoint.{name}", "data": data} for name in ("created", "deleted", "updated")]

    whole = (
        sdk.api.OperationalWebhookEndpointUpdate if sdk.generation == 1 else sdk.api.OperationalWebhookEndpointUpsertIn
    )
    assert sdk.upsert(hooks)("ops", whole(url=URL)).id == created.id
    assert error_of(api.post(OPERATIONAL, json={"url": URL, "eventTypes": ["other"]})) == (422, "body.eventTypes")
    hooks.delete(created.id)
    assert hooks.list().data == []


@pytest.mark.slow
def test_failures_are_reported_in_svixs_format(api, app, organization, receiver):
    types = [*(f"message.attempt.{name}" for name in ("failing", "exhausted", "recovered")), "endpoint.disabled"]
    api.post(OPERATIONAL, json={"url": receiver.url("/ok/ops"), "filterTypes": types}).raise_for_status()
    organization.native.post("/endpoints", json={"url": receiver.url("/ok/native"), "event_types": ["relay.*"]})
    endpoint = create(api, receiver.url("/status/400"))
    change_natively(organization, retry={"max_attempts": 5, "base_seconds": 0.01})
    post_event(organization)
    receiver.wait_for(2, DEADLINE, "/ok/ops")
    api.patch(ENDPOINT, json={"url": receiver.url()})
    api.post(f"{ENDPOINT}/recover", json={"since": ago(hours=1).isoformat()})
    receiver.wait_for(3, DEADLINE, "/ok/ops")
    api.patch(ENDPOINT, json={"url": receiver.url("/status/400")})
    change_natively(organization, retry={"preset": "svix"}, disable_after_seconds=1)
    post_event(organization)

    events = {
        (event := json.loads(each.body))["type"]: event["data"] for each in receiver.wait_for(4, DEADLINE, "/ok/ops")
    }
    message = receiver.received("/ok")[0].header("svix-id")
    for name, status in zip(types, (400, 400, 200), strict=False):
        attempt = events[name].pop("lastAttempt")
        listed = api.get(f"/app/ada/msg/{message}/attempt/{attempt['id']}").json()
        assert attempt["responseStatusCode"] == listed["responseStatusCode"] == status
        assert events[name] == {
            "appId": app,
            "appUid": "ada",
            "endpointId": endpoint,
            "msgId": message,
            "msgEventId": None,
        }
    assert datetime.fromisoformat(events["endpoint.disabled"]["failSince"]) < datetime.now(UTC)
    assert not any("svix" in each.header("relay-event-type") for each in receiver.received("/ok/native"))


def test_canceled_delivery_is_not_a_success(api, organization, receiver):
    create(api, receiver.url("/status/503"))
    change_natively(organization, retry={"base_seconds": 600, "max_seconds": 600})
    post_event(organization)
    eventually(lambda: api.get(f"{ENDPOINT}/stats").json()["fail"])
    native, tenant = organization.native, {"relay-tenant": "ada"}
    (delivery,) = native.get("/receipts", headers=tenant).json()["data"][0]["deliveries"]
    eventually(lambda: native.post(f"/deliveries/{delivery['id']}/cancel", headers=tenant).is_success)

    stats = api.get(f"{ENDPOINT}/stats").json()
    assert (stats["success"], stats["canceled"]) == (0, 1)
    listed = [api.get(f"{ENDPOINT}/msg{query}").json()["data"] for query in ("", "?status=4", "?status=0")]
    assert [[each["status"] for each in page] for page in listed] == [[4], [4], []]

    assert (
        api.post(f"/app/ada/msg/{listed[0][0]['id']}/endpoint/{ENDPOINT.rpartition('/')[2]}/resend").status_code == 202
    )
    assert api.get(f"{ENDPOINT}/stats").json()["canceled"] == 0
