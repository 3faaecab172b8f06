"""Run a backfill migration: one statement that is repeated, a batch of rows at a time.

The statement takes a text cursor as $1, which is null at first. It returns the next `cursor` and the batch's `rows`,
and a null cursor when nothing is left. Each batch commits together with its cursor, so an interrupted backfill resumes
without repeating or skipping a row.
"""

from functools import partial

from relay.store.db.calls import Connection
from relay.store.db.migrate.files import Migration
from relay.store.db.migrate.session import MigrationSession

_SAVE_PROGRESS = """
insert into schema_backfills as b (number, cursor, rows) values ($1, $2, $3)
on conflict (number) do update set cursor = excluded.cursor, rows = b.rows + excluded.rows
returning b.rows"""


async def run_backfill(session: MigrationSession, migration: Migration) -> None:
    while (rows := await session.transact(partial(_run_batch, session.connection, migration))) is not None:
        session.status = f"{rows:,} rows done"


async def _run_batch(connection: Connection, migration: Migration) -> int | None:
    """Return the number of rows in all batches so far, or None if the backfill is complete."""
    cursor = await connection.fetchval("select cursor from schema_backfills where number = $1", migration.number)
    (batch,) = await connection.fetch(migration.sql, cursor)
    if batch["cursor"] is None:
        return None
    if batch["cursor"] == cursor:
        raise ValueError(f"{migration.name} did not advance its cursor, so it would never end")
    total: int = await connection.fetchval(_SAVE_PROGRESS, migration.number, batch["cursor"], batch["rows"])
    return total
