"""Tell the database which version of Relay owns a session, so that it can keep new features from older processes.

A process starts only on its own version's schema, so the number of its newest migration identifies the version.

- Every session has that number in a setting. A trigger reads it, and fails an older process's claim on an endpoint
  that uses a newer feature.
- Other sessions cannot see a setting, so one session of each worker also holds the number as a shared advisory lock.
  A second trigger reads those locks, and rejects turning on a feature while an older process is connected.

`functions/endpoint_features.sql` lists the features.
"""

from __future__ import annotations

from functools import cache

import asyncpg

from relay.store.db.statements import STORE_DIRECTORY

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
