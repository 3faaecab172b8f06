"""Hold a real database snapshot that counts as old."""

from contextlib import asynccontextmanager
from datetime import timedelta

from relay.domain import snapshots

SECRET = "text-of-the-query"


async def age_snapshots(database, monkeypatch):
    """Make the open snapshots old. A transaction's start cannot be moved, so this removes the minimum ages."""
    for name in ("MIN_AGE", "LASTING_AGE"):
        monkeypatch.setattr(snapshots, name, timedelta(0))
    async with database.connection() as connection:
        await connection.execute(
            f"do $$ begin for i in 1..{snapshots.MIN_TRANSACTIONS} loop "
            "perform pg_current_xact_id(); rollback; end loop; end $$"
        )


@asynccontextmanager
async def old_snapshot(database, monkeypatch):
    """Yield the process ID of a session that slows Relay during the block."""
    async with database.dedicated_connection() as session, session.transaction(isolation="repeatable_read"):
        await session.execute("set local idle_in_transaction_session_timeout = 0; set local application_name = psql")
        pid = await session.fetchval(f"select pg_backend_pid(), '{SECRET}'")
        await age_snapshots(database, monkeypatch)
        yield pid
