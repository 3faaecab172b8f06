"""Keep the previous release out of a half-migrated database in which that release's SQL functions are missing.

The upgrade fence is the oldest schema number that may use the database: see `relay.store.db.upgrade_gate`. A hold
raises it above every release for a while, by adding `_HOLD`. Lifting the hold subtracts that again.

An upgrade that skips the previous release never installs that release's functions. The previous release notices this
by itself, but only until a later migration is recorded. After that, it reads only the fence. The upgrade therefore
takes these steps, where `PREVIOUS_SCHEMA` is the number of the previous release's last migration:

1. At `PREVIOUS_SCHEMA`, it blanks one function's stored hash. A hold must not start yet. If the upgrade stops here, the
   previous release may install its functions and run, and it would not lift the hold. Installing them overwrites the
   hash, so a hash that stays blank means that they are missing.
2. At each later migration, it holds the fence if the hash is still blank or the fence is already held.
3. The last migration installs this version's functions, and leaves no hold.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from relay.store.db.calls import Connection
from relay.store.db.migrate.files import Migration
from relay.store.db.upgrade_gate import PREVIOUS_SCHEMA

_HOLD = 1_000_000
"""Exceeds every schema number. Never change it, because a later release may resume an upgrade that this one began."""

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

    The block sees the fence without the hold, so that the migration can raise the fence permanently. `is_last` is true
    for the last pending migration.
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
