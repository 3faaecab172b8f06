"""A vendor's events reach every kind of consumer, with the headers that identify the account."""

import json
import signal
from codecs import BOM_UTF8
from datetime import UTC, datetime, timedelta
from urllib.parse import parse_qsl
from uuid import uuid4

import pytest

from relay_client import Relay
from tests.support.installation import Service, api, eventually, metrics
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.vendor_requests import signed_request, source_fields
from tests.system.ingest.vendor_installation import (
    ALL_TYPES,
    DEADLINE,
    SCRIPT,
    add_endpoint,
    client,
    header,
    new_key,
    running,
)

__all__ = ["client", "running"]


SHOP, DOMAIN = "x-shopify-shop-domain", "example.myshopify.com"
QUERY = "order=A-4711&to=a%40b+c&order=/../" + "x" * 2_000


@pytest.fixture
def send(client):
    """Return a function that sends an order from a shop."""
    fields = {"name": f"shop-{uuid4().hex}", **source_fields("shopify")}
    url = client.post("/v1/sources", json=fields).raise_for_status().json()["ingest_url"]

    def send(total, query="", start=b""):
        request = signed_request("shopify", url + query, start + b'{"total": %d}' % total)
        assert client.post(request.url, headers=request.headers, content=request.body).status_code == 200
        return request

    return send


async def test_filtered_transformed_and_ordered(running, client, send, receiver):
    options = {"filter": {"data": {"total": {"$gte": 2}}}, "transformation": {"code": SCRIPT, "enabled": True}}
    add_endpoint(client, receiver.url(), event_types=["shopify.*"], ordering="endpoint", **options)
    requests = [send(total, start=BOM_UTF8 * (total % 2)) for total in range(6)]
    arrivals = await receiver.wait_for_async(4, DEADLINE)
    expected = [{"total": total, "type": "shopify.orders/create"} for total in range(2, 6)]
    assert list(map(json.loads, receiver.bodies())) == expected
    assert {(header(each, SHOP), header(each, "x-shopify-hmac-sha256")) for each in arrivals} == {(DOMAIN, None)}
    token = requests[0].url.rpartition("/")[2]
    assert token not in running.gateway.log.read_text() + str(metrics(running.gateway)) + str(arrivals)


async def test_form_is_filtered_and_transformed_and_otherwise_unchanged(client, receiver):
    url = client.post("/v1/sources", json={"name": uuid4().hex, "provider": "token"}).json()["ingest_url"]
    wanted = {"filter": {"data": {"Status": "failed"}}}
    add_endpoint(client, receiver.url(), **wanted)
    add_endpoint(client, receiver.url(), transformation={"code": SCRIPT, "enabled": True}, **wanted)
    for status in ("sent", "failed"):
        client.post(url, data={"Status": status, "To": "+1 5"}).raise_for_status()
    arrivals = await receiver.wait_for_async(2, DEADLINE)
    assert dict(zip((header(each, "content-type") for each in arrivals), receiver.bodies(), strict=True)) == {
        "application/x-www-form-urlencoded": b"Status=failed&To=%2B1+5",
        "application/json": b'{"Status":"failed","To":"+1 5","type":"token.unknown"}',
    }
    assert {header(each, "relay-form") for each in arrivals} == {None}
    assert [len(each["deliveries"]) for each in client.get("/v1/receipts").json()["data"]] == [2, 0]


async def test_body_in_another_encoding_arrives_as_sent(client, receiver):
    url = client.post("/v1/sources", json={"name": uuid4().hex, "provider": "token"}).json()["ingest_url"]
    add_endpoint(client, receiver.url())
    body = b"\x8b\x00\x80{}\x03"
    client.post(url, content=body, headers={"content-encoding": "br"}).raise_for_status()
    (arrival,) = await receiver.wait_for_async(1, DEADLINE)
    assert (receiver.bodies(), header(arrival, "content-encoding")) == ([body], "br")


async def test_unwanted_event_is_replayed_shown_and_erased(client, send, receiver):
    request = send(1, f"?{QUERY}")
    assert client.get("/v1/dead-letters").json()["data"] == []
    endpoint = add_endpoint(client, receiver.url())
    replay = {"mode": "missing", "since": (datetime.now(UTC) - timedelta(hours=1)).isoformat()}
    client.post(f"/v1/endpoints/{endpoint['id']}/replays", json=replay).raise_for_status()
    (arrival,) = await receiver.wait_for_async(1, DEADLINE)
    assert (receiver.bodies(), header(arrival, SHOP)) == ([request.body], DOMAIN)
    receipt, delivery = header(arrival, "relay-receipt-id"), header(arrival, "relay-delivery-id")
    assert header(arrival, "relay-query") == QUERY
    assert client.get(f"/v1/receipts/{receipt}").json()["query"] == QUERY
    assert DOMAIN in client.get(f"/v1/deliveries/{delivery}").text
    client.delete(f"/v1/receipts/{receipt}/payload").raise_for_status()
    assert DOMAIN not in client.get(f"/v1/deliveries/{delivery}").raise_for_status().text
    assert client.get(f"/v1/receipts/{receipt}").json()["query"] is None


@pytest.mark.parametrize("retry", [None, {"max_attempts": 200}])
async def test_every_event_survives_a_deploy(client, send, retry):
    async with ManualReceiver() as application:
        add_endpoint(client, application.url, retry=retry)
        client.post("/v1/events", json={"type": "own"}).raise_for_status()
        own = await application.next_request(DEADLINE)
        own.respond(404)
        responses = {send(total).body: [404, 400, 500, 410, 200] for total in range(3)}  # Too few 500s for the breaker.
        receipts = set()
        while any(responses.values()):
            request = await application.next_request(DEADLINE)
            assert "relay-vendor" not in request.headers
            request.respond(responses[request.body].pop(0))
            receipts.add(request.headers["relay-receipt-id"])

        async def closed():
            outcomes = [client.get(f"/v1/receipts/{each}").json()["outcome"] for each in receipts]
            return all(outcomes) and outcomes

        assert await eventually(closed, DEADLINE, "the receipts to close") == ["delivered"] * 3
    (dead,) = client.get("/v1/dead-letters").json()["data"]
    assert (dead["receipt_id"], dead["reason"]) == (own.headers["relay-receipt-id"], "permanent_failure")


async def test_endpoint_with_a_short_retry_keeps_its_rules(client, send):
    async with ManualReceiver() as application:
        add_endpoint(client, application.url, retry={"max_attempts": 2})
        send(1)
        (await application.next_request(DEADLINE)).respond(404)

        async def dead_letters():
            return client.get("/v1/dead-letters").json()["data"]

        (dead,) = await eventually(dead_letters, DEADLINE, "a dead letter")
    assert dead["reason"] == "permanent_failure"


def test_pulled(running, client, send):
    endpoint = (
        client.post("/v1/endpoints", json={"transport": "pull", "event_types": ALL_TYPES}).raise_for_status().json()
    )
    request = send(1, f"?{QUERY}")
    with Relay(running.gateway.url, client.headers["authorization"].removeprefix("Bearer ")) as relay:
        (message,) = relay.receive(endpoint["id"], wait_seconds=25)
    headers = {SHOP: DOMAIN, "x-shopify-topic": "orders/create", "relay-query": QUERY}
    assert (message.payload, message.headers) == (request.body, headers)


async def test_listened_to(running, client, send, receiver, tmp_path):
    key = client.headers["authorization"].removeprefix("Bearer ")
    environment = {**running.installation.environment, "RELAY_URL": running.gateway.url, "RELAY_API_KEY": key}
    listener = Service("listen", ("listen", "--forward-to", receiver.url()), environment, tmp_path / "listen.log")
    listener.start()
    try:
        listener.wait_for(lambda line: "secret" in line, DEADLINE, "the listener's first line")
        request = send(1)
        (arrival,) = await receiver.wait_for_async(1, DEADLINE)
    finally:
        listener.signal(signal.SIGINT)
        listener.wait()
    assert (receiver.bodies(), header(arrival, SHOP)) == ([request.body], DOMAIN)


def test_deleted_customers_url_stops_at_once(running):
    tenant, operator = f"acct_{uuid4().hex}", running.operator
    operator.post("/v1/tenants", json={"id": tenant, "name": tenant, "kind": "organization"}).raise_for_status()
    with api(running.gateway) as client:
        client.headers["authorization"] = new_key(operator, scopes=["admin"], tenant=tenant)
        client.put("/v1/tenants/ada", json={}).raise_for_status()
        source = client.post("/v1/sources", json={"name": "ada", "provider": "token"}, headers={"relay-tenant": "ada"})
        url = source.raise_for_status().json()["ingest_url"]
        assert client.post(url).status_code == 200
        client.delete("/v1/tenants/ada").raise_for_status()
        assert client.post(url).status_code == 404


async def test_script_posts_what_arrived_as_a_form_that_equals_its_preview(client, send, receiver):
    fields = f"{{shop: w.event.headers['{SHOP}'], to: w.event.query.to, id: w.event.id, n: Math.random()}}"
    code = f"function handler(w) {{ w.payload = {fields}; w.headers['X-Time'] = w.event.time; return w }}"
    form = {"Content-Type": "application/x-www-form-urlencoded", "X-Team": "billing"}
    endpoint = add_endpoint(client, receiver.url(), headers=form, transformation={"code": code})
    send(1, "?to=a%40b+c")
    (arrival,) = await receiver.wait_for_async(1, DEADLINE)
    sent = dict(parse_qsl(arrival.body.decode()))
    assert (sent["shop"], sent["to"], sent["id"]) == (DOMAIN, "a@b c", header(arrival, "relay-event-id"))
    assert header(arrival, "x-time") == header(arrival, "relay-received-at")

    event = {"receipt_id": header(arrival, "relay-receipt-id")}
    request = client.post(f"/v1/endpoints/{endpoint['id']}/transformation/test", json=event).json()["request"]
    assert (request["method"], request["url"], request["body"].encode()) == ("POST", receiver.url(), arrival.body)
    different = {name for name, value in request["headers"].items() if header(arrival, name.lower()) != value}
    assert different - {"Relay-Timestamp"} == {"Relay-Signature"}
    assert request["headers"].items() >= (form | {SHOP: DOMAIN}).items()
