"""Sessions of the console: which browser is signed in, with which key.

Owns their rows. What a session may do is judged by the credentials, each time anew. Invariants: a token is stored as
its hash alone, and a session that was closed or whose time is over is none, in every process at once.
"""

from __future__ import annotations

from typing import NamedTuple

from relay.domain.auth.credentials import digest_of
from relay.store.db import statements
from relay.store.db.database import Database

FORGOTTEN_AT_ONCE = 100
"""How many sessions whose time is over go when a new one is opened: more than can be added by that."""


class Session(NamedTuple):
    """The digest of the key's secret, and the tenant that an operator looks at; None: the key's own."""

    secret_sha256: bytes
    tenant: str | None


class Sessions:
    """The sessions of one database. Everything here raises `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def open(self, token: str, secret_sha256: bytes, *, seconds: float) -> None:
        """Begin a session that ends by itself after so long."""
        async with self._database.connection() as connection:
            await connection.execute(statements.text("forget_sessions"), FORGOTTEN_AT_ONCE)
            await connection.execute(statements.text("open_session"), digest_of(token), secret_sha256, seconds)

    async def read(self, token: str) -> Session | None:
        """The session of that token, None if there is none."""
        async with self._database.connection() as connection:
            row = await connection.fetchrow(statements.text("read_session"), digest_of(token))
        return None if row is None else Session(*row)

    async def move(self, token: str, tenant: str | None) -> None:
        """Look at another tenant from now on."""
        async with self._database.connection() as connection:
            await connection.execute(statements.text("move_session"), digest_of(token), tenant)

    async def close(self, token: str) -> None:
        """End a session; there need not be one."""
        async with self._database.connection() as connection:
            await connection.execute(statements.text("close_session"), digest_of(token))
