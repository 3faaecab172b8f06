"""Counting unread messages when the server's `lag` is null or wrong, on real servers of each kind."""

from relay.broker.interface import BrokerBacklog
from relay.broker.redis_streams import GROUP, MAX_UNREAD_COUNT
from tests.broker.backends import RedisBackend, ids

STREAM = "relay.deliveries"


async def test_unread_is_correct_after_deletes(redis_backend: RedisBackend) -> None:
    """The server's `lag` is null after a delete, and Relay deletes every acknowledged entry."""
    broker = redis_backend.consumer()
    await broker.announce([[each] for each in ids(5)])
    entry_ids = [entry.decode() for entry, _ in redis_backend.server.client.xrange(STREAM)]
    await broker.receive(count=1, wait_seconds=0)
    redis_backend.server.client.xdel(STREAM, entry_ids[2])
    assert redis_backend.server.client.xinfo_groups(STREAM)[0]["lag"] is None
    assert await broker.backlog() == BrokerBacklog(unread=3, pending=1)


async def test_unread_is_correct_after_trim(redis_backend: RedisBackend) -> None:
    """Before Redis 7.4.2, the server's `lag` is too large after a trim."""
    broker = redis_backend.consumer()
    await broker.receive(count=1, wait_seconds=0)
    await broker.announce([[each] for each in ids(5)])
    redis_backend.server.client.xtrim(STREAM, maxlen=2, approximate=False)
    assert await broker.backlog() == BrokerBacklog(unread=2, pending=0)


async def test_unread_is_correct_for_group_at_arbitrary_id(redis_backend: RedisBackend) -> None:
    broker = redis_backend.consumer()
    await broker.announce([[each] for each in ids(5)])
    entry_ids = [entry.decode() for entry, _ in redis_backend.server.client.xrange(STREAM)]
    redis_backend.server.client.xgroup_create(STREAM, GROUP, entry_ids[3])
    assert await broker.backlog() == BrokerBacklog(unread=1, pending=0)


async def test_nothing_is_unread_without_group(redis_backend: RedisBackend) -> None:
    broker = redis_backend.consumer()
    await broker.announce([ids(1)])
    redis_backend.server.client.xgroup_create(STREAM, "other-group", "0")
    assert await broker.backlog() == BrokerBacklog(unread=0, pending=0)


async def test_unread_count_is_capped(redis_backend: RedisBackend) -> None:
    broker = redis_backend.consumer()
    await broker.receive(count=1, wait_seconds=0)
    await broker.announce([[each] for each in ids(MAX_UNREAD_COUNT + 5)])
    assert (await broker.backlog()).unread == MAX_UNREAD_COUNT


async def test_unread_age_comes_from_oldest_unread_message(redis_backend: RedisBackend) -> None:
    broker, client = redis_backend.consumer(), redis_backend.server.client
    await broker.receive(count=1, wait_seconds=0)
    assert (await broker.backlog()).unread_seconds == 0
    seconds, _ = client.time()
    for ago in (90, 60, 30):
        client.xadd(STREAM, {"ids": ids(1)[0].bytes}, id=f"{(seconds - ago) * 1000}-0")
    await broker.receive(count=1, wait_seconds=0)
    assert 60 <= (await broker.backlog()).unread_seconds < 61 + client.time()[0] - seconds


async def test_future_message_has_negative_age(redis_backend: RedisBackend) -> None:
    """After the server's clock is set back, entry IDs continue from the latest one."""
    broker, client = redis_backend.consumer(), redis_backend.server.client
    await broker.receive(count=1, wait_seconds=0)
    seconds, _ = client.time()
    client.xadd(STREAM, {"ids": ids(1)[0].bytes}, id=f"{(seconds + 3_600) * 1000}-0")
    assert -3_601 < (await broker.backlog()).unread_seconds < -3_599 + client.time()[0] - seconds


async def test_acknowledged_entries_are_deleted(redis_backend: RedisBackend) -> None:
    broker = redis_backend.consumer()
    await broker.announce([[each] for each in ids(2_500)])
    read = await broker.receive(count=2_500, wait_seconds=0)
    await broker.acknowledge([message.id for message in read])
    assert redis_backend.server.client.xlen(STREAM) == 0
    assert await broker.backlog() == BrokerBacklog(unread=0, pending=0)


async def test_entry_contains_only_ids(redis_backend: RedisBackend) -> None:
    await redis_backend.consumer().announce([ids(3)])
    ((_, fields),) = redis_backend.server.client.xrange(STREAM)
    assert fields == {b"ids": b"".join(each.bytes for each in ids(3))}
