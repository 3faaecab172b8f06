"""Find the objects that a backup must omit, and those that would prevent its restore."""

from dataclasses import dataclass

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.migrate.names import is_relay_object


@dataclass(frozen=True, slots=True)
class DumpScope:
    """The objects to dump, as quoted SQL names.

    `schema` is Relay's schema. `unreadable` lists other applications' relations in it that the role cannot read, which
    the dump must omit.
    """

    schema: str
    unreadable: list[str]


async def find_dump_scope(database: Database) -> DumpScope | None:
    """Return what to dump, or None if the database has no Relay tables."""
    async with database.connection() as connection:
        if (schema := await on(connection).fetch_value("relay_schema")) is None:
            return None
        rows = await on(connection).fetch("unreadable_relations", schema)
    # If one of Relay's own tables is unreadable, the dump must fail.
    return DumpScope(schema, [row["name"] for row in rows if not is_relay_object("table", row["table_name"])])


async def find_outside_dependencies(database: Database, oids: list[int]) -> list[str]:
    """Describe the parts of these objects that cannot be created without some other object."""
    return [row["description"] for row in await database.fetch("outside_dependencies", oids)]


async def find_lock_wait(database: Database, seconds: float) -> str | None:
    """Describe a table lock that a session is waiting for. Only sessions with this pool's `application_name` count."""
    description: str | None = await database.fetch_value("backup_lock_wait", timeout=seconds)
    return description
