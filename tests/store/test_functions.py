"""The files in `store/functions/` match the SQL functions that the migrations create."""

import re
from importlib.resources import files

from relay.store.db.database import Connection, Database

SOURCES = {
    file.name.removesuffix(".sql"): file.read_text(encoding="utf-8")
    for file in files("relay.store").joinpath("functions").iterdir()
    if file.name.endswith(".sql")
}


def code_lines(sql: str) -> list[str]:
    """Return the lines of `sql` without comments and blank lines. A `--` inside a string literal is kept."""
    code = re.sub(r"('[^']*')|--.*", lambda match: match[1] or "", sql)
    return [line.rstrip() for line in code.splitlines() if line.strip()]


async def definitions(connection: Connection, schema: str) -> dict[str, list[str]]:
    """Return each function's signature, attributes and body as PostgreSQL prints them."""
    rows = await connection.fetch(
        "select proname, pg_get_functiondef(oid) from pg_proc where pronamespace = $1::text::regnamespace", schema
    )
    found = {name: code_lines(sql.replace(f" {schema}.", " ", 1)) for name, sql in rows}
    assert len(found) == len(rows), "an overloaded function cannot have one file per name"
    return found


async def test_function_files_match_the_migrated_database(database: Database) -> None:
    async with database.transaction() as connection:
        migrated = await definitions(connection, "public")
        assert SOURCES.keys() == migrated.keys()

        # Create the functions in an empty schema, so that each definition can come only from its file.
        await connection.execute("create schema from_files; set local search_path = from_files, public")
        await connection.execute("set local check_function_bodies = off")
        for name, source in SOURCES.items():
            await connection.execute(source)
            created = await definitions(connection, "from_files")
            assert created.get(name) == migrated[name], f"functions/{name}.sql differs from the migrations"
        assert (await definitions(connection, "from_files")).keys() == migrated.keys()
