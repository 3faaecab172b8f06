"""With real processes: a deploy exhausts no delivery, and a delivery that Relay cannot send ends as a dead letter."""

import asyncio

import pytest

from tests.support.installation import add_endpoint, api, eventually
from tests.support.producer import Producer, numbered_events
from tests.support.servers.manual_receiver import ManualReceiver

pytestmark = pytest.mark.slow

DEADLINE = 60.0
ONE_ATTEMPT = {"max_attempts": 1, "base_seconds": 1, "window_seconds": 1}
DAMAGE_SECRET = "update secrets set ciphertext = 'damaged' where id = (select secret_id from endpoints where name = $1)"


async def test_sigterm_during_last_attempt_does_not_exhaust_delivery(gateways_only):
    installation, gateway = gateways_only.installation, gateways_only.gateway
    async with ManualReceiver() as receiver:
        old = installation.dispatcher(TOTAL_TIMEOUT_SECS="1", CONNECT_TIMEOUT_SECS="1", READ_TIMEOUT_SECS="1")
        add_endpoint(gateway, receiver.url, retry=ONE_ATTEMPT, timeout_seconds=25)
        await Producer([gateway.url]).post(numbered_events(1, prefix="deploy"), DEADLINE)
        first = await receiver.next_request(DEADLINE)
        assert await asyncio.to_thread(old.stop) == 0
        installation.dispatcher()
        second = await receiver.next_request(DEADLINE)
        second.respond(200)
        await gateways_only.wait_until_delivered(1, DEADLINE)
    assert (second.delivery_id, second.attempt) == (first.delivery_id, 2)


async def test_missing_event_and_damaged_secret_are_listed_as_dead_letters(gateways_only):
    installation, gateway = gateways_only.installation, gateways_only.gateway
    async with ManualReceiver() as receiver:
        installation.dispatcher()
        endpoint = add_endpoint(gateway, receiver.url, retry=ONE_ATTEMPT)
        with api(gateway) as client:
            client.post(f"/v1/endpoints/{endpoint['id']}/pause").raise_for_status()
            await Producer([gateway.url]).post(numbered_events(2, prefix="lost"), DEADLINE)
            lost = await installation.value(
                "delete from journal j where event_id = 'lost-1' returning to_json(j)::text"
            )
            await installation.fetch(DAMAGE_SECRET, endpoint["name"])
            client.post(f"/v1/endpoints/{endpoint['id']}/resume").raise_for_status()

            async def both_dead():
                return await gateways_only.value("select count(*) = 2 from deliveries where status = 'dead'")

            await eventually(both_dead, DEADLINE, "both deliveries are dead letters")
            errors = {each["reason"]: each["last_error"] for each in client.get("/v1/dead-letters").json()["data"]}
            assert client.get("/console/dead-letters").status_code == 200
        assert receiver.waiting == 0
    # The shared installation is verified when it stops.
    await installation.fetch("insert into journal select * from json_populate_record(null::journal, $1::json)", lost)
    assert "journal" in errors["event_missing"]
    assert "RELAY_SECRET_KEYS" in errors["internal_error"]
