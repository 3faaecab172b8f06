"""The hold on the fence ends with the last migration, and keeps what a migration did to the fence."""

import pytest

from relay.store.db.migrate import migrate, migrations
from tests.store.db.migrating import migrate_until
from tests.store.db.sessions import FENCE
from tests.support.later_release import SAFE, UNSAFE, later_files
from tests.support.releases import PREVIOUS


async def read_fence(database):
    async with database.connection() as connection:
        return await connection.fetchval(FENCE)


@pytest.fixture
async def older_dsn(empty_database, empty_dsn):
    """A database that lacks the previous release's last migration, and its functions."""
    await migrate(empty_database, bundled=migrations()[: PREVIOUS.schema - 1], functions={})
    return empty_dsn


async def test_migration_that_raises_the_fence_during_the_hold_raises_it_for_good(older_dsn, empty_database):
    files, unsafe = later_files(UNSAFE, SAFE), len(migrations()) + 1
    await migrate_until(older_dsn, unsafe, **files)
    assert await read_fence(empty_database) > unsafe
    await migrate(empty_database, **files)
    assert await read_fence(empty_database) == unsafe


async def test_this_version_lifts_the_hold_of_a_later_release_that_stopped_at_its_schema(older_dsn, empty_database):
    await migrate_until(older_dsn, len(migrations()), **later_files(SAFE))
    assert await read_fence(empty_database) > PREVIOUS.schema
    await migrate(empty_database)
    assert await read_fence(empty_database) == PREVIOUS.schema
