"""Check this process's encryption keys against the database, and store secrets with them.

Each key that has been any process's newest key has a marker: a known text encrypted with it, plus its fingerprint. A
starting process must decrypt every active marker, so a missing key fails at startup instead of stalling deliveries.
Nothing is encrypted with a retired key, so a retired key can safely be deleted.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from uuid import UUID

import asyncpg

from relay.domain.auth.secret import Secret
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.db.errors import KeysRetired
from relay.store.encryption.vault import Vault

_MARK = Secret("relay")


class OtherKeys(Exception):
    """Stored secrets may be encrypted with a key that this process does not have."""


@dataclass(frozen=True, slots=True)
class Mark:
    """A known text encrypted with a key. `key_id` is None for markers that predate fingerprints."""

    sealed: bytes
    key_id: bytes | None


class Lacking(Enum):
    """How many of the database's active keys a vault may be missing."""

    NONE = "none"
    SOME = "some"
    ALL = "all"


async def agree_on_keys(database: Database, vault: Vault, *, may_lack: Lacking = Lacking.NONE) -> list[Mark]:
    """Add a marker for the vault's newest key if needed, and return the markers of missing keys.

    Raise `EncryptionKeyMismatch` if more active keys are missing than `allow_missing` permits. Can raise
    `StoreUnavailable`.
    """
    async with database.transaction() as connection:
        await connection.execute(statements.text("lock_key_marks"))
        rows = await connection.fetch(statements.text("list_key_marks"))
        known = {row["key_id"] for row in rows}
        locked = []
        for mark in _in_force(rows):
            key_id = vault.key_of(mark.sealed)
            if key_id is None:
                locked.append(mark)
            elif mark.key_id is None:
                await connection.execute(statements.text("name_key_mark"), mark.sealed, key_id)
                known.add(key_id)
        marks = len(_in_force(rows))
        if locked and (may_lack is Lacking.NONE or (may_lack is Lacking.SOME and len(locked) == marks)):
            raise _other_keys(len(locked), marks)
        if vault.newest not in known:
            await connection.execute(statements.text("insert_key_mark"), vault.seal(_MARK), vault.newest)
    return locked


async def check_keys(database: Database, vault: Vault) -> bool:
    """Check that the vault has every active key, without writing. Return False if no key was ever registered.

    Raise `EncryptionKeyMismatch` if a key is missing. Can raise `StoreUnavailable`.
    """
    async with database.connection() as connection:
        rows = await connection.fetch(statements.text("list_key_marks"))
    marks = _in_force(rows)
    locked = sum(vault.key_of(mark.sealed) is None for mark in marks)
    if locked:
        raise _other_keys(locked, len(marks))
    return bool(rows)


async def marked(database: Database, vault: Vault) -> dict[bytes, bool]:
    """Map each of the vault's keys that has a marker to whether it is retired. Can raise `StoreUnavailable`."""
    async with database.connection() as connection:
        rows = await connection.fetch(statements.text("list_key_marks"))
    found = {row["key_id"] or vault.key_of(row["sealed"]): row["is_retired"] for row in rows}
    return {key_id: found[key_id] for key_id in vault.key_ids if key_id in found}


async def put_away(connection: Connection, vault: Vault, secret_id: UUID, secret: Secret) -> None:
    """Encrypt a secret with the newest key that is not retired, and store it in the caller's transaction.

    Raise `KeysRetired` if all keys are retired.
    """
    held = await connection.fetch(statements.text("hold_key_marks"), list(vault.key_ids))
    retired = {row["key_id"] for row in held if row["is_retired"]}
    key_id = next((each for each in vault.key_ids if each not in retired), None)
    if key_id is None:
        raise KeysRetired(
            "this process's encryption keys are retired: restart it with the newest key in RELAY_SECRET_KEYS"
        )
    await connection.execute(statements.text("insert_secret"), secret_id, vault.seal(secret, key_id), key_id)


async def is_sealed(database: Database) -> bool:
    """Return whether the database holds encrypted data, at any schema version. Can raise `StoreUnavailable`."""
    async with database.connection() as connection:
        for question in ("has_secrets", "has_key_marks"):
            try:
                if await connection.fetchval(statements.text(question)):
                    return True
            except asyncpg.UndefinedTableError:  # The migration that creates this table has not run yet.
                continue
    return False


def _in_force(rows: list[asyncpg.Record]) -> list[Mark]:
    return [Mark(row["sealed"], row["key_id"]) for row in rows if not row["is_retired"]]


def _other_keys(locked: int, marks: int) -> OtherKeys:
    lacking = "RELAY_SECRET_KEYS contains none of the keys" if locked == marks else "RELAY_SECRET_KEYS is missing a key"
    return OtherKeys(
        f"{lacking} that this database's secrets were encrypted with. Give every gateway and dispatcher the "
        "same RELAY_SECRET_KEYS, including old keys. If a key is permanently lost, run `relay keys reencrypt "
        "--give-up` to start without it."
    )
