"""Stripe's procedure for a new API version: two webhooks send every event, and the handler ignores one of them."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from urllib.parse import parse_qs, urlsplit

import pytest
import stripe

from tests.support.installation import api
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.support.vendor_requests import signed_request
from tests.system.ingest.vendor_installation import DEADLINE, add_endpoint, client, new_key, running

__all__ = ["client", "running"]

OLD, NEW = "2025-03-31.basil", "2025-09-30.clover"
SECRETS = {OLD: "whsec_old", NEW: "whsec_new"}
# The requests that Stripe sends for each event. A repeated version is a retry.
REQUESTS = {
    "evt_old_first": [OLD, NEW],
    "evt_new_first": [NEW, OLD],
    "evt_retried_at_once": [OLD, OLD, NEW, NEW],
    "evt_retried_in_turn": [NEW, OLD, NEW, OLD, OLD, NEW],
}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        (version,) = parse_qs(urlsplit(self.path).query)["version"]
        event = stripe.Webhook.construct_event(body, self.headers["stripe-signature"], SECRETS[version])
        if version == self.server.version:
            self.server.processed.append((event.id, event.api_version))
        self.send_response(200)
        self.end_headers()


@pytest.fixture
def handler():
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.processed = []
        Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


def create_source(client):
    """Return the path of the new source's ingest URL."""
    fields = {"name": "billing", "provider": "stripe", "secret": ",".join(SECRETS.values())}
    source = client.post("/v1/sources", json=fields).raise_for_status().json()
    return urlsplit(source["ingest_url"]).path


def send(client, path, event_id, version, pending_webhooks=1):
    event = {
        "id": event_id,
        "object": "event",
        "api_version": version,
        "type": "invoice.paid",
        "pending_webhooks": pending_webhooks,
    }
    request = signed_request("stripe", f"{path}?version={version}", json.dumps(event).encode(), secret=SECRETS[version])
    assert client.post(request.url, headers=request.headers, content=request.body).status_code == 200


def stored_events(client):
    return sorted(receipt["event_id"] for receipt in client.get("/v1/receipts").json()["data"])


@pytest.mark.parametrize("handled", [OLD, NEW])
async def test_handler_gets_every_event_once_in_its_version(running, client, handler, handled):
    handler.version = handled
    path = create_source(client)
    add_endpoint(client, f"http://127.0.0.1:{handler.server_port}/stripe", source="billing", sign_as_vendor=True)

    for event_id, versions in REQUESTS.items():
        for number, version in enumerate(versions):
            send(client, path, event_id, version, pending_webhooks=number)

    deliveries = await running.installation.value("select count(*) from deliveries")
    await running.installation.wait_until_delivered(deliveries, DEADLINE)
    assert sorted(handler.processed) == [(event_id, handled) for event_id in sorted(REQUESTS)]
    assert stored_events(client) == sorted([*REQUESTS] * 2)


async def test_retry_is_one_event_across_an_upgrade_and_a_rollback(installation, tmp_path):
    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation):
        previous_gateway = installation.gateway()
    with api(previous_gateway) as previous, api(installation.gateway()) as current:
        current.headers["authorization"] = new_key(current, scopes=["admin"])
        path = create_source(current)

        for gateway in (previous, current, current, previous):
            send(gateway, path, "evt_upgraded", OLD)
        for gateway in (current, previous, previous, previous, current):
            send(gateway, path, "evt_rolled_back", OLD)

        assert stored_events(current).count("evt_upgraded") == 1
        assert stored_events(current).count("evt_rolled_back") == 1
