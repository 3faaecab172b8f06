"""Migrations run once, in order, and one process at a time."""

import asyncio
import sys
from dataclasses import replace

import pytest

from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated
from relay.store.db.migrate import check_migrated, migrate, migrations
from tests.store.harness import Harness
from tests.support.installation import eventually

pytestmark = pytest.mark.own_database

MIGRATE = """
import asyncio, sys
from relay.store.db.database import Database
from relay.store.db.migrate import migrate

async def main():
    database = await Database.connect(sys.argv[1], name="migrating", size=1)
    print("ready", flush=True)
    sys.stdin.readline()
    print(*await migrate(database), flush=True)
    await database.close()

asyncio.run(main())
"""
TIMEOUT_SECONDS = 60.0

# An earlier release's interrupted first start leaves this table too.
STALL_AT_LAST_STATEMENT = """
create table schema_migrations (
    number integer primary key, name text not null, sha256 bytea not null,
    applied_at timestamptz not null default now());
create function stall() returns trigger language plpgsql as $$ begin perform pg_sleep(3600); return null; end $$;
create trigger stall after insert on schema_migrations execute function stall()"""
IS_STALLED = "select count(*) from pg_stat_activity where datname = current_database() and wait_event = 'PgSleep'"


async def migrating_process(dsn: str) -> asyncio.subprocess.Process:
    """Start a process that migrates when it reads a line from standard input."""
    pipe = asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(sys.executable, "-c", MIGRATE, dsn, stdin=pipe, stdout=pipe)
    assert process.stdout is not None
    async with asyncio.timeout(TIMEOUT_SECONDS):
        assert await process.stdout.readline() == b"ready\n"
    return process


async def test_new_database_gets_each_migration_once(empty_database: Database) -> None:
    assert await migrate(empty_database) == [each.name for each in migrations()]
    assert await migrate(empty_database) == []
    await check_migrated(empty_database)


async def test_new_database_logs_one_line(empty_database: Database) -> None:
    logged: list[str] = []
    await migrate(empty_database, logged.append)
    assert len(logged) == 1


async def test_migration_numbers_have_no_gaps() -> None:
    assert [each.number for each in migrations()] == list(range(1, len(migrations()) + 1))


async def test_concurrent_processes_apply_each_migration_once(empty_dsn: str) -> None:
    processes = await asyncio.gather(*(migrating_process(empty_dsn) for _ in range(2)))
    async with asyncio.timeout(TIMEOUT_SECONDS):
        outputs = await asyncio.gather(*(process.communicate(b"go\n") for process in processes))
    assert [process.returncode for process in processes] == [0, 0]
    applied = [name for out, _ in outputs for name in out.decode().split()]
    assert applied == [each.name for each in migrations()]


async def test_killed_first_start_leaves_nothing_and_can_be_repeated(empty_dsn: str, empty_database: Database) -> None:
    harness = Harness.for_database(empty_database)
    async with empty_database.connection() as connection:
        await connection.execute(STALL_AT_LAST_STATEMENT)
    process = await migrating_process(empty_dsn)
    process.stdin.write(b"go\n")
    try:
        await eventually(lambda: harness.value(IS_STALLED), TIMEOUT_SECONDS, "the tables are created")
    finally:
        process.kill()
        await process.communicate()
    await harness.sql("drop function stall cascade")
    assert await harness.value("select to_regclass('tenants')") is None
    assert await migrate(empty_database) == [migration.name for migration in migrations()]
    await check_migrated(empty_database)


async def test_unmigrated_database_error_names_command(empty_database: Database) -> None:
    with pytest.raises(NotMigrated, match="relay migrate"):
        await check_migrated(empty_database)


async def test_partly_migrated_database_is_rejected(harness: Harness) -> None:
    await harness.sql("delete from schema_migrations where number = (select max(number) from schema_migrations)")
    with pytest.raises(NotMigrated, match=r"\b1\b"):
        await check_migrated(harness.database)


@pytest.mark.parametrize("operation", [migrate, check_migrated])
async def test_modified_migration_is_rejected(harness: Harness, operation: type) -> None:
    await harness.sql("update schema_migrations set sha256 = 'other' where number = 2")
    with pytest.raises(NotMigrated, match="0002_append"):
        await operation(harness.database)


@pytest.mark.parametrize("operation", [migrate, check_migrated])
async def test_migration_from_newer_version_is_rejected(harness: Harness, operation: type) -> None:
    await harness.sql("insert into schema_migrations (number, name, sha256) values (9001, 'later', 'x')")
    with pytest.raises(NotMigrated, match="9001"):
        await operation(harness.database)


async def test_failed_migration_is_rolled_back(empty_database: Database) -> None:
    harness = Harness.for_database(empty_database)
    first, *rest = migrations()
    with pytest.raises(Exception, match="missing_table"):
        await migrate(empty_database, bundled=[replace(first, sql=f"{first.sql}; table missing_table"), *rest])
    assert await harness.value("select to_regclass('tenants')") is None
    assert await harness.sql("select * from schema_migrations") == []
    assert await migrate(empty_database) == [each.name for each in migrations()]
