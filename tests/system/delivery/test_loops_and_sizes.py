"""Limits on delivery loops and on payload size."""

import hashlib
import json
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from relay.gateway.ingest.parsing.headers import MAX_HOPS
from tests.support.database import Server
from tests.support.installation import Installation, Service, add_endpoint, api, eventually, post
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay, fresh_database, managed

DEADLINE = 60.0
MAX_PAYLOAD_BYTES = 8 * 1024 * 1024


async def test_delivery_loop_stops_at_the_hop_limit(running: SharedRelay) -> None:
    """An endpoint points back at Relay, so each delivery creates a new event."""
    gateway = running.gateway
    add_endpoint(gateway, f"{gateway.url}/v1/events")
    with api(gateway) as client:
        body = b'[{"type": "order.made", "payload": {"type": "order.made"}}, {"type": "x", "payload": 7}]'
        assert client.post("/v1/events/batch", content=body, headers={"content-type": "application/json"}).is_success

    async def dead() -> bool:
        return bool(await running.value("select count(*) = 2 from deliveries where status = 'dead'"))

    await eventually(dead, DEADLINE, "the last delivery of each loop is dead")
    hops = await running.fetch("select type, hops from journal order by type, hops")
    assert [tuple(row) for row in hops] == [(kind, n) for kind in ("order.made", "x") for n in range(MAX_HOPS + 1)]
    assert await running.value("select count(*) from deliveries") == len(hops)
    reasons = await running.fetch("select dead_reason, last_error from deliveries where status = 'dead'")
    assert {(reason, "400" in error) for reason, error in reasons} == {("permanent_failure", True)}


@pytest.fixture
def second_installation(
    database_server: Server, template_database: str, tmp_path: Path, request: pytest.FixtureRequest
) -> Iterator[Installation]:
    """A second installation with its own database."""
    with fresh_database(database_server, template_database) as dsn:
        directory = tmp_path / "another"
        directory.mkdir()
        yield from managed(Installation(directory, dsn), request)


@pytest.mark.slow
async def test_loop_between_two_relays_stops_at_the_hop_limit(
    installation: Installation, second_installation: Installation
) -> None:
    """Hops are counted across both installations, even when the requests are authenticated."""
    both = [installation, second_installation]
    gateways = [each.gateway() for each in both]
    for each in both:
        each.dispatcher()
    keys = [create_admin_key(each) for each in gateways]
    for number, gateway in enumerate(gateways):
        other = 1 - number
        with api(gateway) as client:
            created = client.post(
                "/v1/endpoints",
                json={
                    "url": f"{gateways[other].url}/v1/events",
                    "headers": {"Authorization": f"Bearer {keys[other]}"},
                },
                headers={"Authorization": f"Bearer {keys[number]}"},
            )
        assert created.status_code == 201, created.text
    assert post(gateways[0], b'{"type": "order.made"}', authorization=f"Bearer {keys[0]}").status_code == 202

    async def is_dead() -> bool:
        counts = [await each.value("select count(*) from deliveries where status = 'dead'") for each in both]
        return bool(sum(counts) == 1)

    await eventually(is_dead, DEADLINE, "the last delivery is dead")
    hops = [[row[0] for row in await each.fetch("select hops from journal order by hops")] for each in both]
    assert hops == [list(range(0, MAX_HOPS + 1, 2)), list(range(1, MAX_HOPS + 1, 2))]


def create_admin_key(gateway: Service) -> str:
    """Create an installation's first key, and return its secret."""
    with api(gateway) as client:
        response = client.post("/v1/keys", json={"name": "admin", "scopes": ["admin"]})
    assert response.status_code == 201, response.text
    return str(response.json()["secret"])


def push_payload(commits: int) -> bytes:
    """Return a payload shaped like a GitHub push with this many commits."""
    author = {"name": "Zoë Müller", "email": "zoe@example.com", "username": "zoe"}
    listed = [
        {
            "id": hashlib.sha1(str(number).encode(), usedforsecurity=False).hexdigest(),
            "message": f"Änderung {number}\n\n" + "Ein längerer Text € 😀 " * 60,
            "timestamp": "2026-01-31T12:00:00+01:00",
            "author": author,
            "committer": author,
            "added": [f"src/módulo/{number}/{part}.py" for part in range(10)],
            "modified": [],
        }
        for number in range(commits)
    ]
    return json.dumps({"type": "push", "ref": "refs/heads/main", "commits": listed}, ensure_ascii=False).encode()


@pytest.mark.slow
async def test_large_payload_is_rejected_or_delivered_according_to_the_limit(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str]
) -> None:
    """The 413 response includes the configured limit. An accepted payload arrives byte for byte."""
    installation.environment |= transport
    push = push_payload(2000)
    assert 4_000_000 < len(push) < MAX_PAYLOAD_BYTES
    default_gateway = installation.gateway()
    large_gateway = installation.gateway(max_payload_bytes=str(MAX_PAYLOAD_BYTES))
    installation.dispatcher(max_payload_bytes=str(MAX_PAYLOAD_BYTES))
    add_endpoint(large_gateway, receiver.url("/ok/large"), event_types=["push"])
    add_endpoint(large_gateway, receiver.url("/ok/small"), event_types=["small"])
    rejected = post(default_gateway, push)
    assert (rejected.status_code, rejected.json()["limit_bytes"]) == (413, 1024 * 1024)

    assert post(large_gateway, push).status_code == 202
    with api(large_gateway) as client:
        elements = b'[{"type":"push","payload":%b},{"type":"small","payload":1}]' % push
        reply = client.post("/v1/events/batch", content=elements, headers={"content-type": "application/json"})
    assert [set(result) & {"error"} for result in reply.json()["data"]] == [set(), set()]
    await installation.wait_until_delivered(3, DEADLINE)
    assert receiver.bodies("/ok/large") == [push, push]
    assert receiver.bodies("/ok/small") == [b"1"]
