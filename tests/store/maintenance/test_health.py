"""Heartbeats and database health checks: disk space, connection limits, backlog and WAL."""

import asyncio
from collections.abc import AsyncIterator
from urllib.parse import urlsplit

import asyncpg
import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.health import (
    DISPATCHER,
    GATEWAY,
    HEARTBEAT_RETENTION_SECONDS,
    PROBE_KILOBYTES,
    SMALL_PROBE_KILOBYTES,
    HealthStore,
)
from tests.store.harness import POLL_SECONDS, Harness, attempt, new_id
from tests.support.database import Server


async def test_heartbeat_is_tracked_by_process_kind(health: HealthStore, other_health: HealthStore) -> None:
    assert await other_health.seconds_since(DISPATCHER) is None
    await health.record_heartbeat(new_id(), DISPATCHER)
    seconds = await other_health.seconds_since(DISPATCHER)
    assert seconds is not None
    assert 0 <= seconds < 30
    assert await other_health.seconds_since(GATEWAY) is None


async def test_latest_heartbeat_of_kind_counts(harness: Harness, health: HealthStore) -> None:
    early, late = new_id(), new_id()
    await health.record_heartbeat(early, DISPATCHER)
    await harness.sql("update heartbeats set reported_at = now() - interval '100 seconds'")
    await health.record_heartbeat(late, DISPATCHER)
    seconds = await health.seconds_since(DISPATCHER)
    assert seconds is not None
    assert seconds < 30


async def test_process_keeps_one_heartbeat_row(harness: Harness, health: HealthStore) -> None:
    process = new_id()
    for _ in range(3):
        await health.record_heartbeat(process, DISPATCHER)
    assert await harness.count_rows("heartbeats") == 1


async def test_stale_heartbeat_is_pruned(harness: Harness, health: HealthStore) -> None:
    await health.record_heartbeat(new_id(), DISPATCHER)
    await harness.sql(
        "update heartbeats set reported_at = now() - $1 * interval '1 second'", HEARTBEAT_RETENTION_SECONDS + 1
    )
    await HealthStore(harness.database).record_heartbeat(new_id(), GATEWAY)
    assert await health.seconds_since(DISPATCHER) is None


async def test_write_check_fails_if_database_is_unavailable(health: HealthStore, harness: Harness) -> None:
    await health.check_writable()
    await harness.database.close()
    with pytest.raises(StoreUnavailable):
        await HealthStore(harness.database).check_writable()


@pytest.mark.own_database
@pytest.mark.parametrize("kilobytes", [PROBE_KILOBYTES, SMALL_PROBE_KILOBYTES])
async def test_write_check_writes_to_disk(harness: Harness, health: HealthStore, kilobytes: int) -> None:
    """A test cannot fill the disk, so check that the probe writes to it."""

    async def spilled() -> int:
        await harness.sql("select pg_stat_force_next_flush()")
        return int(await harness.value("select temp_bytes from pg_stat_database where datname = current_database()"))

    before = await spilled()
    await health.check_writable(kilobytes)
    async with asyncio.timeout(30):
        while await spilled() < before + 1000 * kilobytes:  # noqa: ASYNC110 - polls the server
            await asyncio.sleep(POLL_SECONDS)


@pytest.mark.own_database
async def test_write_check_ignores_temp_file_limit(database_dsn: str, harness: Harness) -> None:
    await harness.sql(f"alter database {urlsplit(database_dsn).path[1:]} set temp_file_limit = 0")
    database = await Database.connect(database_dsn, name="t", size=1)
    async with database.connection() as connection:
        with pytest.raises(asyncpg.ConfigurationLimitExceededError):
            await connection.fetch("select n from generate_series(1, 1000000) n order by hashint4(n)")
    await HealthStore(database).check_writable()
    await database.close()


@pytest.fixture
async def limited_role(database_server: Server, database_dsn: str) -> AsyncIterator[HealthStore]:
    """Yield a health store for a role that is limited to seven connections."""
    await database_server.run("create role bounded login password 'pw' connection limit 7")
    parts = urlsplit(database_dsn)
    dsn = parts._replace(netloc="bounded:pw@" + parts.netloc.rpartition("@")[2]).geturl()
    database = await Database.connect(dsn, name="bounded", size=1)
    yield HealthStore(database)
    await database.close()
    await database_server.run("drop role bounded")


async def test_superuser_is_limited_by_max_connections(harness: Harness, health: HealthStore) -> None:
    (row,) = await harness.sql("show max_connections")
    reserved = int(await harness.value("select current_setting('superuser_reserved_connections')"))
    allowed = await health.connections_allowed()
    assert allowed.connections == int(row[0]) - reserved
    assert "max_connections" in allowed.limit


@pytest.mark.own_database
async def test_lowest_connection_limit_applies(
    harness: Harness, limited_role: HealthStore, database_server: Server
) -> None:
    role_limit = await limited_role.connections_allowed()
    name = await harness.value("select current_database()")
    await database_server.run(f"alter database {name} connection limit 5")
    database_limit = await limited_role.connections_allowed()
    assert (role_limit.connections, database_limit.connections) == (7, 5)
    assert role_limit.limit != database_limit.limit


async def test_backlog_counts_pending_and_in_flight(harness: Harness, health: HealthStore) -> None:
    await harness.enqueue(4, await harness.add_endpoint())
    acked, received, _ = (await harness.claim(batch=3)).deliveries
    await harness.record(attempt(acked), attempt(received, DeliveryTransition.RECEIVE))
    assert await health.backlog() == 3


async def test_wal_stats_reflect_writes_immediately(harness: Harness, health: HealthStore) -> None:
    """Other tests share the server, so these are lower bounds."""
    before = await health.wal_stats()
    for _ in range(3):
        await health.record_heartbeat(new_id(), DISPATCHER)
    after = await health.wal_stats()
    assert after.transactions - before.transactions >= 3
    assert after.bytes - before.bytes > 3 * 50


async def test_many_dispatchers_hide_no_gateway(harness: Harness, health: HealthStore) -> None:
    await harness.sql(
        "insert into heartbeats select gen_random_uuid(), $1, now() from generate_series(1, 100)", DISPATCHER
    )
    await health.record_heartbeat(new_id(), GATEWAY)
    assert [each.kind for each in await health.heartbeats()] == [*[DISPATCHER] * 100, GATEWAY]
