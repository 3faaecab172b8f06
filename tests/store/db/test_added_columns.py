"""No statement that PostgreSQL parsed before a column existed reads that column. See migrate/cached_plans.py."""

import asyncio
import re

import asyncpg
import pytest

from relay.store.db.migrate import migrate, migrations
from relay.store.db.migrate.cached_plans import discard_cached_plans
from relay.store.db.migrate.functions import declared_functions, function_sources
from tests.store.db.migrating import extended
from tests.support.installation import eventually

SAMPLES = """
create table samples as select 1 as a, 2 as b, 3 as c;
create function first_sample() returns setof samples language sql stable as 'select * from samples limit 1';
create function field(s samples) returns integer language sql immutable as 'select s.a';
create function shown(s samples) returns integer language sql immutable as 'select field(s)'"""
ADD_COLUMN = "alter table samples add column added integer default 7;"
READER = {
    "field": "create or replace function field(s samples) returns integer language sql immutable as 'select s.added';"
}

IS_BLOCKED = "select true from pg_locks where not granted and pid = $1"
COMMIT_ONCE_WAITING = """
do $$ begin
    while not exists (select from pg_stat_activity where pid = {} and wait_event = 'PgSleep') loop
        perform pg_sleep(0.01), pg_stat_clear_snapshot();
    end loop;
end $$;
commit"""

OUTDATED_VIEWS = """
select array(
    select distinct r.ev_class::regclass || '.' || a.attname from pg_rewrite r
    join pg_depend d on d.classid = 'pg_rewrite'::regclass and d.objid = r.oid and d.refclassid = 'pg_proc'::regclass
    join pg_proc p on p.oid = d.refobjid join pg_type t on t.oid = p.prorettype
    join pg_attribute a on a.attrelid = t.typrelid and a.attnum > 0 and not a.attisdropped
    where strpos(r.ev_action::text, '"' || a.attname || '"') = 0)"""


def early_readers(bundled, functions):
    """Yield the SQL functions that read a column from a row argument, and commit together with that column."""
    for migration in bundled:
        installed = functions if migration is bundled[-1] else declared_functions(migration, functions)
        for table, changes in re.findall(r"alter (?:table|type) (\w+)([^;]*)", re.sub(r"--.*", "", migration.sql)):
            for column in re.findall(r"add (?:column|attribute) (\w+)", changes):
                reads = re.compile(rf"\b(\w+) {table}\s*[,)].*language sql.*\b\1\.{column}\b", re.DOTALL)
                yield from ((name, column) for name, source in installed.items() if reads.search(source))


@pytest.mark.own_database
@pytest.mark.parametrize("later", [(), ("select 1",)], ids=["functions alone", "with a migration"])
async def test_cached_statement_can_read_a_new_column_through_a_changed_function(harness, database_dsn, later):
    query = "select shown(s) from first_sample() s"
    old = await asyncpg.connect(database_dsn)
    try:
        await old.execute(SAMPLES)
        statement = await old.prepare(query)
        await old.execute(ADD_COLUMN)
        assert await statement.fetchval() == 1
        await migrate(harness.database, bundled=extended(*later), functions=READER)
        assert await statement.fetchval() == 7
    finally:
        await old.close()


@pytest.mark.own_database
async def test_statement_that_is_still_being_parsed_is_discarded_too(database_dsn):
    pool = asyncpg.create_pool(database_dsn, min_size=3, command_timeout=30)
    async with pool, pool.acquire() as old, pool.acquire() as blocker, pool.acquire() as migrator:
        await old.execute(f"{SAMPLES}; create table locked ()")
        await blocker.execute("begin; lock table locked")
        parsing = asyncio.create_task(old.execute("prepare sample as select * from first_sample(), locked"))
        await eventually(lambda: migrator.fetchval(IS_BLOCKED, old.get_server_pid()), 30, "the parser waits")
        await migrator.execute(ADD_COLUMN)
        unblocking = blocker.execute(COMMIT_ONCE_WAITING.format(migrator.get_server_pid()))
        await asyncio.gather(unblocking, discard_cached_plans(migrator), parsing)
        with pytest.raises(asyncpg.InvalidCachedStatementError):  # The star now includes the column.
            await old.execute("execute sample")


def test_no_function_commits_with_a_column_that_it_reads_from_a_row():
    assert list(early_readers(migrations(), function_sources())) == []
    assert list(early_readers(extended(ADD_COLUMN), function_sources() | READER)) == [("field", "added")]
    add_attribute = "alter type samples add attribute added integer;"
    assert list(early_readers(extended(add_attribute), function_sources() | READER)) == [("field", "added")]


@pytest.mark.own_database
async def test_views_know_every_column_that_their_functions_return(harness):
    assert await harness.value(OUTDATED_VIEWS) == []
    await harness.sql("alter table endpoint_state add column added integer")
    assert await harness.value(OUTDATED_VIEWS) == ["shown_deliveries.added"]
