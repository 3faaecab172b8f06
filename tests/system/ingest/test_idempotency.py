"""One idempotency key creates one event, across concurrent requests, gateways and restarts."""

import asyncio

import pytest

from tests.support.installation import Installation, Service, add_endpoint
from tests.support.raw_http import RawConnection, Reply, request
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

CONCURRENT_REQUESTS = 100
DELIVERED_SECONDS = 60.0
BODY = b'{"type": "order.paid", "amount": 4999.0, "id": 7}'


def keyed_request(key: str, body: bytes = BODY) -> bytes:
    return request(
        "POST", "/v1/events", headers={"content-type": "application/json", "idempotency-key": key}, body=body
    )


async def send_concurrently(gateways: list[Service], count: int, data: bytes) -> list[Reply]:
    """Open `count` connections across the gateways, and then send the same request on all of them at once."""
    connections = [await RawConnection.connect(gateways[number % len(gateways)].url) for number in range(count)]
    try:
        return list(await asyncio.gather(*(connection.exchange(data) for connection in connections)))
    finally:
        for connection in connections:
            await connection.close()


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_concurrent_requests_with_one_key_create_one_event(
    installation: Installation, receiver: Receiver
) -> None:
    gateways = [installation.gateway(workers="2"), installation.gateway()]
    dispatcher = installation.dispatcher()
    for name in ("ledger", "mailer"):
        add_endpoint(gateways[0], receiver.url(f"/ok/{name}"), name=name)

    replies = await send_concurrently(gateways, CONCURRENT_REQUESTS, keyed_request('"order-7"'))
    assert {reply.status for reply in replies} == {202}
    assert len({reply.body for reply in replies}) == 1
    assert sum("relay-idempotent-replay" not in reply.headers for reply in replies) == 1
    accepted = replies[0].json()
    assert len(accepted["deliveries"]) == 2

    await installation.wait_until_delivered(1, DELIVERED_SECONDS)
    arrived = receiver.received()
    assert sorted(arrival.path for arrival in arrived) == ["/ok/ledger", "/ok/mailer"]
    assert {arrival.delivery_id for arrival in arrived} == {delivery["id"] for delivery in accepted["deliveries"]}

    # The result is the same after a full restart, and with the key unquoted.
    for service in (*gateways, dispatcher):
        assert service.stop() == 0
    for service in (*gateways, dispatcher):
        service.start()
    again = await send_concurrently(gateways, 10, keyed_request("order-7"))
    assert {(reply.status, reply.body) for reply in again} == {(202, replies[0].body)}
    assert {reply.headers.get("relay-idempotent-replay") for reply in again} == {"true"}

    other = await send_concurrently(gateways, 10, keyed_request('"order-7"', BODY + b" "))
    assert {(reply.status, reply.json()["code"]) for reply in other} == {(409, "idempotency_key_reused")}
    assert {reply.headers["content-type"] for reply in other} == {"application/problem+json"}

    counts = await installation.fetch(
        "select (select count(*) from journal), (select count(*) from receipts), (select count(*) from deliveries)"
    )
    assert tuple(counts[0]) == (1, 1, 2)
    assert len(receiver.received()) == 2


async def test_exactly_one_of_two_racing_bodies_wins_a_key(gateways_only: SharedRelay) -> None:
    gateways = gateways_only.gateways
    connections = [await RawConnection.connect(gateways[number % 2].url) for number in range(40)]
    bodies = [b'{"type": "order.paid", "by": %d}' % (number // 2 % 2) for number in range(40)]
    replies = await asyncio.gather(
        *(connection.exchange(keyed_request("k", body)) for connection, body in zip(connections, bodies, strict=True))
    )
    for connection in connections:
        await connection.close()

    won = {body for body, reply in zip(bodies, replies, strict=True) if reply.status == 202}
    assert len(won) == 1
    assert {reply.status for body, reply in zip(bodies, replies, strict=True) if body not in won} == {409}
    assert len({reply.body for reply in replies if reply.status == 202}) == 1
    assert await gateways_only.value("select count(*) from journal") == 1
    assert await gateways_only.value("select payload from journal") == won.pop()


async def test_one_key_at_two_gateways_creates_one_event(gateways_only: SharedRelay) -> None:
    replies = await send_concurrently(gateways_only.gateways, CONCURRENT_REQUESTS, keyed_request("order-8"))

    assert {(reply.status, reply.body) for reply in replies} == {(202, replies[0].body)}
    assert sum("relay-idempotent-replay" not in reply.headers for reply in replies) == 1
    assert await gateways_only.value("select count(*) from journal") == 1
