"""Tests for the timeouts and progress messages of migrations."""

import asyncio
from functools import partial

import asyncpg
import pytest

from relay.app.installation import Installation
from relay.app.migration import migrate_database
from relay.process.errors import CannotRun
from relay.settings.conninfo import ConnectionString
from relay.store.db import migrate
from relay.store.db.migrate import Migration, migrations
from relay.store.encryption.vault import new_key
from tests.support.later_release import SAFE, UNSAFE, later_files

pytestmark = pytest.mark.own_database

TIMEOUT_SECONDS = 60.0
SHORT_SECONDS = 0.1
KEYS = (new_key(),)


class ShortTimeoutInstallation(Installation):
    """An installation whose database work has a short timeout unless the caller passes its own."""

    async def open(self, name, size, *, timeout=None, **options):
        return await super().open(name, size, timeout=timeout or SHORT_SECONDS, **options)


async def test_migration_is_exempt_from_default_timeout(database_dsn: str, monkeypatch: pytest.MonkeyPatch) -> None:
    slow = Migration(len(migrations()) + 1, "9999_slow", f"select pg_sleep({3 * SHORT_SECONDS})")
    all_migrations = [*migrations(), slow]
    monkeypatch.setattr(migrate.runner, "migrations", lambda: all_migrations)
    messages: list[str] = []
    assert await migrate_database(ShortTimeoutInstallation(ConnectionString(database_dsn), KEYS), messages.append) == [
        "9999_slow"
    ]
    assert ["9999_slow" in line for line in messages] == [True]


async def test_concurrent_migration_waits_and_reports_it(database_dsn: str) -> None:
    first = await asyncpg.connect(database_dsn)
    await first.execute("select pg_advisory_lock($1)", migrate.MIGRATION_LOCK)
    messages: list[str] = []
    waits = asyncio.Event()

    def report(text: str) -> None:
        messages.append(text)
        waits.set()

    async with asyncio.timeout(TIMEOUT_SECONDS), asyncio.TaskGroup() as group:
        second = group.create_task(
            migrate_database(ShortTimeoutInstallation(ConnectionString(database_dsn), KEYS), report)
        )
        await waits.wait()
        await first.execute("select pg_sleep($1)", 3 * SHORT_SECONDS)
        assert not second.done()
        await first.close()
    assert len(messages) == 1
    assert second.result() == []


async def test_unsafe_migration_asks_to_stop_the_older_processes(database_dsn, monkeypatch):
    monkeypatch.setattr("relay.app.migration.migrate", partial(migrate.migrate, **later_files(SAFE, UNSAFE)))
    installation = Installation(ConnectionString(database_dsn), KEYS)
    async with installation.database("relay gateway checks", 1) as older, older.connection():
        with pytest.raises(CannotRun, match="Stop its gateways"):
            await migrate_database(installation, print)
