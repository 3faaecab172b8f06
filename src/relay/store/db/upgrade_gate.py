"""Keep the previous release's processes from features that they would mishandle, and lock out older releases.

The number of a version's newest migration identifies the version. Every session has that number in a setting. Other
sessions cannot see a setting, so one session of each worker also holds the number as a shared advisory lock.

Two checks protect the features in `gated_features.sql`:

- The gate: turning a feature on fails while an older process is connected.
- The fence: once a feature is on, older processes cannot use the database. The transaction that turns it on raises the
  oldest allowed schema number in `upgrade_fence`. From then on, a query of an older gateway or dispatcher fails when it
  is planned, in `passes_upgrade_fence.sql`.

A cached query plan skips the fence. An older session therefore takes the advisory lock before it plans its first query,
and the fence is raised only while no such session holds the lock.
"""

from functools import cache

import asyncpg

from relay.store.db.statements import STORE_DIRECTORY

PREVIOUS_RELEASE, PREVIOUS_SCHEMA = "0.14.0", 281
"""The only release that runs beside this version, and its last migration."""

SCHEMA_SETTING = "relay.schema"

ANNOUNCING_SESSIONS = ("relay gateway checks", "relay dispatcher claims")
"""The `application_name`s of sessions that every release keeps open, and that never go through a pooler."""

CONNECTING = "relay connecting"
"""The name of such a session until it has its lock. Otherwise, it would briefly pass for an older process."""

SCHEMA_LOCK = 0x52454C56
"""The first key of the advisory lock. The second is the schema number."""


@cache
def schema_number() -> int:
    entries = (STORE_DIRECTORY / "migrations").iterdir()
    return max(int(entry.name[:4]) for entry in entries if entry.name.endswith(".sql"))


async def announce_schema(connection: asyncpg.Connection, name: str) -> None:
    """Take the lock, and then give the session its name."""
    announce = "select set_config('application_name', $3, false) from pg_advisory_lock_shared($1, $2)"
    await connection.execute(announce, SCHEMA_LOCK, schema_number(), name)
