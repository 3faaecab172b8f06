"""Create a new database from each feature's `schema.sql`, instead of running every migration.

SQL functions depend on the tables' row types. Indexes, views and triggers depend on the functions. So all `create type`
and `create table` statements run first, then the functions are installed, and then the files' other statements run.
A test checks that the result equals that of the migrations.
"""

import re
from collections.abc import Mapping
from functools import cache

from relay.store.db.calls import Connection
from relay.store.db.migrate.functions import install_functions
from relay.store.db.statements import SCHEMA_FILE, STORE_DIRECTORY

_FIRST_FEATURES = ("encryption", "auth", "endpoints", "queue")
"""The features whose tables and types the others use. Each of them also depends on the earlier ones."""

_LAST_FEATURE = "db"
"""Its triggers must not fire for the other features' first rows."""

_COMMENT = re.compile(r"--.*")
_DEFINITION = re.compile(r"^create (?:type|table) [^;]*;", re.MULTILINE)
_TABLE_NAME = re.compile(r"^create table (?:if not exists )?(\w+)", re.MULTILINE)


@cache
def schema_sql() -> str:
    """Return the statements of all schema files, without their comments."""
    features = {file.parent.name for file in STORE_DIRECTORY.glob(f"*/{SCHEMA_FILE}")}
    others = sorted(features - {*_FIRST_FEATURES, _LAST_FEATURE})
    files = [STORE_DIRECTORY / feature / SCHEMA_FILE for feature in (*_FIRST_FEATURES, *others, _LAST_FEATURE)]
    return _COMMENT.sub("", "\n".join(file.read_text(encoding="utf-8") for file in files))


def table_names() -> list[str]:
    """Return the names of Relay's tables, without the daily partitions."""
    return _TABLE_NAME.findall(schema_sql())


async def create_schema(connection: Connection, functions: Mapping[str, str]) -> None:
    """Create all objects and their first rows in the caller's transaction."""
    await connection.execute("\n".join(_DEFINITION.findall(schema_sql())))
    await install_functions(connection, functions)
    await connection.execute(_DEFINITION.sub("", schema_sql()))
