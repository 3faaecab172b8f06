"""Server errors produce actionable messages, and the client recovers as soon as the server does."""

import asyncio
import os
import re
from collections.abc import Callable
from contextlib import suppress

import pytest
import redis
from redis.asyncio.sentinel import MasterNotFoundError

from relay.broker import BrokerUnavailable, RedisStreams
from relay.broker.errors import translate_error
from tests.broker.backends import deliveries, ids, unavailable_because, writes
from tests.support.installation import LOOPBACK, eventually, free_port
from tests.support.servers.stream_server import StreamServer

STREAM = "relay.deliveries"
OwnServer = Callable[..., StreamServer]
Connect = Callable[..., RedisStreams]


async def assert_unavailable(broker: RedisStreams, *reasons: str) -> str:
    """Check that announcing fails for one of these reasons, without quoting the command. Return the message."""
    with unavailable_because(*reasons) as raised:
        await broker.announce([ids(1)])
    assert "XADD" not in str(raised.value)
    assert "\n" not in str(raised.value)
    return str(raised.value)


async def assert_works(broker: RedisStreams) -> None:
    await broker.announce([ids(1)])
    (message,) = await broker.receive(count=1, wait_seconds=1)
    await broker.acknowledge([message.id])
    await broker.reclaim(idle_seconds=0, count=1)
    await broker.backlog()


async def test_unreachable_server_is_named(connect: Connect) -> None:
    port = free_port()
    message = await assert_unavailable(connect(f"redis://user:hunter2@{LOOPBACK}:{port}/1"), "unreachable")
    assert f"redis://{LOOPBACK}:{port}/1" in message
    assert "hunter2" not in message


@pytest.mark.isolated
async def test_unknown_host_is_named(connect: Connect) -> None:
    assert "nowhere.invalid" in await assert_unavailable(connect("redis://nowhere.invalid"), "unreachable", "timeout")


async def test_replica_rejects_writes_until_promoted(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    await assert_works(broker)
    server.client.replicaof(LOOPBACK, free_port())
    assert "RELAY_BROKER_URL" in await assert_unavailable(broker, "READONLY")
    with unavailable_because("READONLY"):
        await broker.receive(count=1, wait_seconds=0)
    server.client.replicaof("NO", "ONE")
    await assert_works(broker)


async def test_read_only_server_serves_only_backlog(own_server: OwnServer, connect: Connect) -> None:
    """A successful `backlog` call does not prove that the broker is usable."""
    server = own_server()
    broker = connect(server.url)
    await broker.announce([ids(1)])
    await broker.receive(count=1, wait_seconds=0)
    server.client.config_set("min-replicas-to-write", 1)
    assert (await broker.backlog()).pending == 1
    for call in writes(broker):
        with unavailable_because("NOREPLICAS"):
            await call
    server.client.config_set("min-replicas-to-write", 0)
    server.client.replicaof(LOOPBACK, free_port())
    assert (await broker.backlog()).pending == 1
    for call in writes(broker):
        with unavailable_because("READONLY"):
            await call


async def test_blocking_read_ends_when_primary_is_demoted(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    await broker.receive(count=1, wait_seconds=0)
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=5))

    async def is_blocked() -> bool:
        return bool(server.client.info("clients")["blocked_clients"])

    await eventually(is_blocked, 30, "the read is blocked")
    server.client.replicaof(LOOPBACK, free_port())
    with unavailable_because("READONLY"):
        await waiting


async def test_failed_snapshot_is_reported_as_misconf(own_server: OwnServer, connect: Connect) -> None:
    server = own_server("--dbfilename", "occupied.rdb")
    broker = connect(server.url)
    await assert_works(broker)
    directory = server.client.config_get("dir")["dir"]
    occupied = server.directory / "occupied.rdb"
    assert str(server.directory) == directory
    occupied.mkdir()
    server.client.config_set("save", "3600 1")
    server.client.bgsave()

    async def failed() -> bool:
        return bool(server.client.info("persistence")["rdb_last_bgsave_status"] == "err")

    await eventually(failed, 30, "the snapshot failed")
    await assert_unavailable(broker, "MISCONF")
    with unavailable_because("MISCONF"):
        await broker.acknowledge(["1-0"])
    server.client.config_set("save", "")
    await assert_works(broker)


async def test_full_server_is_reported_as_oom(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    await broker.announce([ids(2)])
    server.client.config_set("maxmemory", 1)
    await assert_unavailable(broker, "OOM")
    assert (await broker.backlog()).unread == 0
    server.client.config_set("maxmemory", 0)
    await assert_works(broker)


async def test_full_server_still_serves_reads(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    await broker.receive(count=1, wait_seconds=0)
    await broker.announce([ids(2)])
    server.client.config_set("maxmemory", 1)
    (message,) = await broker.receive(count=1, wait_seconds=0)
    await broker.acknowledge([message.id])
    assert message.deliveries == tuple(ids(2))


async def test_loading_server_is_unavailable_until_loaded(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    await broker.announce([[each] for each in ids(3)])
    await broker.receive(count=0, wait_seconds=0)
    server.client.mset({f"k{number}": os.urandom(1100) for number in range(3000)})  # A minute of loading.
    server.client.save()
    server.kill()
    server.start("--key-load-delay", "20000", "--loading-process-events-interval-bytes", "1024", wait=False)

    async def is_loading() -> bool:
        try:
            await broker.announce([ids(1)])
        except BrokerUnavailable as raised:
            return raised.reason == "LOADING"
        raise AssertionError("the server finished loading too early")

    await eventually(is_loading, 30, "the server reports LOADING")
    server.client.config_set("key-load-delay", 0)

    async def loaded() -> bool:
        with suppress(BrokerUnavailable):
            return bool(await broker.receive(count=3, wait_seconds=0))
        return False

    await eventually(loaded, 30, "the server has loaded its data")


async def test_missing_and_wrong_password_are_distinguished(own_server: OwnServer, connect: Connect) -> None:
    port = own_server("--requirepass", "hunter2").port
    await assert_unavailable(connect(f"redis://{LOOPBACK}:{port}"), "NOAUTH")
    await assert_unavailable(connect(f"redis://:wrong@{LOOPBACK}:{port}"), "WRONGPASS")
    await assert_works(connect(f"redis://:hunter2@{LOOPBACK}:{port}"))


@pytest.mark.parametrize("database", [0, 1])
async def test_acl_permissions_in_error_are_sufficient(own_server: OwnServer, connect: Connect, database: int) -> None:
    server = own_server()
    server.client.execute_command("ACL", "SETUSER", "relay", "on", ">pw", f"~{STREAM}", "+info")
    broker = connect(f"redis://relay:pw@{LOOPBACK}:{server.port}/{database}")
    with unavailable_because("NOPERM") as raised:
        await broker.announce([ids(1)])
    permissions = re.findall(r"[~+]@?\w+(?:\.\w+)?", str(raised.value))
    server.client.execute_command("ACL", "SETUSER", "relay", *permissions)
    await assert_works(broker)
    await broker.close()
    server.client.select(database)
    assert server.client.xinfo_consumers(STREAM, "dispatchers") == []


async def test_key_of_wrong_type_is_named(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    server.client.set(STREAM, "hello")
    for call in (broker.announce([ids(1)]), broker.receive(count=1, wait_seconds=0), broker.backlog()):
        with unavailable_because("WRONGTYPE") as raised:
            await call
        assert STREAM in str(raised.value)
    await assert_works(connect(f"{server.url}?stream=relay.second"))


async def test_exhausted_stream_id_error_suggests_del(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    broker = connect(server.url)
    await assert_works(broker)
    last = 2**64 - 1
    server.client.xadd(STREAM, {"a": "b"}, id=f"{last}-{last}")
    await broker.receive(count=1, wait_seconds=0)
    for call in (broker.announce([ids(1)]), broker.backlog()):
        with unavailable_because("last_id") as raised:
            await call
        assert f"DEL {STREAM}" in str(raised.value)
    server.client.delete(STREAM)
    await assert_works(broker)


async def test_streams_on_one_server_are_isolated(own_server: OwnServer, connect: Connect) -> None:
    server = own_server()
    first, second = connect(server.url), connect(f"{server.url}?stream=relay.second")
    other_database = connect(f"{server.url}/1")
    await first.announce([ids(1)])
    assert list(await second.receive(count=1, wait_seconds=0)) == []
    assert list(await other_database.receive(count=1, wait_seconds=0)) == []
    assert deliveries(tuple(await first.receive(count=1, wait_seconds=0))) == ids(1)


async def test_cluster_is_rejected(own_server: OwnServer, connect: Connect) -> None:
    server = own_server("--cluster-enabled", "yes", "--cluster-port", str(free_port()))
    await assert_unavailable(connect(server.url), "CLUSTERDOWN", "MOVED")


async def test_max_clients_error_is_reported(own_server: OwnServer, connect: Connect) -> None:
    server = own_server("--maxclients", "1")
    server.client.ping()
    assert "max number of clients reached" in await assert_unavailable(connect(server.url), "unreachable")


@pytest.mark.parametrize("version", ["6.2.14", "5.0.7"])
async def test_old_server_is_rejected_with_its_version(connect: Connect, version: str) -> None:
    info = f"# Server\r\nredis_version:{version}\r\n".encode()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"server\r\n")
        writer.write(b"$%d\r\n%b\r\n" % (len(info), info))
        await reader.read()
        writer.close()

    async with await asyncio.start_server(serve, LOOPBACK, 0) as server:
        port = server.sockets[0].getsockname()[1]
        broker = connect(f"redis://{LOOPBACK}:{port}")
        message = await assert_unavailable(broker, "unusable")
        assert version in message
        assert "7.0" in message.replace(version, "").replace(LOOPBACK, "")
        await broker.close()


@pytest.mark.parametrize("raw_reply", [b"", b"HTTP/1.1 400 Bad Request\r\n\r\n", b"E"])
async def test_other_service_is_unusable_not_unreachable(connect: Connect, raw_reply: bytes) -> None:
    """The peer imitates a web server, PostgreSQL, or a service that expects a TLS handshake."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(100)
        writer.write(raw_reply)
        writer.close()

    async with await asyncio.start_server(serve, LOOPBACK, 0) as server:
        broker = connect(f"redis://{LOOPBACK}:{server.sockets[0].getsockname()[1]}")
        await assert_unavailable(broker, "unusable")
        await broker.close()


@pytest.mark.parametrize(
    "raw_reply",
    [
        b"-ERR no thanks\r\n",
        b"HTTP/1.1 400 Bad Request\r\n\r\n",
        b"$much\r\n",
        b":\xff\r\n",
        b"*x\r\n",
        b"*-7\r\n",
        b"+OK\r\n",
        b":7\r\n",
        b"-\xff\xfe\r\n",
    ],
)
async def test_malformed_reply_raises_broker_unavailable(connect: Connect, raw_reply: bytes) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(1)
        writer.write(raw_reply)
        writer.close()

    async with await asyncio.start_server(serve, LOOPBACK, 0) as server:
        port = server.sockets[0].getsockname()[1]
        broker = connect(f"redis://{LOOPBACK}:{port}")
        await assert_unavailable(broker, "refused", "unreachable", "unusable")
        await broker.close()


@pytest.mark.parametrize(
    ("error", "reason", "detail"),
    [
        (redis.ResponseError("NOREPLICAS Not enough good replicas to write."), "NOREPLICAS", "min-replicas-to-write"),
        (redis.ResponseError("BUSY Redis is busy running a script."), "BUSY", "SCRIPT KILL"),
        (redis.exceptions.MovedError("1234 127.0.0.1:7001", status_code="MOVED"), "MOVED", "Redis Cluster"),
        (redis.exceptions.MasterDownError("Link with MASTER is down"), "refused", "MASTER is down"),
        (MasterNotFoundError("No master found: unknown command 'SENTINEL'"), "no_sentinel", "redis://"),
        (redis.ResponseError("ERR new\nwords"), "refused", "ERR new words"),
        (redis.ConnectionError(), "unreachable", "ConnectionError"),
        (redis.TimeoutError("Timeout connecting to server"), "timeout", "3"),
    ],
)
def test_hard_to_reproduce_errors_are_translated(error: Exception, reason: str, detail: str) -> None:
    translated = translate_error(error, display_url="redis://cache", stream=STREAM, timeout=3.0)
    assert translated.reason == reason
    assert detail in str(translated)
