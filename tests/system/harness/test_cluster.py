"""Tests for the three-server cluster that the quorum tests use: commits, failover and cleanup."""

import asyncio
import contextlib
from pathlib import Path

import asyncpg
import pytest

from relay.portability.processes import list_processes
from tests.support.installation import eventually
from tests.support.servers.cluster import Cluster, running_cluster

pytestmark = pytest.mark.slow

DEADLINE = 60.0
WAITS = "select count(*) from pg_stat_activity where wait_event = 'SyncRep'"


async def test_commit_blocks_while_both_standbys_are_frozen(cluster: Cluster, cluster_database: str) -> None:
    connection = await asyncpg.connect(cluster.dsn(cluster_database))
    cluster.freeze()
    commit = asyncio.create_task(connection.execute("create table t ()"))

    async def is_waiting() -> bool:
        return bool(await cluster.value(cluster.primary, WAITS))

    await eventually(is_waiting, DEADLINE, "the commit waits for a standby")
    assert not commit.done()
    cluster.thaw()
    assert await commit == "CREATE TABLE"
    await connection.close()


async def test_one_standby_is_enough_for_a_commit(cluster: Cluster, cluster_database: str) -> None:
    cluster.freeze(cluster.standbys[0])
    connection = await asyncpg.connect(cluster.dsn(cluster_database))
    assert await connection.execute("create table t ()", timeout=DEADLINE) == "CREATE TABLE"
    await connection.close()


async def test_unprivileged_owner_can_read_replication_status(cluster: Cluster, cluster_database: str) -> None:
    connection = await asyncpg.connect(cluster.dsn(cluster_database))
    assert not await connection.fetchval("select usesuper from pg_user where usename = current_user")
    seen = await connection.fetch(
        "select application_name from pg_stat_replication where flush_lsn is not null and sync_priority > 0 order by 1"
    )
    assert [row["application_name"] for row in seen] == list(cluster.standbys)
    await connection.close()


class Writer:
    """Commits consecutive numbers, one per transaction, until its connection fails."""

    def __init__(self) -> None:
        self.confirmed = 0
        self._changed = asyncio.Event()

    async def write(self, dsn: str) -> None:
        connection = await asyncpg.connect(dsn)
        await connection.execute("create table numbers (number int)")
        with contextlib.suppress(asyncpg.PostgresError, OSError, asyncpg.InterfaceError):
            while True:
                await connection.execute("insert into numbers values ($1)", self.confirmed + 1)
                self.confirmed += 1
                self._changed.set()
        connection.terminate()

    async def wait_for_confirmed(self, count: int) -> None:
        async with asyncio.timeout(DEADLINE):
            while self.confirmed < count:
                self._changed.clear()
                await self._changed.wait()


async def test_failover_keeps_every_confirmed_commit(cluster: Cluster) -> None:
    lost, behind = cluster.primary, cluster.standbys[0]
    async with cluster.database() as name:
        writer = Writer()
        writing = asyncio.create_task(writer.write(cluster.dsn(name)))
        await writer.wait_for_confirmed(20)
        cluster.kill(behind)
        await writer.wait_for_confirmed(writer.confirmed + 20)
        cluster.destroy(lost)
        await writing
        await cluster.start(behind)

        promoted = await cluster.promote_furthest()

        assert promoted not in (lost, behind)
        connection = await asyncpg.connect(cluster.dsn(name))
        numbers = [row["number"] for row in await connection.fetch("select number from numbers order by 1")]
        assert numbers[: writer.confirmed] == list(range(1, writer.confirmed + 1))
        assert await connection.execute("insert into numbers values (0)", timeout=DEADLINE) == "INSERT 0 1"
        await connection.close()


async def test_lost_primary_is_rebuilt_as_a_standby(cluster: Cluster) -> None:
    lost = cluster.primary
    cluster.destroy(lost)
    promoted = await cluster.promote_furthest()
    await cluster.rebuild(lost)
    assert cluster.primary == promoted
    assert await cluster.value(lost, "select pg_is_in_recovery()")
    assert lost in cluster.standbys


async def test_heal_restores_settings_and_standbys(
    cluster: Cluster,
) -> None:
    names = await cluster.value(cluster.primary, "show synchronous_standby_names")
    await cluster.alter_system(synchronous_standby_names="")
    assert await cluster.value(cluster.primary, "show synchronous_standby_names") == ""
    cluster.kill(cluster.standbys[0])
    cluster.freeze(cluster.standbys[1])
    await cluster.heal()
    assert await cluster.value(cluster.primary, "show synchronous_standby_names") == names


def test_cluster_is_cleaned_up_after_a_failure() -> None:
    with contextlib.suppress(ZeroDivisionError), running_cluster() as cluster:
        directory = Path(cluster.dsn().partition("host=")[2].partition("/pg/")[0])
        assert directory.is_dir()
        cluster.freeze()
        cluster.kill(cluster.primary)
        raise ZeroDivisionError
    assert not directory.exists()
    assert not _processes_in(directory)


def _processes_in(directory: Path) -> list[int]:
    return [process.pid for process in list_processes() if str(directory) in process.command]
