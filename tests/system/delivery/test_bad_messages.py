"""Real processes deliver a customer's good event past a backlog of bad messages."""

import json

import pytest

from tests.support.installation import api, eventually
from tests.support.manual_receiver import ManualReceiver

DEADLINE = 60.0
IS_OPEN = "select breaker = 'open' from endpoint_state"


@pytest.mark.parametrize("transport", ["polling", pytest.param("broker", marks=pytest.mark.slow)], indirect=True)
async def test_good_event_passes_bad_messages(installation, transport):
    installation.environment |= transport
    gateway = installation.gateway()
    # Only an early probe can end this cooldown in time.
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
            endpoint = post("endpoints", url=receiver.url, retry={"max_attempts": 1})
            for _ in range(5):
                post("events", type="bad")
                (await receiver.next_request(DEADLINE)).respond(500)
            await eventually(lambda: installation.value(IS_OPEN), DEADLINE, "the circuit breaker opens")

            test = post(f"endpoints/{endpoint['id']}/test")["deliveries"][0]["id"]
            probe = await receiver.next_request(DEADLINE)
            assert probe.delivery_id == test
            client.post("/v1/events/batch", json=[{"type": "bad", "payload": {}}] * 20).raise_for_status()
            post("events", type="good")
            probe.respond(500)

            probe = await receiver.next_request(DEADLINE)
            if json.loads(probe.body) == {}:  # If the events have only just arrived, the first of them gets one turn.
                probe.respond(500)
                probe = await receiver.next_request(DEADLINE)
            assert json.loads(probe.body) == {"type": "good"}
            # The failed early probe did not use the test event's only attempt.
            assert client.get(f"/v1/deliveries/{test}").json()["status"] == "pending"
