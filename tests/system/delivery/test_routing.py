"""A new endpoint gets events as soon as its creation returns, and an event's fan-out is stored atomically."""

import asyncio
import signal
from itertools import count

import asyncpg
import httpx
import pytest

from tests.support.installation import NO_CA_CONTEXT, UNLIMITED, Installation, eventually, kill
from tests.support.producer import Event, Producer
from tests.support.raw_http import RawConnection, request
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

ROUNDS = 20
DELIVERED_SECONDS = 60.0
RECOVERED_SECONDS = 60.0


@pytest.mark.slow
async def test_new_endpoint_is_routed_to_immediately_under_load(gateways_only: SharedRelay, receiver: Receiver) -> None:
    gateways = gateways_only.gateways
    load = Producer([gateway.url for gateway in gateways], connections=4)
    loading = asyncio.create_task(
        load.post((Event(f"load-{number}", b"{}") for number in count()), 10 * DELIVERED_SECONDS)
    )
    await load.wait_for_accepted(20, DELIVERED_SECONDS)
    clients = [
        httpx.AsyncClient(base_url=gateway.url, verify=NO_CA_CONTEXT, trust_env=False, timeout=30.0)
        for gateway in gateways
    ]
    connections = [await RawConnection.connect(gateway.url) for gateway in gateways]
    try:
        for number in range(ROUNDS):
            create_at, post_at = number % 2, (number + number // 2) % 2
            fields = {"url": receiver.url("/ok/fresh"), "event_types": [f"fresh.n{number}"], **UNLIMITED}
            created = await clients[create_at].post("/v1/endpoints", json=fields)
            assert created.status_code == 201, created.text
            reply = await connections[post_at].exchange(Event(f"fresh-{number}", b"{}", f"fresh.n{number}").bytes)
            assert reply.status == 202, reply.body
            assert [promised["endpoint_id"] for promised in reply.json()["deliveries"]] == [created.json()["id"]]
        assert not loading.done(), "the background load ended early"
    finally:
        loading.cancel()
        await asyncio.wait([loading])
        for client in clients:
            await client.aclose()
        for connection in connections:
            await connection.close()


@pytest.mark.slow
async def test_fan_out_is_atomic_when_the_gateway_is_killed(installation: Installation, receiver: Receiver) -> None:
    gateway = installation.gateway()
    installation.dispatcher()
    consumers = 20
    async with httpx.AsyncClient(base_url=gateway.url, trust_env=False, timeout=30.0) as client:
        for number in range(consumers):
            fields = {"url": receiver.url(f"/ok/c{number}"), "name": f"c{number}", **UNLIMITED}
            assert (await client.post("/v1/endpoints", json=fields)).status_code == 201
    post = Event("cut", b'{"cut": true}').bytes

    # The append writes the deliveries and the receipt, and then blocks on the partition's head row.
    holder = await asyncpg.connect(installation.dsn)
    holding = holder.transaction()
    await holding.start()
    await holder.execute("select from journal_heads for update")
    connection = await RawConnection.connect(gateway.url)
    await connection.write(post)

    async def append_waits() -> bool:
        waiting = (
            "select count(*) from pg_stat_activity"
            " where datname = current_database() and wait_event_type = 'Lock' and query like '%append_events%'"
        )
        return bool(await installation.value(waiting))

    await eventually(append_waits, RECOVERED_SECONDS, "the append is blocked on the journal head")
    killed = gateway.worker()
    kill(killed, signal.SIGKILL)
    await connection.wait_closed()
    await connection.close()
    await holding.rollback()
    await holder.close()

    producer = Producer([gateway.url], connections=1)
    await producer.post([Event("cut", b'{"cut": true}')], RECOVERED_SECONDS)
    assert gateway.worker() != killed
    promised = producer.accepted["cut"].json()["deliveries"]
    assert len(promised) == consumers
    await installation.wait_until_delivered(1, DELIVERED_SECONDS)
    assert await installation.value("select count(*) from journal") == 1
    assert {str(row[0]) for row in await installation.fetch("select id from deliveries")} == {d["id"] for d in promised}
    assert {arrival.delivery_id for arrival in receiver.received()} == {d["id"] for d in promised}


async def test_event_without_subscribers_is_accepted_as_no_route(running: SharedRelay) -> None:
    gateway = running.gateway
    async with await RawConnection.connect(gateway.url) as connection:
        reply = await connection.exchange(Event("lonely", b"{}").bytes)
        assert (reply.status, reply.json()["deliveries"]) == (202, [])
        receipt = await connection.exchange(request("GET", f"/v1/receipts/{reply.json()['receipt_id']}"))
    assert receipt.json()["reason"] == "no_route"
