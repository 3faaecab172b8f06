"""Run `examples/mcp-events` and the commands in docs/guides/mcp-events.md against a real Relay."""

import asyncio
import json
import re
import signal
import socket
import threading
from datetime import UTC, datetime

import pytest
from standardwebhooks import Webhook

from tests.docs.tree import ROOT
from tests.support.doc_blocks import all_blocks
from tests.support.installation import LOOPBACK, api, free_port
from tests.system.conftest import LONG_TIMEOUTS, shared_installation
from tests.system.mcp_events.harness import NEW_SECRET, SECRET, WAIT_SECONDS, Callback, Example, read_line, until

INVALID_PARAMS, NOT_FOUND, FORBIDDEN, EXHAUSTED, CALLBACK_ERROR = -32602, -32023, -32024, -32025, -32027

CONFLICTING_DEFAULTS = {
    "signature": "stripe",
    "method": "PUT",
    "ack": "explicit",
    "ordering": "endpoint",
    "success_statuses": [410, 413],
}


@pytest.fixture(scope="module")
def relay(request):
    """A gateway and an operator's key."""
    for installation in shared_installation(request, LONG_TIMEOUTS):
        gateway, dispatcher = installation.gateway(), installation.dispatcher()
        assert dispatcher.started
        with api(gateway) as client:
            key = client.post("/v1/keys", json={"name": "ops", "scopes": ["operator"]}).raise_for_status().json()
        yield gateway, key["secret"]


@pytest.fixture
def callback():
    with Callback() as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def example(relay, callback, tmp_path):
    """The example, with an organization of its own."""
    gateway, operator_key = relay
    with api(gateway) as client:
        client.headers["Authorization"] = f"Bearer {operator_key}"
        fields = {"name": "Acme", "kind": "organization", "endpoint_defaults": CONFLICTING_DEFAULTS}
        tenant = client.post("/v1/tenants", json=fields).raise_for_status().json()["id"]
        created = client.post("/v1/keys", json={"name": "mcp", "scopes": ["admin"]}, headers={"Relay-Tenant": tenant})
        key = created.raise_for_status().json()["secret"]
        client.headers["Authorization"] = f"Bearer {key}"
        for uid in ("cus_42", "cus_43"):
            client.put(f"/v1/tenants/{uid}", json={"name": uid}).raise_for_status()
        yield Example(tmp_path / "example", client, key, callback)


@pytest.mark.requires_tool("curl")
async def test_the_guide_delivers_matching_events_to_the_official_client(example):
    port = str(free_port())
    blocks = [block for block in all_blocks() if block.page == "docs/guides/mcp-events.md"]
    serve, subscribe, publish = (block.text.replace("3001", port) for block in blocks)

    async with example.run(serve), example.run(subscribe) as agent:
        assert await example.outcome(example.publish(currency="USD")) == "no_subscribers"
        assert await example.outcome(example.publish("cus_43")) == "no_subscribers"
        async with example.run(publish) as curl:
            event = json.loads(await read_line(agent))
            assert await curl.wait() == 0
        assert event["name"] == "invoice.paid"
        assert event["data"] == {"type": "invoice.paid", "invoice": "inv_1", "currency": "EUR"}

        agent.send_signal(signal.SIGINT)
        assert await asyncio.wait_for(agent.wait(), WAIT_SECONDS) == 0
        assert example.endpoints() == []


async def test_a_subscription_survives_a_restart_and_a_refresh_rotates_its_secret(example, callback):
    async with example.run(RELAY_URL=f"{example.relay.base_url}/"):
        first = example.subscribe(ttlMs=600_000)
    (before,) = example.endpoints()
    assert await example.outcome(example.publish()) == "delivered"

    async with example.run():
        example.subscribe(secret=NEW_SECRET)
        refreshed = example.subscribe(secret=NEW_SECRET, ttlMs=None, cursor="old")
    (after,) = example.endpoints()
    assert (after["id"], refreshed["id"]) == (before["id"], first["id"])
    assert after["filter"]["time"]["$lt"] == refreshed["refreshBefore"] > first["refreshBefore"]
    assert (refreshed["cursor"], refreshed["truncated"]) == (None, False)
    assert "deliveryStatus" not in refreshed
    assert "whsec_" not in json.dumps(after)

    assert await example.outcome(example.publish()) == "delivered"
    body, headers = callback.requests[-1]
    assert Webhook(SECRET).verify(body, headers) == Webhook(NEW_SECRET).verify(body, headers)


async def test_each_subscription_gets_its_own_message_for_an_event(example, callback):
    async with example.run():
        ids = {example.subscribe(agent=agent)["id"] for agent in ("ada", "amy")}
    receipt_id = example.publish(number=2**63 + 1)
    assert await example.outcome(receipt_id) == "delivered"

    assert {headers["X-MCP-Subscription-Id"] for _, headers in callback.requests} == ids
    assert len({headers["webhook-id"] for _, headers in callback.requests}) == 2
    for body, headers in callback.requests:
        event = Webhook(SECRET).verify(body, headers)
        assert headers["Content-Type"] == "application/json"
        assert datetime.fromisoformat(event.pop("timestamp")).tzinfo == UTC
        assert event == {
            "eventId": example.receipt(receipt_id)["event_id"],
            "name": "invoice.paid",
            "data": {"invoice": "inv_1", "currency": "EUR", "number": 2**63 + 1},
            "cursor": None,
        }


async def test_a_subscription_expires_while_the_server_is_down(example, callback):
    async with example.run():
        lasting = example.subscribe(agent="bob")
    async with example.run(MCP_TTL_MS="5000"):
        expiry = datetime.fromisoformat(example.subscribe()["refreshBefore"])
    await until(lambda: datetime.now(UTC) > expiry, "the subscription has expired")

    assert await example.outcome(example.publish()) == "no_subscribers"
    assert (len(example.endpoints()), callback.requests) == (2, [])
    async with example.run():
        await until(lambda: len(example.endpoints()) == 1, "the sweep has removed an endpoint")
    assert example.endpoints()[0]["name"] == lasting["id"]


async def test_rejected_events_are_dead_letters_and_later_events_arrive(example, callback):
    async with example.run():
        example.subscribe()
        example.subscribe(agent="bob")
    disabled_by_user = example.endpoints()[0]["id"]
    example.relay.post(f"/v1/endpoints/{disabled_by_user}/disable").raise_for_status()

    await example.delivery(example.publish(note="é" * 128 * 1024), reason="transformation_failed")
    for status in (413, 410):
        await example.delivery(example.publish(status=status), reason="permanent_failure")
    later = example.publish(status=200, note="é" * 127 * 1024)
    async with example.run():
        assert await example.outcome(later) == "delivered"

    assert [json.loads(body)["data"]["status"] for body, _ in callback.requests] == [413, 410, 200]
    assert [endpoint["state"] for endpoint in example.endpoints()] == ["disabled", "active"]


async def test_a_retry_repeats_the_message(example, callback):
    async with example.run():
        example.subscribe()
    delivery = await example.delivery(example.publish(status=503), state="retrying")
    example.relay.post(f"/v1/deliveries/{delivery['id']}/send-now").raise_for_status()
    await until(lambda: len(callback.requests) > 1, "the event was retried")

    assert len({(body, headers["webhook-id"]) for body, headers in callback.requests}) == 1
    assert example.endpoints()[0]["retry_duration_seconds"] == 300
    example.relay.delete(f"/v1/endpoints/{example.endpoints()[0]['id']}").raise_for_status()


async def test_invalid_subscriptions_create_no_endpoint(example, callback):
    example.allow("ada")
    async with example.run():
        assert example.request("events/subscribe", agent="unknown").status_code == 401
        assert example.error_code(agent="bob") == FORBIDDEN
        assert example.error_code(name="invoice.*") == NOT_FOUND
        assert example.error_code(secret="whsec_c2hvcnQ=") == INVALID_PARAMS
        assert example.error_code(arguments={"currency": {"$neq": "EUR"}}) == INVALID_PARAMS
        assert example.error_code(arguments={"invoice": "inv_1"}) == INVALID_PARAMS
        assert example.error_code(url=f"{callback.origin}/no-echo") == CALLBACK_ERROR
        with socket.create_server((LOOPBACK, 0)) as private:
            address = f"{LOOPBACK}:{private.getsockname()[1]}"
            assert example.error_code(url=f"http://{address}/") == INVALID_PARAMS
            assert example.error_code(url=f"https://{address}/") == CALLBACK_ERROR
            private.setblocking(False)
            with pytest.raises(BlockingIOError):
                private.accept()
    assert example.endpoints() == []


async def test_subscriptions_count_toward_the_customers_endpoint_limit(example):
    example.relay.patch("/v1/tenants/cus_42", json={"limits": {"max_endpoints": 1}}).raise_for_status()
    async with example.run():
        example.subscribe()
        assert example.error_code(agent="amy") == EXHAUSTED


async def test_other_agents_and_customers_cannot_affect_a_subscription(example):
    async with example.run():
        example.subscribe()
        (original,) = example.endpoints()
        fields = {name: original[name] for name in ("name", "url", "description", "metadata")}
        copy = example.relay.post("/v1/endpoints", json=fields, headers={"Relay-Tenant": "cus_43"}).json()

        for agent in ("amy", "bob"):
            assert example.error_code("events/unsubscribe", agent=agent) == NOT_FOUND
        example.subscribe(secret=NEW_SECRET)

    assert example.relay.get(f"/v1/endpoints/{original['id']}/secret").json()["secret"] == NEW_SECRET
    assert example.relay.get(f"/v1/endpoints/{copy['id']}/secret").json()["secret"] == copy["secret"]


@pytest.mark.parametrize("code", [FORBIDDEN, NOT_FOUND], ids=["access revoked", "type removed"])
async def test_the_sweep_terminates_a_subscription(example, callback, code):
    async with example.run():
        example.subscribe()
    (original,) = example.endpoints()
    for name, metadata in {"ordinary": {}, "damaged": {"mcp": "{"}}.items():
        fields = {"name": name, "metadata": metadata, "url": original["url"], "description": original["description"]}
        example.relay.post("/v1/endpoints", json=fields, headers={"Relay-Tenant": "cus_43"}).raise_for_status()
    if code == FORBIDDEN:
        example.allow("bob")
    else:
        product = example.directory / "product.mjs"
        product.write_text(product.read_text().replace("invoice.paid", "invoice.settled"))

    async with example.run():
        await until(lambda: callback.requests, "the agent got a request")
        assert example.error_code() == code

    message = Webhook(SECRET).verify(*callback.requests[0])
    assert (message["type"], message["error"]["code"]) == ("terminated", code)
    assert {endpoint["name"] for endpoint in example.endpoints()} == {"ordinary", "damaged"}


async def test_the_sweep_does_not_wait_for_an_agents_response(example, callback):
    async with example.run():
        example.subscribe()
        example.subscribe(agent="bob")
    example.allow()
    callback.shutdown()  # The socket still listens, but nothing responds.
    callback.socket.settimeout(WAIT_SECONDS)

    async with example.run():
        with callback.socket.accept()[0] as first, callback.socket.accept()[0]:
            first.settimeout(0.1)
            with first.makefile("rb") as request, pytest.raises(TimeoutError):
                request.read()  # It returns only if the example has given up on the first agent.

    assert example.endpoints() == []


async def test_an_agent_that_moves_to_another_customer_loses_its_subscription(example, callback):
    async with example.run():
        example.subscribe()
    agents = example.directory / "agents.json"
    agents.write_text(agents.read_text().replace("cus_42", "cus_43"))

    async with example.run():
        await until(lambda: callback.requests, "the agent got a request")

    assert Webhook(SECRET).verify(*callback.requests[0])["error"]["code"] == FORBIDDEN
    assert example.endpoints() == []


async def test_the_filter_has_the_schemas_defaults_and_no_undeclared_argument(example):
    product = example.directory / "product.mjs"
    product.write_text(product.read_text().replace("strictObject", "object").replace("optional()", 'default("USD")'))
    async with example.run():
        example.subscribe(arguments={"private_note": {"$startsWith": "a"}})

    (endpoint,) = example.endpoints()
    assert endpoint["filter"]["data"] == {"currency": "USD"}


async def test_a_refresh_applies_an_edited_transformation(example, callback):
    async with example.run():
        example.subscribe()
    script = example.directory / "transformation.js"
    script.write_text(script.read_text().replace("  webhook.payload =", "  delete payload.email;\n  webhook.payload ="))
    async with example.run():
        example.subscribe()

    assert await example.outcome(example.publish(email="private@example.com")) == "delivered"
    assert json.loads(callback.requests[0][0])["data"] == {"invoice": "inv_1", "currency": "EUR"}


async def test_an_input_schema_can_map_arguments_to_a_filter(example):
    product = example.directory / "product.mjs"
    schema = "z.strictObject({ min: z.number() }).transform(({ min }) => ({ total: { $gte: min } }))"
    assert schema in (ROOT / "docs/guides/mcp-events.md").read_text()
    product.write_text(re.sub(r"inputSchema: .*", f"inputSchema: {schema},", product.read_text()))
    async with example.run():
        example.subscribe(arguments={"min": 5})
        example.subscribe(arguments={"min": 5})

    assert await example.outcome(example.publish(total=4)) == "no_subscribers"
    assert await example.outcome(example.publish(total=6)) == "delivered"
