"""Vaults with an old and a new key, and a re-encryption between them."""

from relay.operations.reencryption import ReencryptionResult, Reencryptor
from relay.store.db.database import Database
from relay.store.encryption.keys import MissingKeys, register_keys
from relay.store.encryption.reencryption import Reencryption
from relay.store.encryption.vault import Vault, new_key

OLD, NEW, LOST = new_key(), new_key(), new_key()
OLD_VAULT, NEW_VAULT, COMBINED_VAULT = Vault([OLD]), Vault([NEW]), Vault([NEW, OLD])
BATCH = 3


async def reencrypt(database: Database, vault: Vault = COMBINED_VAULT, *, give_up: bool = False) -> ReencryptionResult:
    """Run the re-encryption as the command does, in small batches."""
    lost = await register_keys(database, vault, allow_missing=MissingKeys.ALL if give_up else MissingKeys.SOME)
    return await Reencryptor(Reencryption(database, vault), lost, lambda *_: None, batch=BATCH).run(give_up=give_up)
