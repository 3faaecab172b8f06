"""The Svix-compatible API ignores exactly the parameters and `Relay-*` headers that docs/reference/api.md lists."""

import re
from dataclasses import fields

from tests.docs.tree import ROOT
from tests.extras.svix.api.harness import load_sdk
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
        for name in ("tenant", *(each.name for each in fields(getattr(load_sdk(2).api, options)))):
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


def test_path_selects_the_application_despite_a_tenant_parameter(api, app):
    api.post("/app", json={"name": "Other", "uid": "other"}).raise_for_status()
    api.post(f"/app/{app}/msg", json=MESSAGE, params={"tenant": "other"}).raise_for_status()
    assert len(api.get(f"/app/{app}/msg").json()["data"]) == 1
    assert api.get("/app/other/msg").json()["data"] == []
