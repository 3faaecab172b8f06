"""Migrations block neither reads nor writes for long, and resume after an interruption."""

import asyncio
import re
from pathlib import Path

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated, StoreUnavailable, WriteRejected
from relay.store.db.migrate import Migration, check_migrated, migrate, migrations
from relay.store.db.migrate.files import MigrationKind
from relay.store.db.migrate.functions import declared_functions, function_sources, install_functions
from relay.store.db.migrate.session import Pacing
from tests.support.installation import eventually

pytestmark = pytest.mark.own_database

TIMEOUT_SECONDS = 60.0
LAST_BLOCKING_MIGRATION = 66
SMALL_TABLES = [
    "versions",
    "service_settings",
    "backup_status",
    "key_marks",
    "journal_heads",
    "schema_migrations",
    "schema_functions",
    "unannounced_schema",
    "upgrade_fence",
]

GUIDE = (Path(__file__).parents[3] / "docs/internals/migrations.md").read_text()
BACKFILL = re.search(r"```sql\n(with batch.*?)```", GUIDE, re.DOTALL)[1]
INDEX = "create index concurrently samples_total on samples (total);"
IS_VALID = "select indisvalid from pg_index where indexrelid = to_regclass($1)"
MAGIC = "create or replace function magic() returns integer language sql as $$ select {} $$;"


def plus(name, sql):
    """Return this version's migrations and one more."""
    bundled = migrations()
    return [*bundled, Migration(len(bundled) + 1, f"9999_{name}", sql)]


@pytest.fixture
async def other(database_dsn):
    """A second session, in a database with 2,500 rows in `samples`."""
    connection = await asyncpg.connect(database_dsn, command_timeout=TIMEOUT_SECONDS)
    await connection.execute(
        "create table samples (id bigint primary key, total integer not null default 0);"
        "insert into samples select generate_series(1, 2500)"
    )
    yield connection
    await connection.close()


async def blocked_by(connection):
    """Wait until a session waits for one of this connection's locks, and return its process ID."""
    query = "select pid from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))"
    return await eventually(lambda: connection.fetchval(query), TIMEOUT_SECONDS, "the migration waits")


async def test_changed_function_is_required_and_installed(harness):
    changed = function_sources()["parked_at"] + "-- An earlier version.\n"
    await migrate(harness.database, functions={"parked_at": changed, "magic": MAGIC.format(1)})
    with pytest.raises(NotMigrated):
        await check_migrated(harness.database)
    assert await migrate(harness.database) == ["functions"]
    await check_migrated(harness.database)
    assert await harness.value("select magic()") == 1, "a function without a file stays for the previous release"


async def test_functions_commit_together_with_the_schema_change(harness):
    bundled = plus("table", "create table added (id integer)")
    with pytest.raises(asyncpg.PostgresSyntaxError):
        await migrate(harness.database, bundled=bundled, functions={"magic": MAGIC.format(1), "broken": "nonsense;"})
    assert await harness.value("select to_regclass('added') is null and to_regproc('magic') is null")
    await migrate(harness.database, bundled=bundled, functions={"magic": MAGIC.format("count(*) from added")})
    assert await harness.value("select magic()") == 0


async def test_declared_function_is_installed_before_its_migration(harness):
    bundled = plus("view", "-- functions: magic\ncreate view magic_view as select magic()")
    await migrate(harness.database, bundled=bundled, functions={"magic": MAGIC.format(42)})
    assert await harness.value("select * from magic_view") == 42


async def test_migration_behind_a_long_read_lets_writes_pass_and_then_finishes(harness, other):
    bundled = plus("column", "alter table samples add column note text")
    async with asyncio.TaskGroup() as group, other.transaction():
        await other.execute("lock table samples in access share mode")
        migration = group.create_task(migrate(harness.database, bundled=bundled))
        await blocked_by(other)
        await harness.sql("insert into samples values (0)")
    assert migration.result() == ["9999_column"]


async def test_migration_gives_up_on_a_lock_that_stays(database, other):
    bundled = plus("column", "alter table samples add column note text")
    async with other.transaction():
        await other.execute("lock table samples in access share mode")
        with pytest.raises(NotMigrated, match=f"9999_column.* {other.get_server_pid()}"):
            await migrate(database, bundled=bundled, pacing=Pacing(lock_seconds=0))
    await check_migrated(database)


@pytest.fixture
async def external_database(database_dsn):
    """Sessions as on another server: it does not check for lost clients, and the role has a lock timeout."""
    settings = "client_connection_check_interval=0&lock_timeout=1"
    dsn = f"{database_dsn}{'&' if '?' in database_dsn else '?'}{settings}"
    database = await Database.connect(dsn, name="relay migrate", size=1, timeout=10 * TIMEOUT_SECONDS)
    yield database
    await database.close()


async def test_interrupted_migration_releases_its_locks(external_database, other):
    bundled = plus("slow", "lock table samples; select pg_sleep(600)")
    migration = asyncio.create_task(migrate(external_database, bundled=bundled))
    is_running = "select true from pg_stat_activity where datname = current_database() and wait_event = 'PgSleep'"
    await eventually(lambda: other.fetchval(is_running), TIMEOUT_SECONDS, "the migration runs")
    migration.cancel()
    with pytest.raises(asyncio.CancelledError):
        await migration
    assert await other.fetchval("select count(*) from samples") == 2500


async def test_index_build_outlasts_the_roles_lock_timeout(external_database, other):
    async with asyncio.TaskGroup() as group, other.transaction():
        await other.execute("insert into samples values (-1)")
        group.create_task(migrate(external_database, bundled=plus("total.index", INDEX)))
        await blocked_by(other)
    assert await other.fetchval(IS_VALID, "samples_total")


async def test_index_build_lets_writes_and_a_second_runner_pass(harness, other):
    bundled, is_waiting = plus("total.index", INDEX), asyncio.Event()
    async with asyncio.timeout(TIMEOUT_SECONDS), asyncio.TaskGroup() as group, other.transaction():
        await other.execute("insert into samples values (-1)")
        first = group.create_task(migrate(harness.database, bundled=bundled))
        await blocked_by(other)
        await harness.sql("insert into samples values (0)")
        second = group.create_task(migrate(harness.database, lambda _: is_waiting.set(), bundled=bundled))
        await is_waiting.wait()
    assert (first.result(), second.result()) == (["9999_total.index"], [])
    assert await other.fetchval(IS_VALID, "samples_total")


async def test_interrupted_index_build_is_repeated(database, other):
    bundled = plus("total.index", INDEX)
    async with other.transaction():
        await other.execute("insert into samples values (-1)")
        migration = asyncio.create_task(migrate(database, bundled=bundled))
        await other.execute("select pg_terminate_backend($1)", await blocked_by(other))
        with pytest.raises(StoreUnavailable):
            await migration
    assert await other.fetchval(IS_VALID, "samples_total") is False
    await migrate(database, bundled=bundled)
    assert await other.fetchval(IS_VALID, "samples_total")


async def test_partitioned_table_is_indexed(harness):
    await harness.sql("select ensure_day_partitions('journal', 2)")
    sql = "-- A comment.\ncreate index concurrently journal_hops\n    on journal (hops) where hops > 0;\n"
    await migrate(harness.database, bundled=plus("hops.index", sql))
    assert await harness.value(IS_VALID, "journal_hops")


async def test_index_is_dropped(database, other):
    await other.execute(INDEX)
    await migrate(database, bundled=plus("total.index", "drop index concurrently if exists samples_total;"))
    assert await other.fetchval(IS_VALID, "samples_total") is None


async def test_backfill_resumes_without_repeating_a_row_and_reports_progress(database, other):
    bundled, messages = plus("totals.backfill", BACKFILL), []
    await other.execute("alter table samples add constraint interrupt check (id <> 1500 or total = 0)")
    with pytest.raises(WriteRejected):
        await migrate(database, bundled=bundled)
    assert await other.fetchval("select sum(total) from samples") == 1000
    await other.execute("alter table samples drop constraint interrupt")
    await migrate(database, messages.append, bundled=bundled, pacing=Pacing(report_seconds=0))
    assert await other.fetchval("select count(*) from samples where total = 1") == 2500
    assert any("2,000" in message for message in messages)


@pytest.mark.parametrize(
    ("name", "sql"),
    [
        ("blocking.index", "create index blocking on deliveries (attempts);"),
        ("endless.backfill", "select coalesce($1::text, 'a') as cursor, 1 as rows"),
    ],
)
async def test_malformed_online_migration_is_rejected(database, name, sql):
    with pytest.raises(ValueError, match=name):
        await migrate(database, bundled=plus(name, sql))


async def large_tables_read(database, migration):
    """Try a migration, and return the existing tables that it scans or rewrites, apart from the small ones."""
    scans = """
        select relid::bigint, relname::text, seq_scan + coalesce(idx_scan, 0) from pg_stat_xact_user_tables
        where relname <> all ($1::text[])"""
    async with database.connection() as connection:
        await connection.execute("begin")
        before = await connection.fetch(scans, SMALL_TABLES)
        await install_functions(connection, declared_functions(migration, function_sources()))
        await connection.execute(migration.sql)
        after = {oid: count for oid, _, count in await connection.fetch(scans, SMALL_TABLES)}
        await connection.execute("rollback")
    return [table for oid, table, count in before if after.get(oid, count) > count]


async def test_no_new_migration_holds_locks_for_longer_as_tables_grow(empty_database):
    bundled = migrations()
    await migrate(empty_database, bundled=bundled[:LAST_BLOCKING_MIGRATION], functions={})
    for migration in bundled[LAST_BLOCKING_MIGRATION:]:
        if migration.kind is MigrationKind.SCHEMA:
            assert await large_tables_read(empty_database, migration) == [], migration.name
        functions = declared_functions(migration, function_sources())
        await migrate(empty_database, bundled=bundled[: migration.number], functions=functions)


async def test_blocking_migrations_are_detected(database):
    for sql in (
        "create index on deliveries (attempts)",
        "update deliveries set attempts = 0",
        "alter table deliveries add check (attempts >= 0)",
        "alter table deliveries add column token uuid default gen_random_uuid()",
    ):
        assert await large_tables_read(database, Migration(9999, "9999_blocking", sql)) == ["deliveries"], sql


def test_no_new_migration_defines_a_function():
    definition = re.compile(r"create\s+(or\s+replace\s+)?function", re.IGNORECASE)
    assert [each.name for each in migrations()[LAST_BLOCKING_MIGRATION:] if definition.search(each.sql)] == []
