"""Removing idle consumers never loses their pending messages, on real servers of each kind."""

import asyncio

import pytest

from tests.broker.backends import RedisBackend, deliveries, ids


@pytest.fixture
def no_idle_grace(redis_backend: RedisBackend) -> None:
    """Make every consumer without pending messages eligible for removal immediately."""
    redis_backend.consumer_idle_seconds = 0.0


async def test_dead_consumer_without_pending_messages_is_removed(
    no_idle_grace: None, redis_backend: RedisBackend
) -> None:
    killed, alive = redis_backend.consumer("killed"), redis_backend.consumer("alive")
    await killed.announce([ids(1)])
    (message,) = await killed.receive(count=1, wait_seconds=0)
    await killed.acknowledge([message.id])
    await alive.reclaim(idle_seconds=60, count=1)
    assert "killed" not in redis_backend.consumers()


async def test_recently_active_consumer_is_kept(redis_backend: RedisBackend) -> None:
    idle, alive = redis_backend.consumer("away"), redis_backend.consumer("alive")
    await idle.announce([ids(1)])
    (message,) = await idle.receive(count=1, wait_seconds=0)
    await idle.acknowledge([message.id])
    await alive.reclaim(idle_seconds=0, count=1)
    assert "away" in redis_backend.consumers()


async def test_dead_consumer_is_kept_until_all_messages_are_reclaimed(
    no_idle_grace: None, redis_backend: RedisBackend
) -> None:
    """Removing the consumer after the first reclaim would lose the other nine messages."""
    killed, successor = redis_backend.consumer("killed"), redis_backend.consumer("heir")
    await killed.announce([[each] for each in ids(10)])
    await killed.receive(count=10, wait_seconds=0)
    reclaimed = list(await successor.reclaim(idle_seconds=0, count=1))
    assert "killed" in redis_backend.consumers()
    while len(reclaimed) < 10:
        reclaimed += await successor.reclaim(idle_seconds=0, count=3)
    assert set(deliveries(reclaimed)) == set(ids(10))
    await successor.acknowledge([message.id for message in reclaimed])
    await successor.reclaim(idle_seconds=60, count=1)
    assert redis_backend.consumers() == set()


async def test_removed_consumer_can_keep_reading(no_idle_grace: None, redis_backend: RedisBackend) -> None:
    idle, alive = redis_backend.consumer("away"), redis_backend.consumer("alive")
    await idle.receive(count=1, wait_seconds=0)
    await alive.reclaim(idle_seconds=0, count=1)
    await alive.announce([ids(1)])
    assert deliveries(tuple(await idle.receive(count=1, wait_seconds=0))) == ids(1)


async def test_concurrent_read_and_cleanup_lose_nothing(no_idle_grace: None, redis_backend: RedisBackend) -> None:
    """The check for pending messages and the removal are atomic."""
    reader, cleaner, successor = (redis_backend.consumer(name) for name in ("reader", "cleaner", "heir"))
    await reader.announce([[each] for each in ids(200)])

    async def read() -> None:
        for _ in range(200):
            await reader.receive(count=1, wait_seconds=0)

    async def clean() -> None:
        for _ in range(200):
            await cleaner.reclaim(idle_seconds=3600, count=1)

    await asyncio.gather(read(), clean())
    assert deliveries(tuple(await successor.reclaim(idle_seconds=0, count=200))) == ids(200)


async def test_long_pending_list_is_reclaimed_incrementally(redis_backend: RedisBackend) -> None:
    """The server scans ten times the requested count, and the next call resumes from its cursor."""
    holder, successor = redis_backend.consumer("holder"), redis_backend.consumer("heir")
    await holder.announce([[each] for each in ids(100)])
    await holder.receive(count=100, wait_seconds=0)
    reclaimed = [message for _ in range(25) for message in await successor.reclaim(idle_seconds=0, count=4)]
    assert deliveries(reclaimed) == ids(100)
