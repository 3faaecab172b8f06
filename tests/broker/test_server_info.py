"""Reading server information without side effects, on real servers of each kind."""

from collections.abc import Callable

from relay.broker import RedisStreams
from relay.broker.client import ServerFacts
from tests.support.installation import LOOPBACK, free_port
from tests.support.servers.stream_server import StreamServer


async def test_server_info_has_version_and_eviction_policy(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    server = own_server("--maxmemory", "64mb", "--maxmemory-policy", "allkeys-lru")
    info = await connect(server.url).server_info()
    name, _, version = info.server.partition(" ")
    assert server.client.info("server")[f"{name.lower()}_version"] == version
    assert info == ServerFacts(info.server, is_replica=False, eviction="allkeys-lru", max_memory=64 << 20)


async def test_replica_is_detected(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    server = own_server("--replicaof", f"{LOOPBACK} {free_port()}")
    assert (await connect(server.url).server_info()).is_replica


async def test_reading_server_info_creates_no_keys(
    own_server: Callable[..., StreamServer], connect: Callable[..., RedisStreams]
) -> None:
    server = own_server()
    broker = connect(server.url)
    await broker.server_info()
    await broker.backlog()
    await broker.close()
    assert server.client.keys() == []
