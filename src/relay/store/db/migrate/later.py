"""Recognize a database that a later release has migrated, and decide whether this version may use it.

The upgrade fence is the oldest schema number that may use the database. Migrations keep earlier releases working, and
one that cannot do so raises the fence first. Turning on a new feature can raise it too. This version therefore runs if
all of its own migrations are applied, and the fence does not exceed its schema number.

Released processes rely on `schema_migrations` and `upgrade_fence` for this, so their columns must stay.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated
from relay.store.db.migrate.files import Migration, migrations, pending_migrations
from relay.store.db.migrate.names import is_installed


@dataclass(frozen=True, slots=True)
class LaterSchema:
    """The first migration that a later release applied, and whether the fence now excludes this version."""

    name: str
    applied_at: datetime
    is_fenced: bool

    def __str__(self) -> str:
        return f"a later version of Relay has migrated the database, starting with {self.name}"


async def find_later_schema(database: Database) -> LaterSchema | None:
    """Return None unless a later release has migrated the database. May raise `NotMigrated`."""
    async with database.connection() as connection:
        return await _read(connection, migrations())


async def reject_later_schema(database: Database) -> None:
    """Raise `NotMigrated` on a later release's database, for a command that must know every table."""
    if later := await find_later_schema(database):
        raise NotMigrated(f"{later}: run this command with that version, because this one could miss its data")


async def admit_later_schema(connection: Connection, bundled: Sequence[Migration]) -> LaterSchema | None:
    """Like `find_later_schema`, but also raise `NotMigrated` if this version cannot run on the database."""
    later = await _read(connection, bundled)
    if later is not None and later.is_fenced:
        raise NotMigrated(
            f"{later}, and this version cannot run safely on it: upgrade Relay, or restore a backup made before "
            f"{later.applied_at.astimezone(UTC):%Y-%m-%d %H:%M:%S} UTC with `relay admin restore`"
        )
    return later


async def _read(connection: Connection, bundled: Sequence[Migration]) -> LaterSchema | None:
    if not await is_installed(connection):
        return None
    rows = await connection.fetch("select number, name, sha256, applied_at from schema_migrations order by number")
    own, later = rows[: len(bundled)], rows[len(bundled) :]
    # No release leaves a gap in the numbers. `pending_migrations` rejects the migrations that follow one.
    if not later or rows[-1]["number"] != len(rows):
        return None
    pending_migrations({row["number"]: row["sha256"] for row in own}, bundled)  # Raises if an applied file differs.
    is_fenced = await connection.fetchval("select oldest_schema > $1 from upgrade_fence", bundled[-1].number)
    return LaterSchema(later[0]["name"], later[0]["applied_at"], is_fenced)
