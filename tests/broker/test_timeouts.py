"""An unresponsive server causes an error within seconds, and an idle server causes none."""

import asyncio
from collections.abc import Awaitable, Callable

import pytest

from relay.broker import Broker, BrokerUnavailable, RedisStreams
from relay.broker.client import MAX_CONNECTIONS
from tests.broker.backends import RedisBackend, deliveries, ids, unavailable_because
from tests.broker.blocking import until_blocked
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.stream_server import StreamServer

DEADLINE = 60.0

CALLS: dict[str, Callable[[Broker], Awaitable[object]]] = {
    "announce": lambda broker: broker.announce([ids(1)]),
    "receive": lambda broker: broker.receive(count=1, wait_seconds=0),
    "reclaim": lambda broker: broker.reclaim(idle_seconds=0, count=1),
    "acknowledge": lambda broker: broker.acknowledge(["1-0"]),
    "backlog": lambda broker: broker.backlog(),
}


async def test_hang_during_blocking_read_times_out_and_recovers(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    """A half-open connection raises no error on its own."""
    server = own_server()
    broker, announcer = connect(server.url), connect(server.url, "b")
    await broker.receive(count=1, wait_seconds=0)
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=1.0))
    await until_blocked(server)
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
async def test_every_call_on_half_open_connection_times_out(server: StreamServer) -> None:
    """This covers calls with an existing connection and calls that must open one."""
    async with FaultyProxy(server.url) as link:
        backend = RedisBackend(server, link.dsn)
        broker = backend.consumer()
        await broker.receive(count=1, wait_seconds=0)
        link.freeze()
        async with asyncio.timeout(DEADLINE):
            results = await asyncio.gather(*(call(broker) for call in CALLS.values()), return_exceptions=True)
        assert [type(each) for each in results] == [BrokerUnavailable] * len(CALLS)
        link.thaw()
        await asyncio.gather(*(call(broker) for call in CALLS.values()))
        await backend.close()


@pytest.mark.parametrize("server", ["valkey"], indirect=True)
async def test_close_on_half_open_connection_is_bounded(server: StreamServer) -> None:
    """A process must be able to stop while its broker hangs."""
    async with FaultyProxy(server.url) as link:
        broker = RedisBackend(server, link.dsn).consumer()
        await broker.receive(count=1, wait_seconds=0)
        link.freeze()
        async with asyncio.timeout(DEADLINE):
            await broker.close()


@pytest.mark.parametrize("call", CALLS)
async def test_closed_connection_is_reopened(redis_backend: RedisBackend, call: str) -> None:
    """Servers and proxies close idle connections, and the next call must still succeed."""
    broker = redis_backend.consumer()
    await broker.receive(count=1, wait_seconds=0)
    redis_backend.server.client.client_kill_filter(_type="normal", skipme=True)
    await CALLS[call](broker)


@pytest.mark.slow
async def test_idle_read_succeeds_and_keeps_connection(redis_backend: RedisBackend) -> None:
    """The longest blocking read exceeds the client library's default timeout."""
    broker = redis_backend.consumer()
    await broker.receive(count=1, wait_seconds=0)
    before = redis_backend.server.client.info("stats")["total_connections_received"]
    assert list(await broker.receive(count=1, wait_seconds=3600)) == []
    assert redis_backend.server.client.info("stats")["total_connections_received"] == before


async def test_calls_over_connection_limit_wait(redis_backend: RedisBackend) -> None:
    broker = redis_backend.consumer()
    await asyncio.gather(*(broker.announce([ids(1)]) for _ in range(2 * MAX_CONNECTIONS)))
    assert len(await broker.receive(count=1_000, wait_seconds=0)) == 2 * MAX_CONNECTIONS


async def test_nonblocking_read_never_blocks_forever(redis_backend: RedisBackend) -> None:
    """BLOCK 0 means forever, and would end in `BrokerUnavailable` at the call's timeout."""
    for seconds in (0.0, 0.0001, -1.0):
        assert list(await redis_backend.consumer().receive(count=1, wait_seconds=seconds)) == []
