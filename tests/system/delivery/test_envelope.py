"""An endpoint with `send_envelope` gets the event's source, tenant, schema and hash, against real processes."""

import json
from base64 import b64encode
from hashlib import sha256

import pytest

from relay_client import Relay
from tests.support.installation import add_endpoint, api, eventually, post

DEADLINE = 60.0
EVENT = b'{"type": "invoice.paid", "email": "ada@example.com"}'
SCRIPT = {"code": "function handler(w) { delete w.payload.email; return w }"}
ENVELOPE = {
    "relay-event-source": "billing-api",
    "relay-event-tenant": "acct_default",
    "relay-event-schema": "invoice.paid/v3",
}


def digest(body):
    return f"sha-256=:{b64encode(sha256(body).digest()).decode()}:"


def envelope_of(headers):
    return {name.lower(): value for name, value in dict(headers).items() if name.lower() in ENVELOPE}


def call(gateway, method, path, body=None):
    with api(gateway) as client:
        return client.request(method, path, json=body).raise_for_status().json()


@pytest.fixture(params=["one process"])
def gateway(installation, request):
    """In one process, a publish can claim its own deliveries. Otherwise, a dispatcher claims them."""
    if request.param == "one process":
        gateway = installation.up("--single-process")
    else:
        gateway = installation.gateway()
        assert installation.dispatcher().started
    gateway.api_key = call(gateway, "POST", "/v1/keys", {"name": "admin", "scopes": ["admin"]})["secret"]
    installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": gateway.api_key}
    call(gateway, "PUT", "/v1/schemas/invoice.paid/v3", {"type": "object"})
    return gateway


@pytest.fixture
def publish(gateway):
    secret = call(gateway, "POST", "/v1/sources", {"name": "billing-api", "auth": ["bearer"]})["secret"]

    def publish():
        response = post(gateway, EVENT, authorization=f"Bearer {secret}", relay_schema="v3")
        return response.raise_for_status().json()["receipt_id"]

    return publish


@pytest.mark.parametrize("gateway", ["one process", "two processes"], indirect=True)
async def test_every_attempt_has_the_envelope(gateway, publish, receiver):
    endpoint = add_endpoint(gateway, receiver.url("/ok/ledger"), send_envelope=True)
    add_endpoint(gateway, receiver.url("/ok/plain"))

    async def is_delivered():
        return call(gateway, "GET", f"/v1/receipts/{receipt}")["state"] == "closed"

    # The second event finds the endpoints cached, so a single process claims it together with its append.
    for _ in range(2):
        receipt = publish()
        await eventually(is_delivered, DEADLINE, "the deliveries")
    call(gateway, "POST", f"/v1/endpoints/{endpoint['id']}/replays", {"since": endpoint["created_at"], "mode": "all"})
    arrivals = receiver.wait_for(4, DEADLINE, "/ok/ledger")

    assert [envelope_of(each.headers) for each in arrivals] == [ENVELOPE] * 4
    assert {dict(each.headers)["content-digest"] for each in arrivals} == {digest(EVENT)}
    assert [envelope_of(each.headers) for each in receiver.received("/ok/plain")] == [{}] * 2


async def test_a_scripts_retries_and_resends_have_the_envelope_and_show_it(gateway, publish, receiver):
    retry = {"max_attempts": 2, "base_seconds": 0.01}
    endpoint = add_endpoint(
        gateway, receiver.url("/status/500"), send_envelope=True, transformation=SCRIPT, retry=retry
    )
    receipt = publish()

    async def dead_letters():
        return call(gateway, "GET", "/v1/dead-letters")["data"]

    await eventually(dead_letters, DEADLINE, "the dead letter")
    (delivery,) = call(gateway, "GET", f"/v1/receipts/{receipt}")["deliveries"]
    attempts = call(gateway, "GET", f"/v1/deliveries/{delivery['id']}")["attempts"]
    preview = call(gateway, "POST", f"/v1/endpoints/{endpoint['id']}/transformation/test", {"receipt_id": receipt})
    call(gateway, "POST", f"/v1/receipts/{receipt}/redrive")
    arrivals = receiver.wait_for(3, DEADLINE)[:3]

    body = arrivals[0].body
    assert json.loads(body) == {"type": "invoice.paid"}
    shown = [each["request"]["headers"] for each in (*attempts[:2], preview)]
    for headers in (*(dict(each.headers) for each in arrivals), *shown):
        assert envelope_of(headers) == ENVELOPE
        assert digest(body) in headers.values()


def test_a_test_event_has_its_receipts_source_and_no_schema(gateway, receiver):
    endpoint = add_endpoint(gateway, receiver.url(), send_envelope=True)
    sent = call(gateway, "POST", f"/v1/endpoints/{endpoint['id']}/test", {})
    (arrival,) = receiver.wait_for(1, DEADLINE)
    source = call(gateway, "GET", f"/v1/receipts/{sent['receipt_id']}")["source"]
    assert envelope_of(arrival.headers) == {"relay-event-source": source, "relay-event-tenant": "acct_default"}


def test_the_python_client_pulls_the_envelope(gateway, publish):
    endpoint = call(gateway, "POST", "/v1/endpoints", {"transport": "pull", "send_envelope": True})
    publish()
    with Relay(gateway.url, api_key=gateway.api_key) as relay:
        (message,) = relay.receive(endpoint["id"], wait_seconds=25)
    assert (message.source, message.tenant, message.schema) == tuple(ENVELOPE.values())
    assert message.payload_sha256 == sha256(EVENT).hexdigest()


def test_listen_follows_the_endpoints_option(installation, gateway, publish, receiver):
    add_endpoint(gateway, receiver.url("/ok/ledger"), name="ledger")
    listen = ("listen", "--forward-to", receiver.url("/ok/laptop"), "--receipt", publish())
    for command in (listen, ("endpoints", "update", "ledger", "--send-envelope", "true"), listen):
        done = installation.run(*command)
        assert done.returncode == 0, done.stderr

    plain, enveloped = receiver.received("/ok/laptop")
    assert (envelope_of(plain.headers), envelope_of(enveloped.headers)) == ({}, ENVELOPE)
    assert dict(enveloped.headers)["content-digest"] == digest(EVENT)
