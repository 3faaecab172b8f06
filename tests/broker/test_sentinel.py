"""Finding the primary through real Sentinels, including after a failover."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

import pytest

from relay.broker import BrokerUnavailable, RedisStreams
from relay.broker.interface import MAX_WAIT_SECONDS
from tests.broker.backends import deliveries, ids, unavailable_because
from tests.broker.blocking import until_blocked
from tests.support.installation import LOOPBACK, eventually, free_port
from tests.support.servers.stream_server import StreamServer

FAILOVER_SECONDS = 40.0
Connect = Callable[..., RedisStreams]


@dataclass(frozen=True, slots=True)
class SentinelSetup:
    """A primary, its replica and a Sentinel. `url` also lists a second Sentinel that is down."""

    primary: StreamServer
    replica: StreamServer
    sentinel: StreamServer

    @property
    def url(self) -> str:
        return f"redis+sentinel://{LOOPBACK}:{free_port()},{LOOPBACK}:{self.sentinel.port}/mymaster"

    def wait_for_replica(self) -> None:
        """Wait until the replica has all writes so far. WAIT covers only this client's writes, so make one first."""
        self.primary.client.set("mark", "")
        assert self.primary.client.wait(1, 10_000) == 1

    async def until_ready(self) -> None:
        """Wait until the Sentinel is able to promote the replica."""

        async def knows_replica() -> bool:
            replicas = self.sentinel.client.execute_command("SENTINEL", "REPLICAS", "mymaster")
            details = [dict(zip(each[::2], each[1::2], strict=True)) for each in replicas]
            return [each[b"master-link-status"] for each in details] == [b"ok"]

        await eventually(knows_replica, FAILOVER_SECONDS, "the Sentinel knows the replica")


@pytest.fixture
async def sentinel_setup(own_server: Callable[..., StreamServer]) -> SentinelSetup:
    primary = own_server("--repl-diskless-sync-delay", "0")
    replica = own_server("--replicaof", f"{LOOPBACK} {primary.port}")
    lines = (
        f"sentinel monitor mymaster {LOOPBACK} {primary.port} 1",
        "sentinel down-after-milliseconds mymaster 500",
        "sentinel failover-timeout mymaster 5000",
    )
    created = SentinelSetup(primary, replica, own_server(*lines, sentinel=True))
    await created.until_ready()
    return created


@pytest.fixture
def sentinel(own_server):
    """Return a Sentinel that monitors a primary without a replica."""
    return own_server(f"sentinel monitor mymaster {LOOPBACK} {own_server().port} 1", sentinel=True)


async def until_writable(broker: RedisStreams) -> None:
    async def announces() -> bool:
        with suppress(BrokerUnavailable):
            await broker.announce([ids(1, first=99)])
            return True
        return False

    await eventually(announces, FAILOVER_SECONDS, "an announcement succeeds")


@pytest.mark.slow
async def test_primary_is_found_while_one_sentinel_is_down(sentinel_setup: SentinelSetup, connect: Connect) -> None:
    broker = connect(sentinel_setup.url)
    await broker.announce([ids(1)])
    assert deliveries(tuple(await broker.receive(count=1, wait_seconds=1))) == ids(1)
    assert sentinel_setup.primary.client.exists("relay.deliveries")


async def test_failover_after_primary_dies(sentinel_setup: SentinelSetup, connect: Connect) -> None:
    broker = connect(sentinel_setup.url)
    await broker.announce([ids(1)])
    (message,) = await broker.receive(count=1, wait_seconds=1)
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=MAX_WAIT_SECONDS))
    await until_blocked(sentinel_setup.primary)
    sentinel_setup.wait_for_replica()
    sentinel_setup.primary.kill()
    with pytest.raises(BrokerUnavailable):
        await waiting
    await until_writable(broker)
    assert ids(1, first=99)[0] in deliveries(tuple(await broker.receive(count=9, wait_seconds=1)))
    assert message in await broker.reclaim(idle_seconds=0, count=9)  # The new primary has the pending entries.


@pytest.mark.slow
async def test_failover_after_primary_hangs(sentinel_setup: SentinelSetup, connect: Connect) -> None:
    """Its connections stay open but silent."""
    broker = connect(sentinel_setup.url)
    await broker.announce([ids(1)])
    await broker.receive(count=1, wait_seconds=1)
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=1))
    await until_blocked(sentinel_setup.primary)
    sentinel_setup.primary.freeze()
    with pytest.raises(BrokerUnavailable):
        await waiting
    await until_writable(broker)
    assert ids(1, first=99)[0] in deliveries(tuple(await broker.receive(count=9, wait_seconds=1)))
    assert sentinel_setup.replica.client.info("replication")["role"] == "master"


@pytest.mark.slow
async def test_failover_after_primary_is_demoted(sentinel_setup: SentinelSetup, connect: Connect) -> None:
    """The old primary still responds, with READONLY."""
    broker = connect(sentinel_setup.url)
    await broker.announce([ids(1)])
    sentinel_setup.wait_for_replica()
    sentinel_setup.sentinel.client.execute_command("SENTINEL", "FAILOVER", "mymaster")

    async def demoted() -> bool:
        return bool(sentinel_setup.primary.client.info("replication")["role"] == "slave")

    await eventually(demoted, FAILOVER_SECONDS, "the primary is demoted")
    await until_writable(broker)
    assert deliveries(tuple(await broker.receive(count=9, wait_seconds=1)))[:1] == ids(1)
    assert sentinel_setup.replica.client.info("replication")["role"] == "master"


async def test_unknown_service_name_is_reported(sentinel, connect: Connect) -> None:
    with unavailable_because("no_primary"):
        await connect(f"redis+sentinel://{LOOPBACK}:{sentinel.port}/other").backlog()


async def test_server_mistaken_for_sentinel_is_reported(own_server, connect: Connect) -> None:
    with unavailable_because("no_sentinel"):
        await connect(f"redis+sentinel://{LOOPBACK}:{own_server().port}/mymaster").backlog()


async def test_sentinel_mistaken_for_server_is_reported(sentinel, connect: Connect) -> None:
    broker = connect(sentinel.url)
    for call in (broker.announce([ids(1)]), broker.receive(count=1, wait_seconds=0), broker.backlog()):
        with unavailable_because("no_streams"):
            await call


async def test_all_sentinels_down_is_reported(connect: Connect) -> None:
    with unavailable_because("no_primary"):
        await connect(f"redis+sentinel://{LOOPBACK}:{free_port()},{LOOPBACK}:{free_port()}/mymaster").backlog()
