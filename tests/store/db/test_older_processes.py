"""A migration does not begin while a process older than the previous release is connected."""

import pytest

from relay.store.db.errors import NotMigrated
from relay.store.db.migrate import migrate, migrations
from relay.store.db.upgrade_gate import SCHEMA_LOCK
from tests.store.db.migrating import extended
from tests.store.db.sessions import session
from tests.support.releases import PREVIOUS, RELEASES

pytestmark = pytest.mark.own_database

ANNOUNCE = "select pg_advisory_lock_shared($1, $2)"


@pytest.mark.parametrize(
    ("name", "schema"),
    [
        ("relay gateway checks", None),
        ("relay dispatcher claims", RELEASES[-2].schema),
        ("Supavisor", RELEASES[2].schema),
    ],
    ids=["announces no schema", "announces its schema", "renamed by a pooler"],
)
async def test_older_process_prevents_the_first_pending_migration(harness, database_dsn, name, schema):
    async with session(database_dsn, application_name=name) as older:
        if schema is not None:
            await older.execute(ANNOUNCE, SCHEMA_LOCK, schema)
        with pytest.raises(NotMigrated, match=PREVIOUS.version):
            await migrate(harness.database, bundled=extended("select"))
        assert await harness.count_rows("schema_migrations") == len(migrations())
        assert await migrate(harness.database) == [], "a start with nothing to migrate is not refused"


async def test_previous_release_and_the_idle_sessions_of_a_pooler_prevent_nothing(harness, database_dsn):
    async with (
        session(database_dsn, application_name="relay gateway checks") as previous,
        session(database_dsn, application_name="relay gateway api"),
    ):
        await previous.execute(ANNOUNCE, SCHEMA_LOCK, PREVIOUS.schema)
        assert len(await migrate(harness.database, bundled=extended("select"))) == 1


async def test_older_process_of_another_database_prevents_nothing(harness, empty_dsn):
    async with session(empty_dsn, application_name="relay gateway checks") as older:
        await older.execute(ANNOUNCE, SCHEMA_LOCK, RELEASES[-2].schema)
        assert len(await migrate(harness.database, bundled=extended("select"))) == 1
