"""Migrations run once, in order, one process at a time, and produce the committed schema."""

from __future__ import annotations

import asyncio
import re
import sys
from dataclasses import replace

import pytest

from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated
from relay.store.db.migrate import check_migrated, migrate, migrations
from scripts.dump_schema import SCHEMA, dump
from tests.store.harness import Harness
from tests.support.servers.postgres import SELECTED_MAJOR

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


async def migrating_process(dsn: str) -> asyncio.subprocess.Process:
    """Start a process that migrates when it reads a line from standard input."""
    pipe = asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(sys.executable, "-c", MIGRATE, dsn, stdin=pipe, stdout=pipe)
    assert process.stdout is not None
    async with asyncio.timeout(TIMEOUT_SECONDS):
        assert await process.stdout.readline() == b"ready\n"
    return process


def test_migrations_produce_committed_schema(database_dsn: str) -> None:
    produced, committed = dump(database_dsn), SCHEMA.read_text(encoding="utf-8")
    if SELECTED_MAJOR == "15":  # It prints the table's alias even in a view of a single table.
        produced, committed = (re.sub(r"\b[a-z]\.(?=[a-z\"])", "", each) for each in (produced, committed))
    assert produced == committed


async def test_new_database_gets_each_migration_once(empty_database: Database) -> None:
    assert await migrate(empty_database) == [each.name for each in migrations()]
    assert await migrate(empty_database) == []
    await check_migrated(empty_database)


async def test_new_database_logs_migration_count_once(empty_database: Database) -> None:
    logged: list[str] = []
    await migrate(empty_database, logged.append)
    (message,) = logged
    assert str(len(migrations())) in message


async def test_migration_numbers_have_no_gaps() -> None:
    assert [each.number for each in migrations()] == list(range(1, len(migrations()) + 1))


async def test_concurrent_processes_apply_each_migration_once(empty_dsn: str) -> None:
    processes = await asyncio.gather(*(migrating_process(empty_dsn) for _ in range(2)))
    async with asyncio.timeout(TIMEOUT_SECONDS):
        outputs = await asyncio.gather(*(process.communicate(b"go\n") for process in processes))
    assert [process.returncode for process in processes] == [0, 0]
    applied = [name for out, _ in outputs for name in out.decode().split()]
    assert applied == [each.name for each in migrations()]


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
