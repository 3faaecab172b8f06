"""Load a dump into an empty database, and record a restore.

A load is one transaction that also moves the journal positions forward. If it fails or is killed, the database stays
empty, so there is never a restored database that could issue a position twice.
"""

from collections.abc import AsyncGenerator, AsyncIterable, AsyncIterator, Callable, Iterator
from contextlib import aclosing, asynccontextmanager, contextmanager
from dataclasses import dataclass
from datetime import datetime

import asyncpg

from relay.domain.events.restores import Restore, plan_restore
from relay.store.db.calls import Connection, Queryable, on
from relay.store.db.database import Database, transaction
from relay.store.db.errors import WriteRejected
from relay.store.db.migrate import MIGRATION_LOCK, migrations
from relay.store.db.migrate.access import closing_new_objects
from relay.store.db.migrate.names import OWN_SCHEMA_ADVICE, is_relay_object


class RestoreRejected(Exception):
    """The database cannot take this restore. Nothing was changed."""


@dataclass(frozen=True, slots=True)
class TableData:
    """A table's rows, as chunks of COPY's text format. Read all chunks before the next step of the dump."""

    schema: str
    table: str
    columns: tuple[str, ...]
    chunks: AsyncIterator[bytes]


@dataclass(frozen=True, slots=True)
class SchemaContents:
    """The session's current schema, if it has one, with the names of its first few tables.

    `is_relay` is true if Relay's tables are on the search path.
    """

    name: str | None
    is_relay: bool
    tables: list[str]


class LoadedDump:
    """A restore whose transaction is still open."""

    def __init__(self, connection: Connection, schema: str, restore: Restore) -> None:
        self.schema = schema
        self._connection = connection
        self.restore = restore

    async def add(self, steps: AsyncIterable[str | TableData]) -> None:
        """Run more steps. If PostgreSQL rejects one, undo only these steps and raise `RestoreRejected`."""
        try:
            async with transaction(self._connection):
                await _run(self._connection, steps)
        except asyncpg.PostgresError as error:
            raise RestoreRejected(str(error)) from error


async def describe_schema(database: Database) -> SchemaContents:
    return await _describe(database)


@asynccontextmanager
async def load_dump(
    database: Database, steps_for: Callable[[str], AsyncGenerator[str | TableData]]
) -> AsyncIterator[LoadedDump]:
    """Load a dump into the current schema, and commit after the block.

    `steps_for` receives the schema's name, and yields the dump's steps. A step is an SQL script or a table's rows.
    May raise `RestoreRejected`, `ClockBehind` or `StoreUnavailable`.
    """
    async with _restoring(database) as connection:
        schema = _require_empty(await _describe(connection))
        await _require_free_function_names(connection)
        async with aclosing(steps_for(schema)) as steps:
            await _run(connection, steps)
        restore = await _record(connection, since=None)
        await connection.execute("analyze journal, receipts, deliveries, delivery_attempts, endpoints")
        yield LoadedDump(connection, schema, restore)


async def _run(connection: Connection, steps: AsyncIterable[str | TableData]) -> None:
    """Run a dump's steps. Then restore the search path, which a dump's scripts change."""
    search_path = await connection.fetchval("show search_path")
    async for step in steps:
        if isinstance(step, str):
            await connection.execute(f"{step}\nselect")  # asyncpg cannot run a script that has only comments.
        else:
            await connection.copy_to_table(
                step.table, schema_name=step.schema, columns=step.columns, source=step.chunks
            )
    await connection.execute("select pg_catalog.set_config('search_path', $1, false)", search_path)


async def record_restore(database: Database, since: datetime | None) -> Restore:
    """Record a restore that another tool performed, and move the journal positions forward.

    `since` is the time that the database was restored to. It defaults to the database's last activity.
    May raise `RestoreRejected`, `ClockBehind` or `StoreUnavailable`.
    """
    async with _restoring(database) as connection:
        return await _record(connection, since)


@asynccontextmanager
async def _restoring(database: Database) -> AsyncIterator[Connection]:
    """Open a transaction that excludes migrations and other restores."""
    with _rejections():
        async with database.transaction() as connection:
            await on(connection).execute("prepare_bulk_session")
            await connection.execute("select pg_advisory_xact_lock($1)", MIGRATION_LOCK)
            # Revoke the access that web roles, such as Supabase's `anon`, would get to the restored objects.
            async with closing_new_objects(connection, with_others=True):
                yield connection


@contextmanager
def _rejections() -> Iterator[None]:
    """Convert PostgreSQL's errors to `RestoreRejected`."""
    try:
        yield
    except (asyncpg.PostgresError, WriteRejected) as error:
        # The error's details are omitted, because they can quote payloads.
        reason = (error.__cause__ or error).args[0]
        raise RestoreRejected(
            f"PostgreSQL rejected the restore, and nothing was changed: {reason}. Restore into a server with the "
            "original's version, encoding and extensions, or use another backup."
        ) from error


async def _describe(connection: Queryable) -> SchemaContents:
    (contents,) = await on(connection).fetch("describe_schema", into=SchemaContents)
    return contents


def _require_empty(target: SchemaContents) -> str:
    """Return the name of the schema, which must exist and have no tables."""
    if target.tables:
        raise RestoreRejected(
            f"The database is not empty: it has tables such as {', '.join(target.tables)}. Restore into a new database "
            "or data directory, before you run `relay migrate` or `relay up` there. To share another program's "
            f"database, {OWN_SCHEMA_ADVICE}."
        )
    if target.name is None:
        raise RestoreRejected(f"The search path has no schema that Relay's role can use: {OWN_SCHEMA_ADVICE}.")
    return target.name


async def _require_free_function_names(connection: Connection) -> None:
    """Reject the restore if a function has a name that Relay uses. The next migration could replace that function."""
    names = [row["name"] for row in await on(connection).fetch("function_names")]
    if taken := next((name for name in names if is_relay_object("function", name)), None):
        raise RestoreRejected(f"Relay needs the name of the existing function {taken}. Restore into a new database.")


async def _record(connection: Connection, since: datetime | None) -> Restore:
    """Record the restore, move the journal positions forward, end all portal sessions and expire all leases."""
    # An older backup lacks some tables, and another schema on the search path may have tables with their names.
    schema = await on(connection).fetch_value("relay_schema")
    await connection.execute("select set_config('search_path', $1, true)", schema)
    # The table of restores may be missing too, so run the migration that creates it.
    create_table = next(migration.sql for migration in migrations() if migration.name.endswith("_restores"))
    await connection.execute(create_table)
    next_positions = [row["next_number"] for row in await on(connection).fetch("lock_heads")]
    (activity,) = await on(connection).fetch("last_activity")
    restore = plan_restore(since or activity["since"], activity["now"], max(next_positions))
    await on(connection).execute("record_restore", restore.resumed_at, next_positions, restore.since, restore.until)
    if await connection.fetchval("select to_regclass('portal_tokens') is not null"):
        await on(connection).execute("end_portal_sessions")
    await on(connection).execute("reset_restored_deliveries")
    return restore
