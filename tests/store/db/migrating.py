"""Migrate a database, in whole or in part."""

import asyncio
from contextlib import closing

import psycopg
import pytest

from relay.store.db.database import Database
from relay.store.db.migrate import MIGRATION_TIMEOUT_SECONDS, Migration, migrate, migrations


def extended(*scripts):
    bundled = migrations()
    return [*bundled, *(Migration(n, f"{n:04}_later", sql) for n, sql in enumerate(scripts, len(bundled) + 1))]


def query(dsn, sql):
    with closing(psycopg.connect(dsn, autocommit=True)) as connection:
        cursor = connection.execute(sql)
        return cursor.fetchall() if cursor.description else None


def run_migrate(dsn, **files):
    async def run():
        database = await Database.connect(dsn, name="relay-tests", size=1, timeout=MIGRATION_TIMEOUT_SECONDS)
        try:
            await migrate(database, **files)
        finally:
            await database.close()

    asyncio.run(run())


@pytest.fixture
def blank_dsn(database_server):
    with database_server.sync_copy_of("template0") as dsn:
        yield dsn


class Interrupted(Exception):
    pass


async def migrate_until(dsn, number, **files):
    """Interrupt a run once it has recorded this migration."""

    def report(message):
        if message.startswith(f"applying {number + 1:04}"):
            raise Interrupted

    database = await Database.connect(dsn, name="relay migrate", size=1, timeout=300)
    try:
        with pytest.raises(Interrupted):
            await migrate(database, report, **files)
    finally:
        await database.close()
