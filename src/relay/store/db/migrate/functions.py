"""Install SQL functions from the `functions/` directory of each of the store's features.

A file holds one function, or a few small related ones. A blank line precedes each further function's comment.
Functions are replaced in place, because a process of an earlier release may be calling them.
`schema_functions` holds the hash of each installed function.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping

from relay.store.db.calls import Connection
from relay.store.db.migrate.files import Migration
from relay.store.db.statements import STORE_DIRECTORY

_NAME = re.compile(r"^create or replace function (\w+)", re.MULTILINE)
_BETWEEN_FUNCTIONS = re.compile(r"(?<=\n)\n(?=(?:--.*\n)*create or replace function )")

_RECORD = """
insert into schema_functions (name, sha256) select * from unnest($1::text[], $2::bytea[])
on conflict (name) do update set sha256 = excluded.sha256"""

_EMPTY_TRIGGER = "create or replace function {}() returns trigger language plpgsql as $$ begin return null; end $$;"

PLACEHOLDERS = {
    "check_claim_version": _EMPTY_TRIGGER.format("check_claim_version"),
    "check_endpoint_features": _EMPTY_TRIGGER.format("check_endpoint_features"),
    "check_tenant_features": _EMPTY_TRIGGER.format("check_tenant_features"),
    "endpoint_features": "create or replace function endpoint_features() returns void language sql as '';",
    "is_outdated_session": "create or replace function is_outdated_session() returns boolean return false;",
}
"""Stand-ins for the functions that a released migration declares and a later one drops."""

_EARLY_NEEDED_TOKENS = (
    "create or replace function needed_tokens(e endpoints, s endpoint_state) returns integer "
    "language sql immutable as $$ select 1 $$;"
)
"""Serves earlier releases during an upgrade, until `endpoint_state.awaited_tokens` exists."""


def function_sources() -> dict[str, str]:
    """Return each function's source by name, in order. Raise `ValueError` if a name is used twice."""
    found: dict[str, str] = {}
    for file in STORE_DIRECTORY.glob("*/functions/**/*.sql"):
        for source in _BETWEEN_FUNCTIONS.split(file.read_text(encoding="utf-8")):
            match _NAME.findall(source):
                case []:
                    continue  # The file's opening comment.
                case [name] if name not in found:
                    found[name] = source
                case names:
                    raise ValueError(f"{file.name}: define {names[-1]} only once, and after a blank line")
    return dict(sorted(found.items()))


def declared_functions(migration: Migration, sources: Mapping[str, str]) -> dict[str, str]:
    """Return the functions to install before a migration. Any of them may call `release_schema`."""
    available = {**PLACEHOLDERS, **sources}
    shared = ["release_schema"] if migration.functions and "release_schema" in sources else []
    declared = {name: available[name] for name in (*shared, *migration.functions)}
    if "unblocked_at" in declared:
        # Migration 0071 was released before its functions had these callees.
        declared |= {"refilled_at": available["refilled_at"], "needed_tokens": _EARLY_NEEDED_TOKENS}
    return declared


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
