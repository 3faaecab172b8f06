"""This version runs on a later release's database unless that release has fenced it out, and never changes it."""

import asyncio
import re

import asyncpg
import pytest

from relay.store.db.errors import NotMigrated, WriteRejected
from relay.store.db.migrate import MIGRATION_LOCK, check_migrated, migrate, migrations
from relay.store.db.migrate.files import MigrationKind
from tests.support.later_release import SAFE, UNSAFE, later_files
from tests.support.releases import RELEASES

pytestmark = pytest.mark.own_database

TIMEOUT_SECONDS = 60.0
STATE = """
select array(select f::text from schema_functions f order by 1)
    || array(select m::text from schema_migrations m order by 1) || array(select u::text from upgrade_fence u)
"""
BREAKING = re.compile(
    r"\b(drop (table|view|type|column|function)|rename|alter (column )?\w+ (type|set data type|set not null))\b"
)
LAST_UNCHECKED_MIGRATION = 120
"""It drops trigger functions, which no process calls."""

either_operation = pytest.mark.parametrize("operation", [migrate, check_migrated])


async def test_safe_later_schema_is_left_alone_and_can_go_forward(harness):
    await migrate(harness.database, **later_files(SAFE))
    before = await harness.value(STATE)
    await check_migrated(harness.database)
    assert await migrate(harness.database) == []
    assert await harness.value(STATE) == before
    assert await migrate(harness.database, **later_files(SAFE)) == []
    assert len(await migrate(harness.database, **later_files(SAFE, "drop table moods"))) == 1


async def test_later_run_that_failed_halfway_keeps_its_functions(harness):
    with pytest.raises((asyncpg.DivisionByZeroError, WriteRejected)):
        await migrate(harness.database, **later_files(f"-- functions: parked_at\n{SAFE}", "select 1 / 0"))
    before = await harness.value(STATE)
    await check_migrated(harness.database)
    assert await migrate(harness.database) == []
    assert await harness.value(STATE) == before


async def test_migrate_does_not_wait_for_a_later_run(harness, database_dsn):
    await migrate(harness.database, **later_files(SAFE))
    running = await asyncpg.connect(database_dsn)
    try:
        await running.execute("select pg_advisory_lock($1)", MIGRATION_LOCK)
        async with asyncio.timeout(TIMEOUT_SECONDS):
            assert await migrate(harness.database) == []
    finally:
        await running.close()


@either_operation
@pytest.mark.parametrize(
    "fence", [UNSAFE, "update upgrade_fence set oldest_schema = 9000"], ids=["migration", "feature"]
)
async def test_fenced_version_names_the_backup(harness, operation, fence):
    await migrate(harness.database, **later_files(SAFE, fence))
    first = len(migrations()) + 1
    await harness.sql("update schema_migrations set applied_at = '2030-01-02 05:04:05+02' where number = $1", first)
    with pytest.raises(NotMigrated, match="2030-01-02 03:04:05 UTC"):
        await operation(harness.database)


@either_operation
@pytest.mark.parametrize(
    "damage",
    [
        "update schema_migrations set sha256 = 'other' where number = 70",
        "delete from schema_migrations where number = 70",
        "delete from schema_migrations where number = (select max(number) - 1 from schema_migrations)",
    ],
)
async def test_later_schema_with_another_history_is_rejected(harness, operation, damage):
    await migrate(harness.database, **later_files(SAFE, "select"))
    await harness.sql(damage)
    with pytest.raises(NotMigrated):
        await operation(harness.database)


def breaks_without_fence(sql):
    code = re.sub(r"--.*", "", sql.lower())
    return BREAKING.search(code) is not None and "select require_release(" not in code


def test_migration_that_removes_something_raises_the_fence():
    assert breaks_without_fence("alter table keys drop column name;")
    assert not breaks_without_fence(UNSAFE)
    assert [each.name for each in migrations()[LAST_UNCHECKED_MIGRATION:] if breaks_without_fence(each.sql)] == []


def test_first_migration_after_a_release_is_one_transaction():
    """Otherwise, it could install functions before anything tells the previous release to leave them alone."""
    following = migrations()[RELEASES[-1].schema :]
    assert not following or following[0].kind is MigrationKind.SCHEMA
