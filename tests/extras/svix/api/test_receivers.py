"""What receivers of Svix rely on: the response header `webhook-delivery`, and the `User-Agent`."""

import json
import threading
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from tests.extras.svix.api.deliveries import change_natively, eventually, native_endpoint, recover
from tests.extras.svix.api.harness import DEADLINE

ENDPOINT = "/app/ada/endpoint/one"
SUCCESS, FAIL, SENDING = 0, 2, 3


class Obedient(BaseHTTPRequestHandler):
    """A receiver that responds with the status and the header in the payload."""

    def do_POST(self):
        payload = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.server.before_responding()
        self.send_response_only(payload["status"])
        self.send_header("Webhook-Delivery", payload["control"])
        self.end_headers()


@pytest.fixture(autouse=True)
def hook(api, app):
    with HTTPServer(("127.0.0.1", 0), Obedient) as server:
        server.before_responding = lambda: None
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        api.post("/app/ada/endpoint", json={"url": f"http://127.0.0.1:{server.server_port}/", "uid": "one"})
        yield server
        api.delete(ENDPOINT)
        server.shutdown()


def after_first_attempt(api, accepted):
    """Return the message's status and whether the endpoint is disabled."""
    message = accepted.raise_for_status().json()["id"]
    eventually(lambda: api.get(f"/app/ada/attempt/msg/{message}").json()["data"])
    return api.get(f"{ENDPOINT}/msg").json()["data"][0]["status"], api.get(ENDPOINT).json()["disabled"]


def send(api, status, control=""):
    message = {"eventType": "a", "payload": {"status": status, "control": control}}
    return after_first_attempt(api, api.post("/app/ada/msg", json=message))


def test_aborted_message_is_not_retried(api, organization):
    change_natively(organization, ordering="endpoint", on_dead_letter="skip")
    assert send(api, 500, "abort-message") == (FAIL, False)
    assert send(api, 200, "abort-message") == (SUCCESS, False)


def test_aborted_message_blocks_an_ordered_endpoint_until_a_recovery(api, organization, receiver):
    change_natively(organization, ordering="endpoint")
    assert send(api, 500, "abort-message") == (FAIL, False)
    api.patch(ENDPOINT, json={"url": receiver.url()})
    api.post("/app/ada/msg", json={"eventType": "a", "payload": {"status": 200}}).raise_for_status()
    health = f"/endpoints/{native_endpoint(organization)['id']}/health"
    eventually(lambda: organization.native.get(health, headers={"relay-tenant": "ada"}).json()["blocked_keys"])
    recover(organization)
    assert [json.loads(each.body)["status"] for each in receiver.wait_for(2, DEADLINE)] == [500, 200]


def test_recovery_must_name_an_endpoint_that_its_receiver_disabled(api, organization):
    assert send(api, 200, "disable") == (SUCCESS, True)
    assert recover(organization)["endpoints"]["enabled"] == 0
    assert recover(organization, endpoint=native_endpoint(organization)["id"])["endpoints"]["enabled"] == 1


def test_skipped_message_is_hidden_until_it_is_replayed_as_missing(api):
    assert send(api, 200, "disable") == (SUCCESS, True)
    api.post("/app/ada/msg", json={"eventType": "a", "payload": {"status": 200, "control": ""}}).raise_for_status()
    assert len(api.get(f"{ENDPOINT}/msg").json()["data"]) == 1
    assert api.get(f"{ENDPOINT}/stats").json()["fail"] == 0

    api.patch(ENDPOINT, json={"disabled": False})
    an_hour_ago = datetime.now(UTC) - timedelta(hours=1)
    api.post(f"{ENDPOINT}/replay-missing", json={"since": an_hour_ago.isoformat()}).raise_for_status()

    eventually(lambda: [each["status"] for each in api.get(f"{ENDPOINT}/msg").json()["data"]] == [SUCCESS] * 2)


@pytest.mark.parametrize(("status", "result"), [(200, SUCCESS), (500, FAIL)])
def test_receiver_disables_its_endpoint(api, organization, receiver, status, result):
    api.post("/operational-webhook/endpoint", json={"url": receiver.url(), "filterTypes": ["endpoint.disabled"]})
    assert send(api, status, "disable") == (result, True)
    assert "webhook-delivery: disable" in native_endpoint(organization)["state_reason"]
    assert json.loads(receiver.wait_for(1, DEADLINE)[0].body)["data"]["endpointUid"] == "one"
    api.patch(ENDPOINT, json={"disabled": False})
    assert send(api, 200) == (SUCCESS, False)


@pytest.mark.parametrize(("status", "result"), [(200, SUCCESS), (500, FAIL)])
def test_example_disables_nothing(api, status, result):
    schemas = {"1": {"examples": [{"status": status, "control": "disable"}]}}
    api.post("/event-type", json={"name": "a", "description": "", "schemas": schemas})
    assert after_first_attempt(api, api.post(f"{ENDPOINT}/send-example", json={"eventType": "a"})) == (result, False)
    assert send(api, 200) == (SUCCESS, False)


@pytest.mark.parametrize("status", [200, 500])
def test_previous_url_cannot_disable_the_endpoint(api, hook, receiver, status):
    hook.before_responding = lambda: api.patch(ENDPOINT, json={"url": receiver.url()})
    send(api, status, "disable")
    assert send(api, 200) == (SUCCESS, False)


def test_other_profiles_ignore_the_header(api, organization):
    change_natively(organization, signature="standard")
    assert send(api, 500, "disable") == (SENDING, False)


def test_endpoint_can_keep_svixs_user_agent(api, receiver):
    api.patch(ENDPOINT, json={"url": receiver.url()})
    api.patch(f"{ENDPOINT}/headers", json={"headers": {"User-Agent": "Svix-Webhooks/1.100.0"}})
    send(api, 200)
    assert receiver.received()[0].header("user-agent") == "Svix-Webhooks/1.100.0"
