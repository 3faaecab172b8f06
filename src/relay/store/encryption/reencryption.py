"""Re-encrypt stored secrets with the newest key while Relay is running (`relay admin reencrypt`).

A secret is replaced only if it has not changed since it was read and the new key is not retired. A key is retired only
when no secret is encrypted with it.

A key's marker is its row in the database, which records whether the key is retired: see `relay.store.encryption.keys`.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.store.db.calls import Queryable, on
from relay.store.db.database import Database
from relay.store.db.errors import KeysRetired
from relay.store.encryption.keys import KeyMarker, registered_keys
from relay.store.encryption.vault import Vault

FIRST = UUID(int=0)
"""The cursor that precedes every secret's id."""

_RETIRED = "the first key in RELAY_SECRET_KEYS is retired: move the key that replaced it to the front of the list"


@dataclass(frozen=True, slots=True)
class ReencryptionBatch:
    """The result of one batch. `last` is the id to continue after, or None if no secrets were left."""

    last: UUID | None
    scanned: int
    reencrypted: int
    unreadable: tuple[UUID, ...]


@dataclass(frozen=True, slots=True)
class SecretUser:
    """An endpoint or source that uses a secret.

    `is_previous` marks a rotated secret that is still valid. `is_config` marks a secret in an endpoint's configuration
    or transformation, as opposed to its signing secret.
    """

    kind: str
    id: UUID
    tenant: str
    name: str
    is_previous: bool
    is_config: bool = False


@dataclass(frozen=True, slots=True)
class SecretCounts:
    """The number of stored secrets, by the key that encrypted them.

    `newest` and `older` count secrets whose key this process has. `unreadable` counts secrets whose key is missing.
    `unnamed` counts secrets whose key was not identified.
    """

    newest: int
    older: int
    unreadable: int
    unnamed: int = 0


@dataclass(frozen=True, slots=True)
class StoredKey:
    """The state of one encryption key from RELAY_SECRET_KEYS. `position` is its place in that list, starting at 1.

    `was_used` means that some process has used the key for encryption. `is_retired` means that it is no longer needed.
    """

    position: int
    fingerprint: str
    was_used: bool
    is_retired: bool


class Reencryption:
    """The steps of re-encryption. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, vault: Vault) -> None:
        self._database = database
        self._vault = vault

    async def count_secrets(self, *, identify_keys: bool = True, window: int = 1_000) -> SecretCounts:
        """Count the stored secrets by the key that encrypted them.

        Some secrets are stored without a key fingerprint. If `identify_keys` is set, decrypt those secrets in batches
        of `window` to determine their keys.
        """
        rows = await self._database.fetch("count_secrets_by_key")
        counts = Counter[bytes | None]({row["key_id"]: row["secrets"] for row in rows})
        unnamed = counts.pop(None, 0)
        if unnamed and identify_keys:
            counts.update(await self._identify_keys(window))
            unnamed = 0
        newest = counts.pop(self._vault.newest, 0)
        older = sum(counts.pop(key_id, 0) for key_id in self._vault.key_ids)
        return SecretCounts(newest, older, unreadable=counts.total(), unnamed=unnamed)

    async def _identify_keys(self, window: int) -> list[bytes | None]:
        """Identify the encryption key of each secret that was stored without a key fingerprint."""
        found: list[bytes | None] = []
        last = FIRST
        while True:
            rows = await self._database.fetch("secrets_without_key_id", last, window)
            if not rows:
                return found
            found += [self._vault.key_of(row["ciphertext"]) for row in rows]
            last = rows[-1]["id"]

    async def remaining(self, unreadable: Collection[UUID] = ()) -> int:
        """Count the secrets that are not encrypted with the newest key, excluding `unreadable`."""
        return await self._remaining(self._database, unreadable)

    async def reencrypt(self, after: UUID, limit: int) -> ReencryptionBatch:
        """Atomically re-encrypt up to `limit` secrets after the given id.

        A secret that changed concurrently is left for the next pass. Can raise `KeysRetired`.
        """
        rows = await self._database.fetch("secrets_under_other_keys", self._vault.newest, after, limit)
        unreadable, replacements = [], []
        for row in rows:
            key_id = self._vault.key_of(row["ciphertext"])
            if key_id is None:
                unreadable.append(row["id"])
            elif key_id == self._vault.newest:  # Only the fingerprint is missing.
                replacements.append((row["id"], row["ciphertext"], row["ciphertext"]))
            else:
                replacements.append((row["id"], row["ciphertext"], self._vault.reencrypt(row["ciphertext"])))
        written = await self._write(replacements) if replacements else 0
        return ReencryptionBatch(rows[-1]["id"] if rows else None, len(rows), written, tuple(unreadable))

    async def _write(self, replacements: Sequence[tuple[UUID, bytes, bytes]]) -> int:
        """Store (ID, old ciphertext, new ciphertext) triples, and return how many secrets got a new ciphertext."""
        async with self._database.transaction() as connection:
            # This lock keeps the newest key from being retired before the commit.
            markers = await on(connection).fetch("hold_key_marks", [self._vault.newest])
            if any(marker["is_retired"] for marker in markers):
                raise KeysRetired(_RETIRED)
            ids, old, new = zip(*replacements, strict=True)
            rows = await on(connection).fetch(
                "replace_ciphertexts", self._vault.newest, list(ids), list(old), list(new)
            )
        written = {row["id"] for row in rows}
        # A secret that only lacked its key's fingerprint keeps its ciphertext, and does not count.
        return sum(before is not after for secret_id, before, after in replacements if secret_id in written)

    async def retire(self, unreadable: Collection[UUID], lost: Collection[KeyMarker]) -> bool:
        """Atomically retire this process's older encryption keys and the permanently `lost` keys.

        Return False and change nothing if a secret that can be decrypted still uses an older key. Raise `KeysRetired`
        if the newest key is already retired, because no active key would remain.
        """
        async with self._database.transaction() as connection:
            await on(connection).execute("lock_key_marks")
            active_markers = await on(connection).fetch("hold_all_key_marks")
            if all(marker["key_id"] != self._vault.newest for marker in active_markers):
                raise KeysRetired(_RETIRED)
            if await self._remaining(connection, unreadable):
                return False
            # A marker is identified by its ciphertext.
            lost_ciphertexts = {marker.ciphertext for marker in lost}
            for marker in active_markers:
                is_older_key = marker["key_id"] in self._vault.key_ids and marker["key_id"] != self._vault.newest
                if marker["ciphertext"] in lost_ciphertexts or is_older_key:
                    await on(connection).execute("retire_key_mark", marker["ciphertext"])
                    await on(connection).execute("discard_shared_tokens")  # Delete the cached OAuth2 tokens.
        return True

    async def keys(self) -> tuple[StoredKey, ...]:
        is_retired_by_key = await registered_keys(self._database, self._vault)
        return tuple(
            StoredKey(
                position,
                key_id.hex(),
                was_used=key_id in is_retired_by_key,
                is_retired=is_retired_by_key.get(key_id, False),
            )
            for position, key_id in enumerate(self._vault.key_ids, 1)
        )

    async def has_users_without_key(self) -> bool:
        """Return whether any endpoint or source uses a secret that this process may be unable to decrypt."""
        rows = await self._database.fetch("secrets_under_unknown_keys", list(self._vault.key_ids))
        return bool(rows) and bool(await self.users([row["id"] for row in rows]))

    async def users(self, secret_ids: Collection[UUID]) -> tuple[SecretUser, ...]:
        """Return the endpoints and sources that still need these secrets."""
        return tuple(await self._database.fetch("users_of_secrets", list(secret_ids), into=SecretUser))

    async def sessions(self, names: Sequence[str]) -> int:
        """Count the sessions whose `application_name` starts with one of `names`."""
        counts = [await self._database.fetch_value("count_sessions_named", f"{name}%") for name in names]
        return sum(counts)

    async def _remaining(self, connection: Queryable, unreadable: Collection[UUID]) -> int:
        count: int = await on(connection).fetch_value(
            "count_secrets_under_other_keys", self._vault.newest, list(unreadable)
        )
        return count
