"""A database that is 25 ms away makes a large apply slow, but stops neither it nor the events."""

import asyncio

import httpx
import pytest

from relay.extras.config_files.services.writing import MAX_ATOMIC_CHANGES
from tests.support.installation import NO_CA_CONTEXT, UNLIMITED
from tests.support.servers.faulty_proxy import FaultyProxy

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]


async def apply(client, config):
    """Apply a configuration, and return the number of changes."""
    response = await client.post("/v1/config/apply?preview=true", json={"config": config, "prune": True})
    assert response.status_code == 200, response.text
    return len(response.json()["changes"])


async def publish_and_wait(client):
    response = await client.post("/v1/events", json={"type": "steady"})
    assert response.status_code == 202, response.text
    receipt = await client.get(f"/v1/receipts/{response.json()['receipt_id']}/wait?timeout=30")
    assert receipt.json()["outcome"] == "delivered"


async def test_events_flow_during_the_largest_transactions(installation, receiver):
    names = [f"new{number}" for number in range(MAX_ATOMIC_CHANGES)]
    # With a subscriber, each change of an endpoint appends an event, under the lock that publishers need.
    kept = {
        "steady": {"url": receiver.url("/ok"), "event_types": ["steady"], **UNLIMITED},
        "watcher": {"url": receiver.url("/ok"), "event_types": ["relay.*"], **UNLIMITED},
    }
    created = {"url": receiver.url("/ok"), "event_types": ["other"]}
    changed = created | {"url": receiver.url("/status/204")}
    configs = [
        {"schemas": {f"{name}/v1": {"type": "object"} for name in names}},
        {"endpoints": kept | dict.fromkeys(names, created)},
        {"endpoints": kept | dict.fromkeys(names, changed)},
    ]
    async with FaultyProxy(installation.dsn) as proxy:
        installation.environment["DATABASE_URL"] = proxy.dsn
        gateway, _ = installation.gateway(), installation.dispatcher()
        url = await asyncio.to_thread(lambda: gateway.url)
        async with httpx.AsyncClient(base_url=url, timeout=600, trust_env=False, verify=NO_CA_CONTEXT) as client:
            await apply(client, {"settings": {"operational_events": True}, "endpoints": kept})
            proxy.latency = 0.025
            for config in configs:
                applying = asyncio.create_task(apply(client, config))
                while not applying.done():
                    await publish_and_wait(client)
                assert applying.result() == MAX_ATOMIC_CHANGES
    reported = await installation.value("select count(*) from journal where type = 'relay.endpoint.updated'")
    assert reported == MAX_ATOMIC_CHANGES
