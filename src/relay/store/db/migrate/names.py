"""Distinguish Relay's database objects from other programs' objects in the same schema.

An object counts as Relay's if Relay's SQL creates an object of that name. Relay therefore installs itself only in a
schema where all of those names are free.
"""

import re
from collections.abc import Iterable
from functools import cache
from importlib.resources import files

from relay.store.db.calls import Connection
from relay.store.db.errors import NotMigrated
from relay.store.db.migrate.baseline import schema_sql
from relay.store.db.migrate.files import Migration, read_sql_files
from relay.store.db.migrate.functions import function_sources

OWN_SCHEMA_ADVICE = "run `CREATE SCHEMA relay` as Relay's role and add `?search_path=relay` to DATABASE_URL"

# Captures the kind and name of a new object: `create unique index concurrently foo` gives ("index", "foo").
_CREATED = re.compile(
    r"\bcreate (?:or replace |unique |constraint |unlogged )*(table|view|type|sequence|function|index|trigger)\s+"
    r"(?:concurrently |if not exists |public\.)*(\w+)"
)
# Captures the kind and new name: `alter table foo rename to bar` gives ("table", "bar").
_RENAMED = re.compile(r"\balter (\w+) \S+ rename to (\w+)")
_DAILY_TABLE = r"(journal|delivery_attempts)_(\d{8}|default)(_again|_compacted)*"
_DAILY_NAMES = {"table": re.compile(_DAILY_TABLE), "index": re.compile(rf"{_DAILY_TABLE}_\w+")}
"""The names of partitions such as `journal_20261130`, of the copies that pruning makes, and of their indexes."""

# Captures the type of each input argument in a function's argument list: `a text, out b uuid` gives only `text`.
_INPUT_TYPE = re.compile(r"(?:^|,)\s*+(?!out )(?:inout |variadic )?\w+\s+(double precision[][]*|[]\w[]+)")

_HAS_MIGRATION_TABLE = """
select count(*) = 4 from pg_attribute
where attrelid = to_regclass('schema_migrations') and attname in ('number', 'name', 'sha256', 'applied_at')"""

# Describes the first relation or type that has one of the names. Types count, because creating a table also creates a
# type of the same name.
_TAKEN_NAME = """
select pg_describe_object(o.tableoid, o.oid, 0)
from (select tableoid, oid, relname, relnamespace from pg_class
      union all
      select tableoid, oid, typname, typnamespace from pg_type where typrelid = 0) o
where o.relname = any ($1::name[]) and o.relnamespace = to_regnamespace(quote_ident(current_schema()))
order by o.oid limit 1"""

# Returns the OID, name, signature and argument types of each function that has one of the names.
_FUNCTIONS = """
select oid, proname, oid::regprocedure::text, array(select unnest(proargtypes)) from pg_proc
where proname = any ($1::name[]) and pronamespace = to_regnamespace(quote_ident(current_schema())) order by 2"""


def is_relay_object(kind: str, name: str) -> bool:
    """Return whether this or an earlier version creates the object. `kind` is a lowercase keyword such as `table`."""
    return (kind, name) in _created() or (kind in _DAILY_NAMES and _DAILY_NAMES[kind].fullmatch(name) is not None)


async def _has_migration_table(connection: Connection) -> bool:
    """Return whether `schema_migrations` exists and is Relay's. Rails, Ecto and other tools use the same name."""
    return bool(await connection.fetchval(_HAS_MIGRATION_TABLE))


async def is_installed(connection: Connection) -> bool:
    """Return whether at least one migration is applied."""
    return await _has_migration_table(connection) and await connection.fetchval(
        "select exists (table schema_migrations)"
    )


async def require_free_names(connection: Connection) -> None:
    """Raise `NotMigrated` if there is no current schema, or if another program uses one of Relay's names in it."""
    if await connection.fetchval("select current_schema()") is None:
        raise NotMigrated(f"the search path has no schema that Relay's role can use: {OWN_SCHEMA_ADVICE}")
    names = {name for kind, name in _created() if kind not in ("function", "trigger")}
    if await _has_migration_table(connection):
        names.remove("schema_migrations")
    taken = await connection.fetchval(_TAKEN_NAME, names) or await _find_taken_function(connection, _function_names())
    # Another process may have begun to migrate since the caller's check.
    if taken and not await is_installed(connection):
        raise NotMigrated(f"the {taken} belongs to another program, so Relay needs its own schema: {OWN_SCHEMA_ADVICE}")


async def require_free_function_names(connection: Connection, applied: Iterable[Migration]) -> None:
    """Raise `NotMigrated` if an upgrade would replace a function that Relay did not install."""
    # A function is already Relay's if an applied migration mentions it, or if `schema_functions` lists it.
    mentioned = set()
    for migration in applied:
        mentioned.update(re.findall(r"\w+", migration.sql))
    names = function_sources().keys() - mentioned
    if await connection.fetchval("select to_regclass('schema_functions') is not null"):
        names -= {name for (name,) in await connection.fetch("select name from schema_functions")}
    if taken := await _find_taken_function(connection, names):
        raise NotMigrated(
            f"Relay needs the name of another program's {taken}: rename it or move it to another schema, then run "
            "`relay migrate` again"
        )


async def foreign_overloads(connection: Connection) -> set[int]:
    """Return the OIDs of the functions that have one of Relay's names, but other argument types."""
    rows = await connection.fetch(_FUNCTIONS, list(function_sources()))
    return {oid for oid, name, _, types in rows if not await _is_relay_signature(connection, name, types)}


async def _find_taken_function(connection: Connection, names: set[str]) -> str | None:
    """Describe an existing function that Relay would replace, if any. Different argument types are no conflict."""
    for _, name, signature, types in await connection.fetch(_FUNCTIONS, names):
        if await _is_relay_signature(connection, name, types):
            return f"function {signature}"
    return None


async def _is_relay_signature(connection: Connection, name: str, types: list[int]) -> bool:
    """Return whether Relay's SQL defines the function `name` with these argument types, which are OIDs."""
    for arguments in set(re.findall(rf"create (?:or replace )?function {name}\(([^)]*)", _all_sql())):
        relay_types = _INPUT_TYPE.findall(arguments)
        if types == await connection.fetchval("select array(select to_regtype(unnest($1::text[]))::oid)", relay_types):
            return True
    return False


def _function_names() -> set[str]:
    return {name for kind, name in _created() if kind == "function"}


@cache
def _all_sql() -> str:
    """Return the schema, the migrations and every version of the functions, in lowercase and without comments."""
    released = [*read_sql_files("migrations").values(), *read_sql_files("migrations/frozen_functions").values()]
    return re.sub("-- .*", "", "\n".join([schema_sql(), *released, *function_sources().values()])).lower()


@cache
def _created() -> frozenset[tuple[str, str]]:
    """Return the (kind, name) of every object that this or an earlier version creates."""
    sql = _all_sql()
    # This file lists the functions that an earlier release installed and a migration has since dropped.
    retired = files("relay.store").joinpath("older_releases/retired.txt").read_text(encoding="utf-8")
    retired_functions = [("function", name) for name in re.findall(r"^\w+$", retired, re.MULTILINE)]
    return frozenset(_CREATED.findall(sql) + _RENAMED.findall(sql) + retired_functions)
