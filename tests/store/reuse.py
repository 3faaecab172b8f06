"""Reuse one database and its connections for all tests of a module.

Cloning a database and warming up its sessions costs more than most tests do. In a module with `pytestmark =
reuse_database`, the `harness`, `database` and `database_dsn` fixtures reset the rows of one database after each test
instead. Connections belong to an event loop, so these tests and their async fixtures also share their loop.

Mark a test `own_database` if it changes the schema or a session, inspects plans or server statistics, or uses an async
fixture that lacks `loop_scope="module"`. The `frozen` fixture always reuses the database.
"""

import pytest

reuse_database = pytest.mark.asyncio(loop_scope="module")
own_database = pytest.mark.asyncio(loop_scope="function")

_WRITTEN_TABLES = """
select oid::regclass::text from pg_class
where relkind = 'r' and relnamespace = 'public'::regnamespace
  and relname not in ('schema_migrations', 'schema_functions')
  and pg_relation_size(oid) > 0
"""
_SCHEMA_SIZE = """
select (select count(*) from pg_class where relnamespace = 'public'::regnamespace),
       (select count(*) from pg_trigger), (select count(*) from pg_constraint)
"""


def reuses_database(test):
    marker = test.get_closest_marker("asyncio")
    return marker is not None and marker.kwargs.get("loop_scope") == "module"


async def schema_size(database):
    """Count relations, triggers and constraints, to detect a test that lacks `own_database`."""
    async with database.connection() as connection:
        return tuple(await connection.fetchrow(_SCHEMA_SIZE))


async def read_rows(database):
    """Return the rows of every table that has any, as JSON by table name."""
    async with database.connection() as connection:
        return {
            table: await connection.fetchval(f"select coalesce(json_agg(t), '[]') from {table} t")  # noqa: S608 - names from the catalog
            for (table,) in await connection.fetch(_WRITTEN_TABLES)
        }


async def restore_rows(database, rows):
    """Replace the contents of all tables with the result of `read_rows`."""
    async with database.transaction() as connection:
        written = [table for (table,) in await connection.fetch(_WRITTEN_TABLES)]
        # Unlike DELETE, TRUNCATE leaves no dead rows that could affect the physical order of the next test's rows.
        await connection.execute(
            f"set local session_replication_role = replica; truncate {', '.join(written)} restart identity cascade"
        )
        for table, document in rows.items():
            insert = f"insert into {table} select * from json_populate_recordset(null::{table}, $1)"  # noqa: S608 - names from the catalog
            await connection.execute(insert, document)
