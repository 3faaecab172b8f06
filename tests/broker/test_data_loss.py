"""Reading recovers automatically from any data loss, on real servers of each kind."""

import asyncio
from collections.abc import Callable
from typing import Any

import pytest

from relay.broker import RedisStreams
from relay.broker.interface import MAX_WAIT_SECONDS, BrokerBacklog
from relay.broker.redis_streams import GROUP, MAX_RECREATIONS
from relay.domain.telemetry.events import BrokerEmptied, TelemetryEvent
from tests.broker.backends import RedisBackend, deliveries, ids, unavailable_because
from tests.broker.blocking import until_blocked
from tests.support.installation import eventually
from tests.support.servers.stream_server import KINDS, StreamServer

STREAM = "relay.deliveries"


def swap(client: Any) -> None:
    client.swapdb(0, 1)


LOSSES: dict[str, Callable[[Any], object]] = {
    "flushall": lambda client: client.flushall(),
    "flushdb": lambda client: client.flushdb(),
    "del": lambda client: client.delete(STREAM),
    "unlink": lambda client: client.unlink(STREAM),
    "rename": lambda client: client.rename(STREAM, "elsewhere"),
    "swapdb": swap,
    "xgroup destroy": lambda client: client.xgroup_destroy(STREAM, GROUP),
    "expire": lambda client: client.pexpire(STREAM, 0),
}


@pytest.mark.parametrize("loss", LOSSES)
async def test_reader_gets_announcements_after_data_loss(redis_backend: RedisBackend, loss: str) -> None:
    server, reader, announcer = redis_backend.server, redis_backend.consumer("a"), redis_backend.consumer("b")
    await reader.receive(count=1, wait_seconds=0)
    waiting = asyncio.create_task(reader.receive(count=1, wait_seconds=MAX_WAIT_SECONDS))
    await until_blocked(server)
    LOSSES[loss](server.client)
    assert list(await waiting) == []
    await announcer.announce([ids(1)])
    assert deliveries(tuple(await reader.receive(count=1, wait_seconds=MAX_WAIT_SECONDS))) == ids(1)
    assert redis_backend.events == [BrokerEmptied()]


async def test_messages_announced_without_group_are_read(redis_backend: RedisBackend) -> None:
    """XADD recreates the stream without its group, so the new group must start from the beginning."""
    broker = redis_backend.consumer()
    await broker.receive(count=1, wait_seconds=0)
    redis_backend.flush()
    await broker.announce([[each] for each in ids(500)])
    # Without a group, nothing counts as unread, so the sweep is not held back.
    assert (await broker.backlog()).unread == 0
    assert deliveries(tuple(await broker.receive(count=500, wait_seconds=0))) == ids(500)


async def test_destroyed_group_rereads_stream(redis_backend: RedisBackend) -> None:
    """Messages are delivered twice rather than lost."""
    broker = redis_backend.consumer()
    await broker.announce([ids(1), ids(1, first=2)])
    await broker.receive(count=1, wait_seconds=0)
    redis_backend.server.client.xgroup_destroy(STREAM, GROUP)
    assert deliveries(tuple(await broker.receive(count=10, wait_seconds=0))) == ids(2)


async def test_reading_resumes_after_empty_restart(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    """A server without persistence restarts while Relay keeps running."""
    server, events = own_server(), list[TelemetryEvent]()
    broker = connect(server.url, emit=events.append)
    await broker.announce([ids(1)])
    await broker.receive(count=1, wait_seconds=0)
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=MAX_WAIT_SECONDS))
    await until_blocked(server)
    server.kill()
    with unavailable_because("unreachable"):
        await waiting
    with unavailable_because("unreachable"):
        await broker.announce([ids(1)])
    server.start()
    await broker.announce([ids(1, first=2)])
    assert deliveries(tuple(await broker.receive(count=1, wait_seconds=MAX_WAIT_SECONDS))) == ids(1, first=2)
    assert events == [BrokerEmptied()]


async def test_evicted_stream_is_recreated(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    """With an eviction policy, another client that fills the server can evict the stream."""
    server, events = own_server("--maxmemory-policy", "allkeys-lru"), list[TelemetryEvent]()
    broker = connect(server.url, emit=events.append)
    await broker.announce([ids(50)])
    await broker.receive(count=1, wait_seconds=0)
    server.client.config_set("maxmemory", server.client.info("memory")["used_memory"] + 4_000_000)

    async def evicted() -> bool:
        for number in range(1_000):
            server.client.set(f"other{number}", b"x" * 10_000)
            server.client.get(f"other{number}")
        return not server.client.exists(STREAM)

    await eventually(evicted, 20, "the stream is evicted")
    server.client.config_set("maxmemory", 0)
    await broker.announce([ids(1, first=7)])
    assert deliveries(tuple(await broker.receive(count=10, wait_seconds=MAX_WAIT_SECONDS))) == ids(1, first=7)
    assert events == [BrokerEmptied()]


async def test_repeatedly_lost_stream_makes_broker_unavailable(redis_backend: RedisBackend) -> None:
    """NOGROUP returns immediately, so a reader would otherwise spin and log a line each time."""
    broker = redis_backend.consumer()
    for _ in range(MAX_RECREATIONS):
        await broker.receive(count=1, wait_seconds=0)
        redis_backend.flush()
    with unavailable_because("NOGROUP"):
        await broker.receive(count=1, wait_seconds=0)
    assert redis_backend.events == [BrokerEmptied()] * (MAX_RECREATIONS - 1)


@pytest.mark.parametrize("server", KINDS, indirect=True)  # The two servers report the loss with different errors.
async def test_concurrent_calls_recreate_group_once(redis_backend: RedisBackend) -> None:
    """The loss is reported once, not once per task."""
    broker = redis_backend.consumer()
    await broker.receive(count=1, wait_seconds=0)
    waiting = [asyncio.create_task(broker.receive(count=1, wait_seconds=MAX_WAIT_SECONDS)) for _ in range(4)]
    await until_blocked(redis_backend.server, 4)
    redis_backend.flush()
    await asyncio.gather(*waiting, broker.reclaim(idle_seconds=0, count=1))
    assert redis_backend.events == [BrokerEmptied()]


async def test_concurrent_consumers_recreate_one_group(redis_backend: RedisBackend) -> None:
    """BUSYGROUP is not an error."""
    fleet = [redis_backend.consumer(name) for name in "abcd"]
    await asyncio.gather(*(each.receive(count=1, wait_seconds=0) for each in fleet))
    redis_backend.flush()
    await fleet[0].announce([[each] for each in ids(8)])
    read = await asyncio.gather(*(each.receive(count=2, wait_seconds=0) for each in fleet))
    assert sorted(deliveries([message for messages in read for message in messages])) == ids(8)


async def test_external_trim_is_tolerated(redis_backend: RedisBackend) -> None:
    """The server counts deleted entries as pending until a reclaim drops them."""
    broker = redis_backend.consumer()
    await broker.announce([[each] for each in ids(10)])
    await broker.receive(count=5, wait_seconds=0)
    redis_backend.server.client.xtrim(STREAM, maxlen=3, approximate=False)
    assert await broker.backlog() == BrokerBacklog(unread=3, pending=5)
    assert list(await broker.reclaim(idle_seconds=0, count=10)) == []
    assert await broker.backlog() == BrokerBacklog(unread=3, pending=0)
    assert deliveries(tuple(await broker.receive(count=10, wait_seconds=0))) == ids(3, first=8)


@pytest.mark.parametrize("moved_to", ["9999999999999-0", "18446744073709551615-18446744073709551615"])
async def test_reclaim_recreates_group_moved_past_stream(redis_backend: RedisBackend, moved_to: str) -> None:
    """Otherwise the group would never read anything, and announcements would pile up."""
    reader, announcer = redis_backend.consumer("a"), redis_backend.consumer("b")
    await reader.receive(count=1, wait_seconds=0)
    redis_backend.server.client.xgroup_setid(STREAM, GROUP, moved_to)
    await announcer.announce([[each] for each in ids(3)])
    assert list(await reader.receive(count=10, wait_seconds=0)) == []
    await reader.reclaim(idle_seconds=60, count=1)
    messages = await reader.receive(count=10, wait_seconds=0)
    assert deliveries(tuple(messages)) == ids(3)
    await reader.acknowledge([message.id for message in messages])
    assert (redis_backend.server.client.xlen(STREAM), redis_backend.events) == (0, [BrokerEmptied()])


async def test_group_at_end_of_empty_stream_is_kept(redis_backend: RedisBackend) -> None:
    broker = redis_backend.consumer()
    await broker.announce([ids(1)])
    (message,) = await broker.receive(count=1, wait_seconds=0)
    await broker.reclaim(idle_seconds=60, count=1)
    await broker.acknowledge([message.id])
    await broker.reclaim(idle_seconds=60, count=1)
    await broker.receive(count=1, wait_seconds=0)
    assert redis_backend.events == []
