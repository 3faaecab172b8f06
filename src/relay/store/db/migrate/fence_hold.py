"""Keep the previous release out of a half-migrated database that lacks its SQL functions.

The upgrade fence is the oldest schema number that may use the database: see `relay.store.db.upgrade_gate`. A hold
raises it above every release for a while, by adding `_HOLD`. Lifting the hold subtracts that again.

The previous release checks that its functions are installed only until a later migration is recorded. After that, it
reads only the fence. An upgrade that skips the previous release never installs those functions. It therefore holds the
fence until this version's functions are installed.

The hold cannot start at the previous release's last migration. That release may still install its functions and run
there, and it would not lift the hold. The upgrade blanks one function's stored hash at that point instead. The previous
release overwrites the hash when it installs its functions, so a hash that is still blank means that a hold is needed.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.store.db.calls import Connection
from relay.store.db.migrate.files import Migration
from relay.store.db.upgrade_gate import PREVIOUS_SCHEMA

_HOLD = 1_000_000
"""Exceeds every schema number. Never change it, because a later release may resume this version's run."""

_ADD_HOLD = "update upgrade_fence set oldest_schema = oldest_schema + $1"
_LIFT_HOLD = "update upgrade_fence set oldest_schema = oldest_schema - $1 where oldest_schema > $1 returning true"
_BLANK_HASH = "update schema_functions set sha256 = '' where name = 'release_schema'"
_IS_HASH_BLANK = "select sha256 = '' from schema_functions where name = 'release_schema'"


async def lift_hold(connection: Connection) -> bool:
    """Lift the hold in the caller's transaction, and return whether there was one."""
    return bool(await connection.fetchval(_LIFT_HOLD, _HOLD))


@asynccontextmanager
async def holding_fence(connection: Connection, migration: Migration, *, is_last: bool) -> AsyncIterator[None]:
    """Start, keep or end the hold, in the transaction that records a migration.

    The block sees the fence without the hold, so that the migration can raise the fence permanently.
    """
    must_hold = False
    if migration.number > PREVIOUS_SCHEMA:
        must_hold = await lift_hold(connection) or await connection.fetchval(_IS_HASH_BLANK)
    yield
    if is_last:
        return
    if migration.number == PREVIOUS_SCHEMA:
        await connection.execute(_BLANK_HASH)
    elif must_hold:
        await connection.execute(_ADD_HOLD, _HOLD)
