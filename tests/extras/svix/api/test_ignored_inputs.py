"""The Svix-compatible API ignores exactly the inputs that docs/reference/api.md lists."""

import re
from dataclasses import fields

import pytest

from tests.docs.tree import ROOT
from tests.extras.svix.api.deliveries import URL
from tests.extras.svix.api.harness import error_of, load_sdk
from tests.extras.svix.api.sdk_operations import field_paths, sdk_operations
from tests.gateway.api.unsatisfiable import UNSATISFIABLE

MESSAGE = {"eventType": "invoice.paid", "payload": {}, "eventId": "first"}
OPTIONS = {
    "/app": "ApplicationListOptions",
    "/event-type": "EventTypeListOptions",
    "/background-task": "BackgroundTaskListOptions",
    "/app/ada/endpoint": "EndpointListOptions",
    "/app/ada/endpoint/main/stats": "EndpointGetStatsOptions",
    "/app/ada/endpoint/main/msg": "MessageAttemptListAttemptedMessagesOptions",
    "/app/ada/msg": "MessageListOptions",
    "/app/ada/msg/first": "MessageGetOptions",
    "/app/ada/msg/first/endpoint": "MessageAttemptListAttemptedDestinationsOptions",
    "/app/ada/attempt/msg/first": "MessageAttemptListByMsgOptions",
    "/app/ada/attempt/endpoint/main": "MessageAttemptListByEndpointOptions",
}
"""The SDK's class of query parameters for each path."""


def documented(row):
    """Return the lowercase names in the page's table row that starts with this text."""
    (line,) = re.findall(rf"^\| {row}.*", (ROOT / "docs/reference/api.md").read_text(), re.MULTILINE)
    return set(re.findall(r"`([\w-]+)`", line.lower()))


def test_ignored_sdk_parameters_are_documented(api, app, receiver):
    api.post(f"/app/{app}/endpoint", json={"url": receiver.url(), "uid": "main"}).raise_for_status()
    api.post(f"/app/{app}/msg", json=MESSAGE).raise_for_status()
    api.post(
        f"/app/{app}/endpoint/main/recover", json={"since": api.get(f"/app/{app}").json()["createdAt"]}
    ).raise_for_status()
    ignored = set()
    for path, options in OPTIONS.items():
        api.get(path).raise_for_status()
        for name in (each.name for each in fields(getattr(load_sdk(2).api, options))):
            response = api.get(path, params={name: "not valid!"})
            # `task` and `tag` accept any text, and then match nothing.
            if response.is_success and (name not in ("task", "tag") or response.json()["data"]):
                ignored.add(name)
    assert ignored == documented("Svix API parameters")


def test_no_message_header_is_ignored(api, app):
    """A subject and an ordering key show in their effects, so the erasure and ordering tests cover them."""
    message = MESSAGE | {"eventId": None}
    ignored = {
        name
        for name in UNSATISFIABLE.keys() - {"relay-subject", "relay-ordering-key"}
        if api.post(f"/app/{app}/msg", json=message, headers={name: UNSATISFIABLE[name]}).is_success
    }
    assert not ignored


def test_tenant_parameter_is_refused(api, app):
    for method, path in (("POST", f"/app/{app}/msg"), ("DELETE", f"/app/{app}")):
        assert error_of(api.request(method, path, json=MESSAGE, params={"tenant": "other"})) == (422, "query.tenant")
    assert api.get(f"/app/{app}/msg").json()["data"] == []


def test_every_sdk_operation_is_served_or_refused(api):
    unserved = [operation for operation in sdk_operations() if operation.route is None]
    assert 0 < len(unserved) < len(sdk_operations())
    statuses = {(each.method, each.path): api.request(each.method, each.path).status_code for each in unserved}
    assert {operation: status for operation, status in statuses.items() if status != 501} == {}


def test_every_sdk_parameter_is_read_or_documented():
    unread = set()
    for operation in sdk_operations():
        if operation.route:
            unread |= operation.parameters - field_paths(operation.route.description.query)
    # The API reads these two from the request itself: one is a header, and the other can be repeated.
    assert unread - {"idempotency_key", "event_types"} == documented("Svix API parameters")


def test_every_sdk_body_field_is_read_or_documented():
    unread = set()
    for operation in sdk_operations():
        if operation.route:
            unread |= field_paths(operation.body) - field_paths(operation.route.description.body)
    assert {name.lower() for name in unread} == documented("Svix API fields")


@pytest.mark.parametrize(
    ("collection", "item", "listed", "query"),
    [
        ("/app/ada/endpoint", {"uid": "one", "url": URL}, "channels", "channelsQuery"),
        ("/event-type", {"name": "one", "description": ""}, "featureFlags", "featureFlagsQuery"),
    ],
)
def test_expression_in_a_body_is_refused(api, app, collection, item, listed, query):
    api.post(collection, json=item | {listed: ["eu"], query: None}).raise_for_status()
    body = item | {listed: None, query: 'all("eu", not("internal"))'}
    for method, path in (("POST", ""), ("PUT", "/one"), ("PUT", "/new"), ("PATCH", "/one")):
        assert error_of(api.request(method, collection + path, json=body)) == (422, f"body.{query}")
    (error,) = api.patch(f"{collection}/one", json={query: "eu"}).json()["detail"]
    assert (f"`{query}`" in error["msg"], f"`{listed}`" in error["msg"]) == (True, True)
    api.patch(f"{collection}/one", json={query: None}).raise_for_status()
    assert [each[listed] for each in api.get(collection).json()["data"]] == [["eu"]]


@pytest.mark.parametrize("tag", ['any("a", "b")', 'all("a")', 'not("a")'])
def test_tag_expression_is_refused(api, app, tag):
    api.post("/app/ada/endpoint", json={"url": URL, "uid": "main"}).raise_for_status()
    for path in ("msg", "endpoint/main/msg", "attempt/endpoint/main"):
        assert error_of(api.get(f"/app/ada/{path}", params={"tag": tag})) == (422, "query.tag")
