"""An unresponsive server causes an error within seconds, and an idle server causes none."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import pytest

from relay.broker import Broker, BrokerUnavailable, RedisStreams
from relay.broker.client import MOST_CONNECTIONS
from tests.broker.grounds import RedisGround, deliveries, ids, unavailable_because
from tests.broker.test_losses import blocked
from tests.support.link import Link
from tests.support.stream_server import StreamServer

DEADLINE = 60.0

CALLS: dict[str, Callable[[Broker], Awaitable[object]]] = {
    "announce": lambda broker: broker.announce([ids(1)]),
    "receive": lambda broker: broker.receive(count=1, wait_seconds=0),
    "reclaim": lambda broker: broker.reclaim(idle_seconds=0, count=1),
    "acknowledge": lambda broker: broker.acknowledge(["1-0"]),
    "standing": lambda broker: broker.standing(),
}


async def test_a_server_that_hangs_under_a_waiting_read_is_noticed_and_found_again(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    """A half-open connection raises no error on its own."""
    server = own_server()
    broker, announcer = connect(server.url), connect(server.url, "b")
    await broker.receive(count=1, wait_seconds=0)
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=1.0))
    await blocked(server)
    server.freeze()
    async with asyncio.timeout(DEADLINE):
        with unavailable_because("timeout"):
            await waiting
    server.thaw()
    await announcer.announce([ids(1)])
    found = [*await broker.receive(count=1, wait_seconds=1.0), *await broker.reclaim(idle_seconds=0, count=1)]
    assert set(deliveries(found)) == set(ids(1))  # Either the abandoned read or the new one got the message.


@pytest.mark.slow
@pytest.mark.parametrize("server", ["valkey"], indirect=True)
async def test_every_call_on_a_half_open_connection_ends_within_its_bound(server: StreamServer) -> None:
    """This covers calls with an existing connection and calls that must open one."""
    async with Link(server.url) as link:
        ground = RedisGround(server, link.dsn)
        broker = ground.consumer()
        await broker.receive(count=1, wait_seconds=0)
        link.freeze()
        async with asyncio.timeout(DEADLINE):
            ended = await asyncio.gather(*(call(broker) for call in CALLS.values()), return_exceptions=True)
        assert [type(each) for each in ended] == [BrokerUnavailable] * len(CALLS)
        link.thaw()
        await asyncio.gather(*(call(broker) for call in CALLS.values()))
        await ground.close()


@pytest.mark.parametrize("server", ["valkey"], indirect=True)
async def test_closing_a_half_open_connection_ends_within_its_bound(server: StreamServer) -> None:
    """A process must be able to stop while its broker hangs."""
    async with Link(server.url) as link:
        broker = RedisGround(server, link.dsn).consumer()
        await broker.receive(count=1, wait_seconds=0)
        link.freeze()
        async with asyncio.timeout(DEADLINE):
            await broker.close()


@pytest.mark.parametrize("call", CALLS)
async def test_a_connection_that_was_cut_is_made_anew(redis_ground: RedisGround, call: str) -> None:
    """Servers and proxies close idle connections, and the next call must still succeed."""
    broker = redis_ground.consumer()
    await broker.receive(count=1, wait_seconds=0)
    redis_ground.server.client.client_kill_filter(_type="normal", skipme=True)
    await CALLS[call](broker)


@pytest.mark.slow
async def test_an_idle_read_is_no_fault_and_keeps_its_connection(redis_ground: RedisGround) -> None:
    """The longest blocking read exceeds the client library's default timeout."""
    broker = redis_ground.consumer()
    await broker.receive(count=1, wait_seconds=0)
    before = redis_ground.server.client.info("stats")["total_connections_received"]
    assert list(await broker.receive(count=1, wait_seconds=3600)) == []
    assert redis_ground.server.client.info("stats")["total_connections_received"] == before


async def test_more_calls_at_once_than_connections_take_turns(redis_ground: RedisGround) -> None:
    broker = redis_ground.consumer()
    await asyncio.gather(*(broker.announce([ids(1)]) for _ in range(2 * MOST_CONNECTIONS)))
    assert len(await broker.receive(count=1_000, wait_seconds=0)) == 2 * MOST_CONNECTIONS


async def test_a_read_that_may_not_wait_does_not_wait_for_ever(redis_ground: RedisGround) -> None:
    """BLOCK 0 means forever, and would end in `BrokerUnavailable` at the call's timeout."""
    for seconds in (0.0, 0.0001, -1.0):
        assert list(await redis_ground.consumer().receive(count=1, wait_seconds=seconds)) == []
