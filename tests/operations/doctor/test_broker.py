"""Tests for the broker checks of `relay doctor`, using a real server."""

from collections.abc import Iterator
from pathlib import Path
from uuid import UUID

import pytest

from relay.broker import RedisStreams, parse_broker_url
from relay.operations.doctor.broker import diagnose_broker, diagnose_shared_stream
from relay.operations.doctor.findings import Level
from relay.settings import read
from relay.store.db.database import Database
from tests.support.dispatching import DispatchHarness
from tests.support.installation import LOOPBACK, free_port
from tests.support.messages import numbers
from tests.support.servers.stream_server import StreamServer, valkey


@pytest.fixture
def server(tmp_path: Path) -> Iterator[StreamServer]:
    with StreamServer(valkey(), tmp_path) as running:
        yield running


async def broker_finding(url: str) -> tuple[Level, str]:
    (finding,) = await diagnose_broker(read({"RELAY_BROKER_URL": url}))
    assert finding.check == "broker"
    return finding.level, finding.text


async def test_check_is_skipped_without_broker() -> None:
    assert await diagnose_broker(read({})) == ()


async def test_healthy_broker_reports_its_backlog(server: StreamServer) -> None:
    broker = RedisStreams(parse_broker_url(server.url), consumer="a", emit=lambda _: None)
    await broker.receive(count=1, wait_seconds=0)
    await broker.announce([[UUID(int=1)], [UUID(int=2)]])
    await broker.receive(count=1, wait_seconds=0)
    level, text = await broker_finding(server.url)
    assert (level, numbers(text.partition(server.url)[2])) == (Level.OK, [1, 1])
    assert "Valkey " in text
    await broker.close()


async def test_check_writes_nothing_to_broker(server: StreamServer) -> None:
    await broker_finding(server.url)
    assert server.client.keys() == []


async def test_unreachable_broker_is_an_error_without_password() -> None:
    level, text = await broker_finding(f"redis://:hunter2@{LOOPBACK}:{free_port()}")
    assert level is Level.FAULT
    assert LOOPBACK in text
    assert "hunter2" not in text


async def test_hanging_broker_is_an_error(server: StreamServer) -> None:
    server.freeze()
    level, text = await broker_finding(server.url)
    assert (level, server.url in text) == (Level.FAULT, True)


async def test_eviction_policy_is_a_warning_naming_the_setting(server: StreamServer) -> None:
    server.client.config_set("maxmemory-policy", "allkeys-lfu")
    assert (await broker_finding(server.url))[0] is Level.OK  # Nothing is evicted without a memory limit.
    server.client.config_set("maxmemory", "64mb")
    level, text = await broker_finding(server.url)
    assert (level, "allkeys-lfu" in text and "noeviction" in text) == (Level.WARNING, True)


async def test_replica_is_an_error(server: StreamServer) -> None:
    server.client.replicaof(LOOPBACK, free_port())
    level, text = await broker_finding(server.url)
    assert (level, "RELAY_BROKER_URL" in text) == (Level.FAULT, True)


@pytest.mark.slow
async def test_tls_url_for_plaintext_server_mentions_tls(server: StreamServer) -> None:
    """The server waits for the rest of a command, so the connection hangs as it would behind a firewall."""
    level, text = await broker_finding(server.url.replace("redis://", "rediss://"))
    assert (level, "TLS" in text) == (Level.FAULT, True)


async def test_stream_shared_with_another_installation_is_a_warning(
    server: StreamServer, database_dsn: str, database: Database
) -> None:
    harness, settings = DispatchHarness(database_dsn, database), read({"RELAY_BROKER_URL": server.url})
    broker = RedisStreams(parse_broker_url(server.url), consumer="a", emit=lambda _: None)
    assert await diagnose_shared_stream(settings, database) == ()
    await harness.events(2, await harness.endpoint(f"https://{LOOPBACK}:1/"))
    async with database.connection() as connection:
        ours = [row[0] for row in await connection.fetch("select id from deliveries")]
    await broker.announce([ours])
    assert await diagnose_shared_stream(settings, database) == ()
    await broker.announce([[UUID(int=1)]])
    await broker.receive(count=9, wait_seconds=0)
    (finding,) = await diagnose_shared_stream(settings, database)
    assert (finding.check, finding.level) == ("broker", Level.WARNING)
    assert (numbers(finding.text)[:2], server.url in finding.text) == ([1, 3], True)
    await broker.close()
