"""Real processes deliver a customer's good event past a backlog of bad messages."""

import json

import pytest

from tests.support.installation import add_endpoint, api, eventually
from tests.support.servers.manual_receiver import ManualReceiver

DEADLINE = 60.0
IS_OPEN = "select breaker = 'open' from endpoint_state"
ARE_EXHAUSTED = "select count(*) = 15 from deliveries where dead_reason = 'exhausted' and attempts = 1"


@pytest.mark.parametrize("transport", ["polling", pytest.param("broker", marks=pytest.mark.slow)], indirect=True)
async def test_good_event_passes_bad_messages(installation, transport):
    installation.environment |= transport
    gateway = installation.gateway()
    # No probe is due during the test.
    assert installation.dispatcher(breaker_cooldown_secs="300").started
    async with ManualReceiver() as receiver:
        with api(gateway) as client:

            def post(path, **body):
                return client.post(f"/v1/{path}", json=body).raise_for_status().json()

            client.headers["authorization"] = "Bearer " + post("keys", name="root", scopes=["operator"])["secret"]
            post("tenants", id="acct_acme", name="Acme", kind="organization")
            key = post("keys", name="acme", scopes=["admin", "ingest"], tenant="acct_acme")
            client.headers["authorization"] = "Bearer " + key["secret"]
            client.headers["relay-tenant"] = post("tenants", name="Ada")["id"]
            post("endpoints", url=receiver.url, retry={"max_attempts": 1})
            for _ in range(5):
                post("events", type="bad")
                (await receiver.next_request(DEADLINE)).respond(500)
            await eventually(lambda: installation.value(IS_OPEN), DEADLINE, "the circuit breaker opens")

            client.post("/v1/events/batch", json=[{"type": "bad", "payload": {}}] * 10).raise_for_status()
            for _ in range(10):
                (await receiver.next_request(DEADLINE)).respond(500)
            await eventually(lambda: installation.value(ARE_EXHAUSTED), DEADLINE, "the attempts are recorded")
            post("events", type="good")

            request = await receiver.next_request(DEADLINE)
            assert json.loads(request.body) == {"type": "good"}
            request.respond(200)


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["polling", "broker"], indirect=True)
async def test_good_event_probes_a_breaker_that_one_bad_event_opened(installation, transport):
    installation.environment |= transport
    gateway = installation.gateway()
    assert installation.dispatcher(breaker_cooldown_secs="300").started
    async with ManualReceiver() as receiver:
        with api(gateway) as client:
            add_endpoint(gateway, receiver.url, retry={"base_seconds": 0.01})
            client.post("/v1/events", json={"type": "bad"}).raise_for_status()
            for _ in range(5):
                (await receiver.next_request(DEADLINE)).respond(500)
            is_blocked = "select found_closed_reason = 'breaker' from endpoint_state"
            await eventually(lambda: installation.value(is_blocked), DEADLINE, "the circuit breaker holds the retry")
            client.post("/v1/events", json={"type": "good"}).raise_for_status()

            request = await receiver.next_request(DEADLINE)
            assert json.loads(request.body) == {"type": "good"}
            request.respond(200)
