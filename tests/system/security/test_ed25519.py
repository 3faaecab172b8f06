"""The official Standard Webhooks libraries verify real Ed25519 deliveries, also during rotations."""

import json
import subprocess
from base64 import b64decode, b64encode
from queue import Queue
from types import SimpleNamespace

import pytest
import svix.webhooks
from standardwebhooks import Webhook, WebhookAsymmetric, WebhookVerificationError

from relay.extras.ui.snippets import endpoint_snippets
from tests.clients.signed import KEYS, NEW, PUBLIC_KEYS
from tests.support.doc_blocks import block
from tests.support.installation import api
from tests.support.servers.scripted_server import ScriptedServer
from tests.support.tools import node, node_modules

PRIVATE, PUBLIC, HMAC = KEYS[1].expose(), PUBLIC_KEYS[1], NEW.expose()


class Organization:
    """An organization with a receiver. It checks that no response contains the private key."""

    def __init__(self, client):
        self.client, self.requests, self.url = client, Queue(), None
        tenant = self.call("POST", "/v1/tenants", name="Keys", kind="organization")
        client.headers["Relay-Tenant"] = tenant["id"]

    def receive(self, peer):
        while (request := peer.read_request()) is not None:
            peer.respond(200)
            self.requests.put((request.body, dict(request.headers)))

    def call(self, method, path, status=None, **body):
        response = self.client.request(method, path, json=None if method == "GET" else body)
        assert response.status_code == status if status else response.is_success, response.text
        assert PRIVATE[5:45] not in response.text
        assert status or "whsk_" not in response.text
        return response.json()

    def add(self, **fields):
        endpoint = self.call("POST", "/v1/endpoints", url=self.url, **fields)
        return f"/v1/endpoints/{endpoint['id']}", endpoint

    def deliver(self):
        self.call("POST", "/v1/events", type="order.paid")
        return self.requests.get(timeout=60)


@pytest.fixture
def org(running):
    with api(running.gateway) as client:
        organization = Organization(client)
        with ScriptedServer(organization.receive) as server:
            organization.url = server.url()
            yield organization


def accepted(request, endpoint, keys):
    """Return the keys with which the library accepts a request."""

    def accepts(key):
        verifier = WebhookAsymmetric(endpoint["id"], [key]) if key.startswith("whpk_") else Webhook(key)
        try:
            return verifier.verify(*request)
        except WebhookVerificationError:
            return False

    return list(filter(accepts, keys))


def test_last_two_keys_verify_from_hmac_to_ed25519_and_back(org):
    path, endpoint = org.add(signature="standard")
    keys = [endpoint["secret"], org.call("PATCH", path, signature="ed25519")["public_key"]]
    assert org.call("PATCH", path, signature="ed25519")["public_key"] == keys[1]
    assert accepted(org.deliver(), endpoint, keys) == keys
    for body, profile in (({}, "ed25519"), ({"secret": HMAC}, "standard"), ({"secret": PRIVATE}, "ed25519")):
        keys.append(org.call("POST", f"{path}/rotate-secret", **body)["secret"])
        org.call("PATCH", path, 422, signature="relay")
        assert org.call("GET", path)["signature"] == profile
        assert org.call("GET", f"{path}/secret")["secret"] == keys[-1]
        assert accepted(org.deliver(), endpoint, keys) == keys[-2:]
    assert org.call("POST", f"{path}/rotate-secret", secret=PRIVATE)["secret"] == PUBLIC
    org.call("POST", f"{path}/rotate-secret", 422, secret=PUBLIC)
    assert accepted(org.deliver(), endpoint, keys) == [HMAC, PUBLIC]


def test_text_secret_stops_signing_and_explicit_acks_work(org):
    path, endpoint = org.add(signature="stripe", secret="a secret of plain text", ack="explicit")
    key = org.call("PATCH", path, signature="ed25519")["public_key"]
    _, headers = request = org.deliver()
    assert accepted(request, endpoint, [key]) == [key]
    org.call("POST", f"/v1/receipts/{headers['Relay-Receipt-Id']}/acks", delivery_id=headers["webhook-id"])


def test_pull_and_chat_endpoints_take_no_key(org):
    for fields in ({"transport": "pull"}, {"url": "telegram://-1001", "secret": "1:any-token"}):
        problem = org.call("POST", "/v1/endpoints", 422, signature="ed25519", **fields)
        assert [each["pointer"].rpartition("/")[2] for each in problem["errors"]] == ["signature"]


def test_snippets_verify_a_delivery(org):
    _, endpoint = org.add(signature="ed25519")
    body, headers = org.deliver()
    python, javascript = (each.text for each in endpoint_snippets(SimpleNamespace(**endpoint)))
    for snippet in (python, javascript):
        documented = block("docs/guides/verify-webhooks.md", snippet.splitlines()[0]).text
        assert (
            snippet.strip()
            == documented.replace("whpk_…", endpoint["public_key"]).replace("ep_…", endpoint["id"]).strip()
        )
    exec(python, {"body": body, "headers": headers})  # noqa: S102 - code from our own docs
    for text, code in ((body.decode(), 0), ("{}", 1)):
        program = f"const [body, headers] = {json.dumps([text, headers])};\n{javascript}"
        command = [node(), "--input-type=module", "--eval", program]
        assert subprocess.run(command, cwd=node_modules().parent, timeout=60, check=False).returncode == code


def test_apply_switches_in_one_rotation(org):
    def apply(config):
        return org.call("POST", "/v1/config/apply", config=config)["changes"]

    _, endpoint = org.add(name="shop", signature="relay")
    keys = [endpoint["secret"]]
    for profile, secret, key in (("ed25519", PRIVATE, PUBLIC), ("standard", HMAC, HMAC)):
        config = {"endpoints": {"shop": {"signature": profile, "secret": secret}}}
        (change,) = apply(config)
        assert [each["field"] for each in change["fields"]] == ["signature", "secret"]
        assert apply(config) == apply(org.call("GET", "/v1/config")) == []
        keys.append(key)
        assert accepted(org.deliver(), endpoint, keys) == keys[1:]


def test_svix_api_takes_a_key_pair_and_keeps_its_headers(org):
    def deliver():
        message = org.call("POST", f"{app}/msg", eventType="order.paid", payload={"order": 1})
        body, headers = org.requests.get(timeout=60)
        assert (headers["svix-id"], headers["svix-signature"]) == (message["id"], headers["webhook-signature"])
        return body, headers

    app = "/api/v1/app/" + org.call("POST", "/api/v1/app", name="Ada")["id"]
    pair = "whsk_" + b64encode(b64decode(PRIVATE[5:]) + b64decode(PUBLIC[5:])).decode()
    org.call("POST", f"{app}/endpoint", 422, url=org.url, secret=PUBLIC)
    endpoint = org.call("POST", f"{app}/endpoint", url=org.url, secret=pair)
    path = f"{app}/endpoint/{endpoint['id']}/secret"
    assert org.call("GET", path) == {"key": PUBLIC}
    keys = [PUBLIC]
    for key, prefix in ((None, "whpk_"), (HMAC, "whsec_")):
        keys.append(org.call("POST", f"{path}/rotate", key=key)["key"])
        assert keys[-1].startswith(prefix)
        assert accepted(deliver(), endpoint, keys) == keys[-2:]
    svix.webhooks.Webhook(HMAC).verify(*deliver())
