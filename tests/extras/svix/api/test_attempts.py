"""Listing attempts, expunging their responses, and resending."""

import time
from threading import Event

import pytest

from tests.extras.svix.api.deliveries import change_natively, eventually
from tests.extras.svix.api.harness import DEADLINE, error_of
from tests.extras.svix.api.resources import add_endpoint
from tests.support.servers.scripted_server import ScriptedServer


def post(api, event_id, **fields):
    message = {"eventType": "invoice.paid", "payload": {"total": 5}, "eventId": event_id, **fields}
    return api.post("/app/ada/msg", json=message).raise_for_status().json()["id"]


def listed(api, path, **parameters):
    return api.get(f"/app/ada/{path}", params=parameters).raise_for_status().json()["data"]


def wait_for(api, count, path):
    deadline = time.monotonic() + DEADLINE
    while len(found := listed(api, path)) < count:
        assert time.monotonic() < deadline, found
        time.sleep(0.02)
    return found


def test_sdk_reads_expunges_and_resends(sdk, svix, api, app, receiver):
    endpoint, message = add_endpoint(api, receiver.url("/bigbody?kb=1"), "hook"), post(api, "one")
    wait_for(api, 1, "attempt/msg/one")
    attempts = svix.message_attempt
    (attempt,) = attempts.list_by_msg(app, message).data
    assert (attempt.msg_id, attempt.endpoint_id, attempt.status, attempt.trigger_type) == (message, endpoint, 0, 0)
    assert (attempt.response_status_code, attempt.url) == (200, receiver.url("/bigbody?kb=1"))
    assert attempts.list_by_endpoint(app, "hook").data == [attempt]
    assert [(each.id, each.status) for each in attempts.list_attempted_messages(app, endpoint).data] == [(message, 0)]
    assert [(each.uid, each.status) for each in attempts.list_attempted_destinations(app, "one").data] == [("hook", 0)]

    assert len(attempts.get(app, "one", attempt.id).response) == 1024
    attempts.expunge_content(app, "one", attempt.id)
    assert attempts.get(app, "one", attempt.id).response == "EXPUNGED"

    attempts.resend(app, "one", "hook")
    assert [each["triggerType"] for each in wait_for(api, 2, "attempt/msg/one")] == [1, 0]
    svix.message.expunge_content(app, "one")
    with pytest.raises(sdk.exceptions.HttpError) as missing:
        attempts.resend(app, "one", "hook")
    assert (missing.value.status_code, missing.value.code) == (400, "missing_payload")


def test_canceled_message_is_not_resent(organization, api, app, receiver):
    add_endpoint(api, receiver.url(), "hook")
    post(api, "one")
    (event,) = organization.native.get("/receipts", headers={"Relay-Tenant": "ada"}).json()["data"]
    organization.native.post("/receipts/cancel", json={"receipt_ids": [event["receipt_id"]]}).raise_for_status()
    assert api.post("/app/ada/msg/one/endpoint/hook/resend").status_code == 409


def test_source_survives_a_put_and_limits_resends(organization, api, app, receiver):
    endpoint = {"url": receiver.url(), "uid": "hook"}
    for path, body in (
        ("/sources", {"name": "live", "provider": "token"}),
        ("/endpoints", endpoint | {"source": "live"}),
    ):
        organization.native.post(path, json=body, headers={"Relay-Tenant": "ada"}).raise_for_status()
    api.put("/app/ada/endpoint/hook", json=endpoint).raise_for_status()
    post(api, "one")
    assert api.post("/app/ada/msg/one/endpoint/hook/resend").status_code == 422
    assert listed(api, "msg/one/endpoint") == []


def test_vendors_event_is_not_resent_to_an_endpoint_for_all_types(organization, api, app, receiver):
    source = {"name": "live", "provider": "token"}
    created = organization.native.post("/sources", json=source, headers={"Relay-Tenant": "ada"}).json()
    organization.native.post(created["ingest_url"], json={"type": "paid"}).raise_for_status()
    add_endpoint(api, receiver.url(), "hook")
    (message,) = listed(api, "msg")
    assert api.post(f"/app/ada/msg/{message['id']}/endpoint/hook/resend").status_code == 422


def test_filters_and_statuses_between_retries(api, app, receiver):
    good, bad = add_endpoint(api, receiver.url(), "good"), add_endpoint(api, receiver.url("/always500"), "bad")
    message = post(api, "one", channels=["eu"])
    (failed, *_), _ = wait_for(api, 1, "attempt/endpoint/bad"), wait_for(api, 1, "attempt/endpoint/good")
    assert (failed["status"], failed["statusText"], failed["responseStatusCode"]) == (2, "fail", 500)

    def endpoints(**parameters):
        return {each["endpointId"] for each in listed(api, "attempt/msg/one", **parameters)}

    assert endpoints(status=0) == endpoints(status_code_class=200) == endpoints(endpoint_id="good") == {good}
    assert endpoints(status=2) == endpoints(status_code_class=500) == {bad}
    assert endpoints(channel="eu", event_types="invoice.paid") == {good, bad}
    assert endpoints(status=3) == endpoints(channel="us") == endpoints(event_types="other") == set()
    assert listed(api, "attempt/endpoint/bad", with_content=False)[0]["response"] == "{}"

    (sending,) = listed(api, "endpoint/bad/msg", status=3)
    assert (sending["id"], sending["statusText"]) == (message, "sending")
    assert listed(api, "endpoint/bad/msg", status=2) == listed(api, "endpoint/good/msg", status=3) == []
    destinations = listed(api, "msg/one/endpoint")
    retrying = 2 if destinations[1]["nextAttempt"] else 3  # The retry may have started.
    assert [(each["id"], each["status"]) for each in destinations] == [(good, 0), (bad, retrying)]
    assert destinations[0]["nextAttempt"] is None
    assert listed(api, "msg/one/endpoint", iterator=good)[0]["id"] == bad

    for path in ("attempt/msg/two", "attempt/endpoint/none", "attempt/msg/one?endpoint_id=none", "msg/one/attempt/x"):
        assert error_of(api.get(f"/app/ada/{path}")) == (404, "not_found")
    assert api.get("/app/ada/attempt/msg/one?status=9").status_code == 400


def test_message_looks_finally_failed_only_after_its_last_attempt(organization, api, app):
    may_respond = Event()

    def fail(peer):
        while peer.read_request():
            if len(peer.server.requests) > 1:
                assert may_respond.wait(DEADLINE)
            peer.respond(500)

    def statuses():
        entries = listed(api, "msg/one/endpoint") + listed(api, "endpoint/hook/msg")
        return [(each["statusText"], each.get("nextAttempt")) for each in entries]

    with ScriptedServer(fail) as receiver:
        add_endpoint(api, receiver.url(), "hook")
        change_natively(organization, retry={"max_attempts": 2, "base_seconds": 0.1})
        post(api, "one")
        receiver.wait_until(lambda: len(receiver.requests) == 2)
        during_retry = statuses()
        may_respond.set()
        assert during_retry == [("sending", None)] * 2
        eventually(lambda: statuses() == [("fail", None)] * 2)


def test_resend_ignores_subscriptions_and_lists_in_time_order(api, app, receiver):
    add_endpoint(api, receiver.url(), "hook", channels=["eu"])
    unwanted, wanted = post(api, "unwanted"), post(api, "wanted", channels=["eu"])
    wait_for(api, 1, "attempt/endpoint/hook")
    resent = api.post("/app/ada/msg/unwanted/endpoint/hook/resend")
    assert (resent.status_code, resent.json()) == (202, {})

    newest, oldest = wait_for(api, 2, "attempt/endpoint/hook")
    assert [(each["msgId"], each["triggerType"]) for each in (newest, oldest)] == [(unwanted, 1), (wanted, 0)]
    assert listed(api, "attempt/endpoint/hook", iterator=newest["id"]) == [oldest]
    assert listed(api, "attempt/endpoint/hook", iterator=f"-{oldest['id']}") == [newest]
    assert error_of(api.get(f"/app/ada/msg/wanted/attempt/{newest['id']}")) == (404, "not_found")


def test_sdk_filters_by_tag(sdk, svix, api, app, receiver):
    add_endpoint(api, receiver.url(), "hook")
    tagged = svix.message.create(app, sdk.api.MessageIn(event_type="invoice.paid", payload={}, tags=["eu", "user_1"]))
    post(api, "other", tags=["user_12"])
    post(api, "invalid", tags={"user_1": 1})
    wait_for(api, 3, "attempt/endpoint/hook")
    assert tagged.tags == svix.message.get(app, tagged.id).tags == ["eu", "user_1"]
    attempts, options = svix.message_attempt, sdk.api
    for tag, expected in {"user_1": [tagged.id], "unused": [], "\0": []}.items():
        for page in (
            svix.message.list(app, options.MessageListOptions(tag=tag)),
            attempts.list_attempted_messages(app, "hook", options.MessageAttemptListAttemptedMessagesOptions(tag=tag)),
            attempts.list_by_endpoint(app, "hook", options.MessageAttemptListByEndpointOptions(tag=tag)),
            attempts.list_by_msg(app, tagged.id, options.MessageAttemptListByMsgOptions(tag=tag)),
        ):
            assert ([getattr(each, "msg_id", each.id) for each in page.data], page.done) == (expected, True)
    svix.message.expunge_content(app, tagged.id)
    assert svix.message.get(app, tagged.id).tags is None


def test_tag_filter_omits_no_message_with_invalid_or_oversized_tags(api, app, receiver):
    add_endpoint(api, receiver.url(), "hook")
    mixed, large = post(api, "mixed", tags=["eu", 42]), post(api, "large", tags=["eu", "x" * 5000])
    post(api, "untagged")
    wait_for(api, 3, "attempt/endpoint/hook")
    for tag in ("eu", "42"):
        assert {each["id"]: each["tags"] for each in listed(api, "msg", tag=tag)} == {
            mixed: ["eu", "42"],
            large: ["relay:tags-too-large"],
        }
        assert {each["msgId"] for each in listed(api, "attempt/endpoint/hook", tag=tag)} == {mixed, large}


def test_unsent_attempt_differs_from_a_timeout_without_content(api, app, receiver):
    add_endpoint(api, receiver.url(), "hook")
    script = {"enabled": True, "code": "function handler(webhook) { throw new Error('broken'); }"}
    api.patch("/app/ada/endpoint/hook/transformation", json=script).raise_for_status()
    post(api, "one")
    wait_for(api, 1, "attempt/msg/one")
    (attempt,) = listed(api, "attempt/msg/one", with_content=False)
    assert (attempt["statusText"], attempt["response"]) == ("fail", '{"error":"not sent"}')
