"""Install SQL functions from their source files in `functions/`.

Functions are replaced in place and never dropped, because a process of the previous release may be calling them.
`schema_functions` holds the hash of each installed file.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping

from relay.store.db.database import Connection
from relay.store.db.migrate.files import read_sql_files

_RECORD = """
insert into schema_functions (name, sha256) select * from unnest($1::text[], $2::bytea[])
on conflict (name) do update set sha256 = excluded.sha256"""


def function_sources() -> dict[str, str]:
    return read_sql_files("functions")


async def outdated_functions(connection: Connection, sources: Mapping[str, str]) -> dict[str, str]:
    """Return the sources that are not installed in their current form."""
    installed = {row["name"]: row["sha256"] for row in await connection.fetch("select * from schema_functions")}
    return {name: sql for name, sql in sources.items() if installed.get(name) != _sha256(sql)}


async def install_functions(connection: Connection, sources: Mapping[str, str]) -> None:
    """Install the outdated functions among `sources` in the caller's transaction."""
    if not sources or not (outdated := await outdated_functions(connection, sources)):
        return
    # Checking a body would lock the tables that it names, and would need its callees to be installed first.
    await connection.execute("\n".join(["set local check_function_bodies = off;", *outdated.values()]))
    await connection.execute(_RECORD, list(outdated), [_sha256(sql) for sql in outdated.values()])


def _sha256(sql: str) -> bytes:
    return hashlib.sha256(sql.encode()).digest()
