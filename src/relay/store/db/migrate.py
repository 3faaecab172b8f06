"""Apply forward-only migrations, once each and in order.

An applied file must never change, and its hash is checked. An advisory lock serializes concurrent runs.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from importlib.resources import files

from relay.store.db.database import Connection, Database, discard_connection, transaction
from relay.store.db.errors import NotMigrated

MIGRATION_TIMEOUT_SECONDS = 86_400.0
"""Timeout for migrations, including any wait for another process. Rewriting a large table can take hours."""

MIGRATION_LOCK = 0x52454C41
"""The advisory lock that a process holds while it changes the schema."""

_TABLE = """
create table if not exists schema_migrations (
    number integer primary key,
    name text not null,
    sha256 bytea not null,
    applied_at timestamptz not null default now()
)"""


@dataclass(frozen=True, slots=True)
class Migration:
    """A file in `migrations/`."""

    number: int
    name: str
    sql: str

    @property
    def sha256(self) -> bytes:
        return hashlib.sha256(self.sql.encode()).digest()


def migrations() -> list[Migration]:
    entries = sorted(files("relay.store").joinpath("migrations").iterdir(), key=lambda entry: entry.name)
    return [
        Migration(int(entry.name[:4]), entry.name.removesuffix(".sql"), entry.read_text(encoding="utf-8"))
        for entry in entries
        if entry.name.endswith(".sql")
    ]


async def migrate(database: Database, report: Callable[[str], None] = lambda _: None) -> list[str]:
    """Apply each missing migration in its own transaction, and return the names applied.

    `report` receives a progress message before each step, or a single message for a new database. Raise `NotMigrated`
    if an applied migration is unknown to this version or differs from its file.
    """
    applied = []
    async with database.connection() as connection:
        if not await connection.fetchval("select pg_try_advisory_lock($1)", MIGRATION_LOCK):
            report("waiting for another process to finish migrating the database")
            await connection.execute("select pg_advisory_lock($1)", MIGRATION_LOCK)
        try:
            await connection.execute(_TABLE)
            missing = await _missing(connection)
            is_new = len(missing) == len(migrations())
            if is_new:
                report(f"creating tables ({len(missing)} migrations)")
            for migration in missing:
                if not is_new:
                    report(f"applying {migration.name}")
                async with transaction(connection):
                    await connection.execute(migration.sql)
                    await connection.execute(
                        "insert into schema_migrations (number, name, sha256) values ($1, $2, $3)",
                        migration.number,
                        migration.name,
                        migration.sha256,
                    )
                applied.append(migration.name)
        except BaseException:
            # Closing the session releases the lock, whatever state the session is in.
            discard_connection(connection)
            raise
        await connection.execute("select pg_advisory_unlock($1)", MIGRATION_LOCK)
    return applied


async def check_migrated(database: Database) -> None:
    """Raise `NotMigrated` unless exactly this version's migrations have been applied."""
    async with database.connection() as connection:
        known = await connection.fetchval("select to_regclass('schema_migrations') is not null")
        missing = await _missing(connection) if known else migrations()
    if missing:
        raise NotMigrated(f"the database is missing {len(missing)} migration(s): run `relay migrate`")


async def _missing(connection: Connection) -> list[Migration]:
    rows = await connection.fetch("select number, sha256 from schema_migrations order by number")
    return pending_migrations({row["number"]: row["sha256"] for row in rows})


def pending_migrations(applied: Mapping[int, bytes]) -> list[Migration]:
    """Return the migrations that remain, given each applied migration's hash. May raise `NotMigrated`."""
    bundled = migrations()
    unknown = applied.keys() - {migration.number for migration in bundled}
    if unknown:
        raise NotMigrated(
            f"the database has migration {max(unknown)}, which is unknown to this version of Relay: upgrade Relay"
        )
    for migration in bundled:
        if applied.get(migration.number, migration.sha256) != migration.sha256:
            raise NotMigrated(
                f"migration {migration.name} in the database differs from the one in this version of Relay"
            )
    return [migration for migration in bundled if migration.number not in applied]
