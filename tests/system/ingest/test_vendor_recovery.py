"""A source's rejections, subjects, ordering keys and size limit, with real processes."""

import asyncio
import json
import resource
import sys
import zlib
from datetime import UTC, datetime, timedelta
from pathlib import Path
from uuid import uuid4

import httpx
import pytest

from relay.domain.vendors.rejections import MAX_BYTES
from relay_client import Relay
from tests.support.vendor_requests import signed_request, source_fields, vendor_secret
from tests.system.ingest.vendor_installation import ALL_TYPES, DEADLINE, SCRIPT, add_endpoint, client, header, running

__all__ = ["client", "running"]

MIB = 2**20


def create(client, **fields):
    fields = {"name": uuid4().hex, **source_fields("github"), **fields}
    return client.post("/v1/sources", json=fields).raise_for_status().json()


def send(client, source, body, **options):
    request = signed_request("github", source["ingest_url"], body, **options)
    return client.post(request.url, headers=request.headers, content=request.body).status_code


async def test_twenty_events_survive_a_wrong_secret_and_a_flood(running, client, receiver):
    source, healthy = create(client, secret="mistyped"), create(client, type_prefix="healthy")
    add_endpoint(client, receiver.url(), event_types=["github.*"], ordering="endpoint")
    bodies, path = [b'{"n": %d}' % each for each in range(20)], f"/v1/sources/{source['id']}"
    assert {send(client, source, each) for each in bodies} == {401}
    assert send(client, source, b'{"forged": true}', secret="guess") == 401

    forged = signed_request("github", source["ingest_url"], b"x" * MIB, secret="guess")
    async with httpx.AsyncClient(trust_env=False, timeout=DEADLINE, limits=httpx.Limits(max_connections=8)) as flooder:
        flood = asyncio.gather(
            *[flooder.post(f"{forged.url}?{n}", headers=forged.headers, content=forged.body) for n in range(80)]
        )
        while not flood.done():
            assert await asyncio.to_thread(send, client, healthy, b"{}") == 200
        assert {each.status_code for each in await flood} == {401}
    assert MAX_BYTES / 4 < await running.installation.value("select sum(length(request)) from rejections") <= MAX_BYTES
    assert receiver.bodies() == []

    client.patch(path, json={"secret": vendor_secret("github")}).raise_for_status()
    assert send(client, source, b'{"last": true}') == 200
    await receiver.wait_for_async(21, DEADLINE)
    assert receiver.bodies() == [*bodies, b'{"last": true}']


async def test_five_updates_of_a_ticket_survive_a_wrong_id_from(client, receiver):
    source = create(client, id_from="body:ticket")
    add_endpoint(client, receiver.url(), event_types=["github.*"], ordering="endpoint")
    bodies = [b'{"ticket": 7, "id": %d}' % each for each in range(5)]
    assert {send(client, source, each) for each in sorted(bodies * 2)} == {200}
    await receiver.wait_for_async(5, DEADLINE)
    assert receiver.bodies() == bodies


async def test_the_request_names_the_subject_and_the_ordering_key(client, receiver):
    source = create(client, subject_from="body:user", ordering_key_from="body:repo")
    endpoint = add_endpoint(client, receiver.url(), ordering="key")
    client.post(f"/v1/endpoints/{endpoint['id']}/pause").raise_for_status()
    events = [{"repo": 7, "user": user, "n": n} for n, user in enumerate(["ada", "bob"] * 4)]
    assert {send(client, source, json.dumps(each).encode()) for each in events} == {200}
    assert client.post("/v1/erasures", json={"subject": "ada", "now": True}).json()["count"] == 4
    client.post(f"/v1/endpoints/{endpoint['id']}/resume").raise_for_status()
    arrivals = await receiver.wait_for_async(4, DEADLINE)
    assert list(map(json.loads, receiver.bodies())) == events[1::2]
    assert {header(each, "relay-ordering-key") for each in arrivals} == {"7"}


@pytest.mark.parametrize("size", [2 * MIB, pytest.param(24 * MIB, marks=pytest.mark.slow)])
async def test_an_event_above_the_installations_limit_reaches_every_consumer(running, client, receiver, size):
    source, body = create(client), b'{"text":"%b"}' % (b"x" * size)
    assert source["size_limit_bytes"] == 25 * MIB
    assert client.post("/v1/sources", json={"name": uuid4().hex, "provider": "token"}).json()["size_limit_bytes"] == MIB
    pulled = (
        client.post("/v1/endpoints", json={"transport": "pull", "event_types": ALL_TYPES}).raise_for_status().json()
    )
    add_endpoint(client, receiver.url())
    assert send(client, source, body) == 200
    (arrival,) = await receiver.wait_for_async(1, DEADLINE)
    assert (receiver.bodies() == [body], header(arrival, "relay-size-limit")) == (True, None)
    with Relay(running.gateway.url, client.headers["authorization"].removeprefix("Bearer ")) as relay:
        assert [each.payload == body for each in relay.receive(pulled["id"], wait_seconds=25)] == [True]

    client.delete(f"/v1/sources/{source['id']}").raise_for_status()
    script = {"transformation": {"code": SCRIPT, "enabled": True}} if size < 4 * MIB else {}
    later = add_endpoint(client, receiver.url(), name="later", **script)
    replay = {"mode": "missing", "since": (datetime.now(UTC) - timedelta(hours=1)).isoformat()}
    client.post(f"/v1/endpoints/{later['id']}/replays", json=replay).raise_for_status()
    await receiver.wait_for_async(2, DEADLINE)
    assert len(json.loads(receiver.bodies()[1])["text"]) == size


@pytest.mark.skipif(sys.platform != "linux", reason="needs prlimit")
def test_a_compression_bomb_is_refused_under_a_memory_cap(running, client):
    source, worker = create(client), running.gateway.worker()
    stream = zlib.compressobj(9, wbits=31)
    start, block = (stream.compress(bytes(MIB)) + stream.flush(zlib.Z_FULL_FLUSH) for _ in range(2))
    bomb = start + block * 900
    assert len(bomb) < MIB
    used = int(Path(f"/proc/{worker}/status").read_text().partition("VmData:")[2].split()[0]) * 1024
    before = resource.prlimit(worker, resource.RLIMIT_DATA)
    resource.prlimit(worker, resource.RLIMIT_DATA, (used + 64 * MIB, before[1]))
    try:
        for secret in (None, "guess"):
            assert send(client, source, bomb, secret=secret, headers={"content-encoding": "gzip"}) == 413
        assert send(client, source, b"{}") == 200
    finally:
        resource.prlimit(worker, resource.RLIMIT_DATA, before)
    assert running.gateway.worker() == worker
