"""Re-encrypt all stored secrets with the newest key (`relay admin reencrypt`).

An older key is then marked as retired, which means that no process can need it again. A key that has never been used is
not retired, because the operator may be about to switch to it.
"""

from collections.abc import Callable
from dataclasses import dataclass
from uuid import UUID

from relay.app.installation import Installation, database_errors
from relay.app.local_database import LogMessage
from relay.operations.database import ensure_database, require_database
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.db.database import CommitMode, Database
from relay.store.db.errors import KeysRetired, NotMigrated
from relay.store.db.migrate import check_migrated, reject_later_schema
from relay.store.encryption.keys import EncryptionKeyMismatch, KeyMarker, MissingKeys, register_keys, registered_keys
from relay.store.encryption.reencryption import FIRST, Reencryption, SecretUser, StoredKey

BATCH_SIZE = 200
"""Secrets per transaction. Each batch locks its rows for a few milliseconds."""

TIMEOUT_SECONDS = 10.0
MAX_PASSES = 20
"""The maximum number of passes over all secrets. Another pass is needed if a running process has meanwhile encrypted a
secret with an older key.
"""

SERVICES = ("relay gateway", "relay dispatcher")
"""The `application_name` prefixes of the services' connections."""

OnProgress = Callable[[int, int], None]
"""A callback that receives the number of secrets processed so far and the total number of secrets."""


@dataclass(frozen=True, slots=True)
class ReencryptionResult:
    """The result of re-encrypting all stored secrets."""

    reencrypted: int
    unreadable: tuple[SecretUser, ...]  # The endpoints and sources whose secrets no key can decrypt.
    unused: int  # The number of secrets that no key can decrypt and that nothing uses.
    lost: int  # The number of required keys that are missing from the configuration. Missing keys prevent startup.
    keys: tuple[StoredKey, ...] = ()  # The configured keys, in order.
    given_up: int = 0  # The number of missing keys that were retired and no longer prevent startup.

    @property
    def never_used(self) -> tuple[StoredKey, ...]:
        """The configured keys, other than the newest, that have never encrypted a secret."""
        return tuple(key for key in self.keys[1:] if not key.was_used)


async def reencrypt(
    settings: Settings, *, give_up: bool, on_progress: OnProgress, log: LogMessage
) -> ReencryptionResult:
    """Re-encrypt every secret with the newest key. May raise `CannotRun` or `SettingsError`.

    It is safe to interrupt, repeat or run concurrently. With `give_up`, Relay stops requiring lost keys, even though
    the secrets that they encrypted stay unreadable.
    """
    require_database(settings)
    async with (
        ensure_database(settings, log) as installation,
        # An older key may be dropped only after the new ciphertexts have reached the synchronous standbys.
        installation.database("relay keys", 1, commits=CommitMode.SERVER_DEFAULT, timeout=TIMEOUT_SECONDS) as database,
    ):
        with database_errors(NotMigrated, EncryptionKeyMismatch, KeysRetired):
            await check_migrated(database)
            await reject_later_schema(database)
            lost = await _register_keys(installation, database, give_up=give_up)
            store = Reencryption(database, installation.vault())
            return await Reencryptor(store, lost, on_progress).run(give_up=give_up)


async def _register_keys(installation: Installation, database: Database, *, give_up: bool) -> list[KeyMarker]:
    """Record the configured encryption keys in the database. Return the recorded keys that the configuration lacks.

    Raise `CannotRun` if a running gateway or dispatcher may lack the newest key.
    """
    vault = installation.vault()
    is_new_key = vault.newest not in await registered_keys(database, vault)
    if is_new_key and await Reencryption(database, vault).sessions(SERVICES):
        raise CannotRun(
            "The running gateways and dispatchers do not have the newest key, so they could not decrypt "
            "re-encrypted secrets. Restart all of them with the new key listed last in RELAY_SECRET_KEYS. "
            "Then restart them again with the new key listed first."
        )
    return await register_keys(database, vault, allow_missing=MissingKeys.ALL if give_up else MissingKeys.SOME)


class Reencryptor:
    """Re-encrypts a database's secrets in as many passes as needed.

    `lost` has the keys that the database has recorded but the configuration lacks.
    """

    def __init__(
        self, store: Reencryption, lost: list[KeyMarker], on_progress: OnProgress, batch: int = BATCH_SIZE
    ) -> None:
        self._store = store
        self._lost = lost
        self._on_progress = on_progress
        self._batch = batch
        self._reencrypted = 0

    async def run(self, *, give_up: bool = False) -> ReencryptionResult:
        """Re-encrypt the secrets in repeated passes until none uses an older key.

        Raise `CannotRun` if other processes keep encrypting with an older key. May also raise `KeysRetired`.
        """
        total = await self._store.remaining()
        for _ in range(MAX_PASSES):
            unreadable = await self._run_pass(total)
            users = await self._store.users(unreadable) if unreadable else ()
            # A lost key is retired on request, or if no endpoint or source uses an unreadable secret.
            given_up = self._lost if give_up or not users else []
            if await self._store.retire(unreadable, given_up):
                return ReencryptionResult(
                    reencrypted=self._reencrypted,
                    unreadable=users,
                    unused=len(unreadable) - len(users),
                    lost=len(self._lost) - len(given_up),
                    keys=await self._store.keys(),
                    given_up=len(given_up),
                )
        raise CannotRun(
            "Other processes are still encrypting secrets with another key. Restart every gateway and "
            "dispatcher with the newest key first in RELAY_SECRET_KEYS, then run this command again."
        )

    async def _run_pass(self, total: int) -> list[UUID]:
        """Make one pass over all secrets, and return the IDs of the secrets that no key can decrypt."""
        unreadable: list[UUID] = []
        cursor: UUID | None = FIRST  # The ID at which to continue, or None at the end.
        done = 0
        self._on_progress(done, total)
        while cursor is not None:
            batch = await self._store.reencrypt(cursor, self._batch)
            cursor = batch.last
            self._reencrypted += batch.reencrypted
            unreadable += batch.unreadable
            done += batch.scanned
            self._on_progress(done, max(total, done))
        return unreadable
