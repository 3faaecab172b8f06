"""Tell Relay's objects from others in the same schema. An object is Relay's if Relay's SQL creates its name."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cache
from importlib.resources import files

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.migrate.files import read_sql_files
from relay.store.db.migrate.functions import PLACEHOLDERS, function_sources

_CREATED = re.compile(
    r"\bcreate (?:or replace |unique |constraint |unlogged )*(table|view|type|sequence|function|index|trigger)\s+"
    r"(?:concurrently |if not exists |public\.)*(\w+)"
)
_RENAMED = re.compile(r"\balter (\w+) \S+ rename to (\w+)")
_DAILY = re.compile(r"(journal|delivery_attempts)_(\d{8}|default)\w*")
"""The names of partitions, of the copies that pruning makes, and of their indexes."""


@dataclass(frozen=True, slots=True)
class DumpScope:
    """Relay's schema and the other applications' relations in it that the role cannot read, as quoted SQL names."""

    schema: str
    unreadable: list[str]


def is_relay_object(kind: str, name: str) -> bool:
    """Return whether this or an earlier version creates the object. `kind` is a lowercase keyword such as `table`."""
    return (kind, name) in _created() or (kind in ("table", "index") and _DAILY.fullmatch(name) is not None)


@cache
def _created() -> frozenset[tuple[str, str]]:
    schema = files("relay.store").joinpath("schema.sql").read_text(encoding="utf-8")
    functions = PLACEHOLDERS | function_sources()
    sql = "\n".join([schema, *read_sql_files("migrations").values(), *functions.values()]).lower()
    return frozenset(_CREATED.findall(sql) + _RENAMED.findall(sql))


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
