"""Run an index migration: one statement that creates or drops an index without blocking writes.

Such a statement cannot run in a transaction, so every step here is safe to repeat after an interruption.
"""

import re
from dataclasses import dataclass, replace
from functools import partial

from relay.store.db.migrate.files import Migration
from relay.store.db.migrate.session import MigrationSession

_COMMENT = re.compile(r"^\s*--.*$", re.MULTILINE)
_CREATE = re.compile(r"create (index|unique index) concurrently (\w+)\s+on (\w+)\s+([^;]+);")
_DROP = re.compile(r"drop index concurrently if exists \w+;")

_IS_PARTITIONED = "select relkind = 'p' from pg_class where oid = to_regclass($1)"
_IS_VALID = "select indisvalid from pg_index where indexrelid = to_regclass($1)"
# A partition of the table $1 that has no index attached to the parent index $2 yet.
_NEXT_PARTITION = """
select p.inhrelid::regclass::text from pg_inherits p
where p.inhparent = to_regclass($1) and not exists (
    select from pg_inherits a join pg_index i on i.indexrelid = a.inhrelid
    where a.inhparent = to_regclass($2) and i.indrelid = p.inhrelid)
order by 1 limit 1"""


@dataclass(frozen=True, slots=True)
class _Index:
    kind: str  # "index" or "unique index".
    name: str
    table: str
    definition: str


async def run_index_migration(session: MigrationSession, migration: Migration) -> None:
    statement = _COMMENT.sub("", migration.sql).strip()
    if _DROP.fullmatch(statement):
        await session.connection.execute(statement)
    elif match := _CREATE.fullmatch(statement):
        index = _Index(*match.groups())
        is_partitioned = await session.connection.fetchval(_IS_PARTITIONED, index.table)
        build = _build_by_partition if is_partitioned else _build
        await build(session, index)
    else:
        raise ValueError(
            f"{migration.name} must contain one statement: `create [unique] index concurrently NAME on TABLE ...;` or "
            "`drop index concurrently if exists NAME;`"
        )


async def _build(session: MigrationSession, index: _Index) -> None:
    connection = session.connection
    if await connection.fetchval(_IS_VALID, index.name):
        return
    session.status = f"indexing {index.table}, which also waits for older transactions to end"
    # An interrupted build leaves an invalid index.
    await connection.execute(f"drop index concurrently if exists {index.name}")
    await connection.execute(f"create {index.kind} concurrently {index.name} on {index.table} {index.definition}")


async def _build_by_partition(session: MigrationSession, index: _Index) -> None:
    """Build and attach each partition's index, because PostgreSQL cannot index a partitioned table concurrently."""
    connection = session.connection
    create_parent = f"create {index.kind} if not exists {index.name} on only {index.table} {index.definition}"
    await session.transact(partial(connection.execute, create_parent))
    while partition := await connection.fetchval(_NEXT_PARTITION, index.table, index.name):
        suffix = index.name.removeprefix(f"{index.table}_")
        child = replace(index, name=f"{partition}_{suffix}", table=partition)
        await _build(session, child)
        attach = f"alter index {index.name} attach partition {child.name}"
        await session.transact(partial(connection.execute, attach), [partition])
