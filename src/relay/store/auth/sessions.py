"""Store console sessions.

Only the hash of a session token is stored. A closed or expired session stops working in all processes immediately. A
session has no permissions of its own: its API key or its user's role is checked on every request.
"""

import msgspec

from relay.domain.auth.credentials import hash_secret
from relay.domain.auth.sso import UserSession
from relay.store.db.calls import on
from relay.store.db.database import Database

PRUNE_BATCH_SIZE = 100
"""Maximum number of expired sessions to delete whenever a session is opened."""

_NO_KEY = bytes(32)
"""The key digest of a user's session. No key has it, so a gateway that predates single sign-on rejects the session."""


class Sessions:
    """Storage for console sessions. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def open(self, token: str, owner: bytes | UserSession, *, seconds: float) -> None:
        """Open a session for a user, or for the API key with the given SHA-256."""
        digest, user = (owner, None) if isinstance(owner, bytes) else (_NO_KEY, msgspec.json.encode(owner).decode())
        async with self._database.connection() as connection:
            await on(connection).execute("prune_sessions", PRUNE_BATCH_SIZE)
            await on(connection).execute("open_session", hash_secret(token), digest, seconds, user)

    async def read(self, token: str) -> bytes | UserSession | None:
        """Return the session's owner, or None if the token is unknown or expired."""
        row = await self._database.fetch_one("read_session", hash_secret(token))
        if row is None:
            return None
        digest, user = row
        return bytes(digest) if user is None else msgspec.json.decode(user, type=UserSession)

    async def close(self, token: str) -> None:
        await self._database.execute("close_session", hash_secret(token))
