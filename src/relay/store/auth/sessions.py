"""Store console sessions.

Only the hash of a session token is stored. A closed or expired session stops working in all processes immediately. A
session has no permissions of its own: its API key is checked on every request.
"""

from __future__ import annotations

from relay.domain.auth.credentials import hash_secret
from relay.store.db import statements
from relay.store.db.database import Database

PRUNE_BATCH_SIZE = 100
"""Maximum number of expired sessions to delete whenever a session is opened."""


class Sessions:
    """Storage for console sessions. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def open(self, token: str, secret_sha256: bytes, *, seconds: float) -> None:
        async with self._database.connection() as connection:
            await connection.execute(statements.text("prune_sessions"), PRUNE_BATCH_SIZE)
            await connection.execute(statements.text("open_session"), hash_secret(token), secret_sha256, seconds)

    async def read(self, token: str) -> bytes | None:
        """Return the SHA-256 of the session's API key, or None if the token is unknown or expired."""
        async with self._database.connection() as connection:
            digest: bytes | None = await connection.fetchval(statements.text("read_session"), hash_secret(token))
        return digest

    async def close(self, token: str) -> None:
        async with self._database.connection() as connection:
            await connection.execute(statements.text("close_session"), hash_secret(token))
