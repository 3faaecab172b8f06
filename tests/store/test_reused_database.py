"""Nothing that a test does to the reused database reaches the next test."""

import pytest

from tests.support.reused_database import SavedRows, without_triggers


async def run(pools, sql):
    async with pools.borrow(name="relay-tests", size=8) as pool, pool.connection() as connection:
        await connection.execute(sql)


async def contents(pools):
    async with without_triggers(pools.dsn) as connection:
        saved = await SavedRows.read(connection)
    return {table: rows for table, rows in saved.rows.items() if rows}, saved.sequences_sql


@pytest.fixture
async def database_pools(worker_database):
    """Start from a new database, because an older one may be about to outgrow its limit."""
    await worker_database.aclose()
    return await worker_database.reset()


async def test_rows_sequences_locks_and_pools_are_restored_in_place(worker_database, database_pools, harness):
    before = await contents(database_pools)
    await harness.enqueue(2, await harness.add_endpoint())
    await harness.sql("select nextval(seqrelid) from pg_sequence")
    await run(database_pools, "select pg_advisory_lock(1)")
    async with database_pools.borrow(name="closed", size=1) as pool:
        await pool.close()

    assert await worker_database.reset() is database_pools
    assert await contents(database_pools) == before
    async with database_pools.borrow(name="closed", size=1) as pool, pool.connection() as connection:
        assert await connection.fetchval("select pg_try_advisory_xact_lock(1)")


async def test_a_dropped_temporary_object_does_not_cost_a_new_database(worker_database, database_pools):
    await run(database_pools, "create temporary table scratch (id integer); drop table scratch")
    assert await worker_database.reset() is database_pools


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    [
        "alter table tenants add column extra text",
        "alter table journal rename column type to kind",
        "alter table endpoints disable trigger all",
        "alter function session_schema cost 7",
        "create schema extra",
        "create temporary table scratch (id integer)",
        "drop table versions cascade",
        "delete from schema_migrations",
        "analyze deliveries",
        "do $$ begin execute format('alter database %I set work_mem = 999', current_database()); end $$",
        (
            "select pg_terminate_backend(pid, 30000) from pg_stat_activity"
            " where datname = current_database() and pid <> pg_backend_pid()"
        ),
        "insert into tenants (id, name, partition) select 'acct_' || n, n, 1 from generate_series(1, 15000) n",
    ],
)
async def test_any_other_change_replaces_the_database(worker_database, database_pools, change):
    await run(database_pools, change)
    assert (await worker_database.reset()).dsn != database_pools.dsn
