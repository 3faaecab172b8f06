"""A warm-up does the first event's one-time work, and leaves nothing behind."""

import asyncpg
import pytest

from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.queue.warm_up import warm_up_dispatcher, warm_up_gateway

LOCKS = "select count(*) from pg_locks join pg_stat_activity using (pid) where application_name = 'warm'"
PLANNED_APPENDS = (
    "select count(*) from pg_prepared_statements where statement ~ 'append_events, one [e]vent' and generic_plans > 0"
)
TYPE_LOOKUPS = """
select coalesce(sum(generic_plans + custom_plans), 0) from pg_prepared_statements where statement ~ '^WITH RECURSIVE'"""


@pytest.fixture
async def warm(database_dsn):
    database = await Database.connect(database_dsn, name="warm", size=1)
    await warm_up_dispatcher(database, database)
    await warm_up_gateway(database)
    yield database
    await database.close()


async def test_warm_connection_holds_no_lock(warm, database):
    async with database.connection() as connection:
        assert await connection.fetchval(LOCKS) == 0


async def test_first_event_looks_up_no_type(warm):
    async with warm.connection() as connection:
        lookups = await connection.fetchval(TYPE_LOOKUPS)
        for name in ("append_one_event", "append_and_lease", "claim_unblocked", "destinations", "record_successes"):
            await connection.prepare(statements.text(name))
        assert 0 < lookups == await connection.fetchval(TYPE_LOOKUPS)


async def test_locked_table_does_not_stop_the_startup(database_dsn, caplog):
    database = await Database.connect(database_dsn, name="warm", size=1, timeout=2.0)
    maintenance = await asyncpg.connect(database_dsn)
    try:
        async with maintenance.transaction():
            await maintenance.execute("lock table deliveries in share mode")
            await warm_up_dispatcher(database, database)
            await warm_up_gateway(database)
        assert caplog.messages == ["warm_up_failed"] * 2
    finally:
        await maintenance.close()
        await database.close()


async def test_every_append_connection_has_planned_the_fast_paths(database_dsn):
    database = await Database.connect(database_dsn, name="warm", size=2)
    try:
        await warm_up_gateway(database, connections=2, leases=True)
        async with database.connection() as first, database.connection() as second:
            assert [await connection.fetchval(PLANNED_APPENDS) for connection in (first, second)] == [2, 2]
            assert await first.fetchval("select count(*) from receipts") == 0
    finally:
        await database.close()
