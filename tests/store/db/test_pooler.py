"""Connecting through a real PgBouncer in transaction mode, where each transaction may get a different session."""

import asyncio
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.errors import CannotWrite, StoreUnavailable
from relay.store.db.timelines import track_timelines
from tests.support.installation import eventually
from tests.support.servers.cluster import Cluster
from tests.support.servers.pgbouncer import PgBouncer, Program

DEADLINE = 30.0
CONNECTIONS = 2
CLIENTS = 8


@pytest.fixture
def pooler(pgbouncer_program: Program, database_dsn: str, tmp_path: Path) -> Iterator[PgBouncer]:
    """Yield a PgBouncer for the test's database, with fewer server connections than clients."""
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", database_dsn, connections=CONNECTIONS) as running:
        yield running


@pytest.fixture
async def pooled(pooler: PgBouncer) -> AsyncIterator[Database]:
    database = await Database.connect(pooler.dsn, name="relay-tests", size=CLIENTS, pooled=True, timeout=DEADLINE)
    yield database
    await database.close()


SETTINGS = (
    "plan_cache_mode", "jit", "timezone", "enable_seqscan", "idle_in_transaction_session_timeout", "statement_timeout",
    "synchronous_commit",
)  # fmt: skip


async def test_pooled_transaction_gets_session_settings(database: Database, pooled: Database) -> None:
    """Otherwise an API commit would wait for standbys inside the server while holding its locks."""
    for block in (pooled.connection, pooled.transaction, pooled.snapshot):
        async with database.connection() as direct, block() as connection:
            for name in SETTINGS:
                query = f"show {name}"
                if name != "statement_timeout":  # The two pools have different timeouts.
                    assert await connection.fetchval(query) == await direct.fetchval(query), name
            assert await connection.fetchval("show statement_timeout") == "30s"


async def test_settings_do_not_outlive_transaction(pooler: PgBouncer, pooled: Database) -> None:
    """Another client may get the server session next."""
    async with pooled.connection() as connection:
        assert await connection.fetchval("show synchronous_commit") == "local"
    other = await asyncpg.connect(pooler.dsn, statement_cache_size=0)
    async with other.transaction():
        assert await other.fetchval("show synchronous_commit") == "on"
    await other.close()


async def test_more_clients_than_sessions_get_correct_results(pooled: Database) -> None:
    """A statement prepared in one session must not be executed in another."""

    async def query_once(number: int) -> None:
        async with pooled.connection() as connection:
            assert await connection.fetchval(f"select {number} + $1::int", number) == 2 * number
            assert await connection.fetchval(f"select $1::text || {number}", "x") == f"x{number}"

    for _ in range(10):
        await asyncio.gather(*(query_once(number) for number in range(4 * CLIENTS)))


async def test_block_rolls_back_on_error_and_commits_on_success(pooled: Database) -> None:
    async with pooled.connection() as connection:
        await connection.execute("create table t (n int primary key)")

    async def fail() -> None:
        async with pooled.transaction() as connection:
            await connection.execute("insert into t values (1)")
            raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        await fail()
    async with pooled.connection() as connection:
        await connection.execute("insert into t values (2)")
    async with pooled.connection() as connection:
        assert [row["n"] for row in await connection.fetch("select n from t")] == [2]


async def test_swallowed_statement_error_is_not_treated_as_commit(pooled: Database) -> None:
    """PostgreSQL accepts COMMIT for a failed transaction and silently rolls it back."""

    async def swallow_error() -> None:
        async with pooled.connection() as connection:
            with pytest.raises(asyncpg.DivisionByZeroError):
                await connection.fetchval("select 1 / 0")

    with pytest.raises(RuntimeError):
        await swallow_error()


async def test_each_block_records_its_servers_timeline(database: Database, pooled: Database) -> None:
    """Otherwise a change made through a pooler could be confirmed by a different server."""
    for pool in (database, pooled):
        for block in (pool.connection, pool.transaction):
            with track_timelines() as timelines:
                async with block() as connection:
                    timeline = int((await connection.fetchval("select pg_walfile_name(pg_current_wal_lsn())"))[:8], 16)
            assert timelines == {timeline}


async def test_only_a_pooled_connection_reads_its_timeline_again(database: Database, pooled: Database) -> None:
    for pool, is_read_again in ((database, False), (pooled, True)):
        with track_timelines() as timelines:
            async with pool.connection():
                timelines.clear()
            async with pool.transaction():
                assert bool(timelines) is is_read_again


async def test_timeline_tracking_stops_after_block(database: Database) -> None:
    """A task started inside the block may outlive it."""

    async def work() -> None:
        await ended.wait()
        async with database.connection():
            pass

    ended = asyncio.Event()
    with track_timelines() as timelines:
        task = asyncio.create_task(work())
    ended.set()
    await task
    assert timelines == set()


async def test_snapshot_is_repeatable(pooled: Database) -> None:
    async with pooled.connection() as connection:
        await connection.execute("create table t ()")
    async with pooled.snapshot() as snapshot:
        assert await snapshot.fetchval("select count(*) from t") == 0
        async with pooled.connection() as connection:
            await connection.execute("insert into t default values")
        assert await snapshot.fetchval("select count(*) from t") == 0


async def test_canceled_blocks_release_their_sessions(pooled: Database) -> None:
    async def hang() -> None:
        async with pooled.connection() as connection:
            await connection.execute("select pg_sleep(60)")

    tasks = [asyncio.create_task(hang()) for _ in range(CONNECTIONS)]
    await asyncio.wait(tasks, timeout=0.5)
    for task in tasks:
        task.cancel()
    await asyncio.wait(tasks)
    async with pooled.connection() as connection:
        assert await connection.fetchval("select 1") == 1


async def test_pooler_outage_is_unavailable_until_restart(pooler: PgBouncer, pooled: Database) -> None:
    pooler.kill()
    with pytest.raises(StoreUnavailable):
        async with pooled.connection():
            pass
    pooler.start()

    async def is_back() -> bool:
        try:
            async with pooled.connection() as connection:
                return bool(await connection.fetchval("select true"))
        except StoreUnavailable:
            return False

    await eventually(is_back, DEADLINE, "the pooler is back")


async def test_pooler_in_front_of_standby_is_rejected(
    pgbouncer_program: Program, cluster: Cluster, cluster_database: str, tmp_path: Path
) -> None:
    """A pooler keeps client connections open even if the server behind it changes."""
    primary = cluster.dsn(cluster_database, only=cluster.primary)
    standby = cluster.dsn(cluster_database, only=cluster.standbys[0])
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", primary) as pooler:
        pooled = await Database.connect(pooler.dsn, name="relay-tests", size=1, pooled=True)
        pooler.set_upstream(standby)
        pooler.reload()

        async def is_read_only() -> bool:
            try:
                async with pooled.connection():
                    return False
            except CannotWrite:
                return True

        await eventually(is_read_only, DEADLINE, "the server is recognized as a standby")
        with pytest.raises(StoreUnavailable) as raised:
            await Database.connect(pooler.dsn, name="relay-tests", size=1, pooled=True)
        assert isinstance(raised.value.__cause__, asyncpg.TargetServerAttributeNotMatched)
        await pooled.close()


async def test_pooler_with_writable_server_is_chosen(
    pgbouncer_program: Program, cluster: Cluster, cluster_database: str, tmp_path: Path
) -> None:
    """With one pooler per server, the next connection after a failover goes to another pooler."""
    primary = cluster.dsn(cluster_database, only=cluster.primary)
    standby = cluster.dsn(cluster_database, only=cluster.standbys[0])
    with (
        PgBouncer(pgbouncer_program, tmp_path / "first", standby) as first,
        PgBouncer(pgbouncer_program, tmp_path / "second", primary) as second,
    ):
        login, _, host = second.dsn.rpartition("@")
        both = f"{login}@{first.dsn.rpartition('@')[2].partition('/')[0]},{host}"
        pooled = await Database.connect(both, name="relay-tests", size=1, pooled=True)
        async with pooled.connection() as connection:
            assert not await connection.fetchval("select pg_is_in_recovery()")
        second.kill()
        first.set_upstream(primary)
        first.reload()

        async def is_writable() -> bool:
            try:
                async with pooled.connection() as connection:
                    return not await connection.fetchval("select pg_is_in_recovery()")
            except StoreUnavailable:
                return False

        await eventually(is_writable, DEADLINE, "the other pooler is found")
        await pooled.close()
