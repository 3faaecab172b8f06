"""Warnings about encryption keys, for `relay doctor` and for service startup."""

import logging

from relay.app.installation import database_errors
from relay.domain.plurals import count_of, inflect
from relay.store.db.database import Database
from relay.store.encryption.keys import registered_keys
from relay.store.encryption.reencryption import Reencryption, StoredKey
from relay.store.encryption.vault import Vault

logger = logging.getLogger("relay")


async def key_warnings(database: Database, vault: Vault, *, identify_keys: bool) -> list[str]:
    """Return warnings about encryption keys that need the operator's attention. May raise `StoreUnavailable`.

    With `identify_keys`, decrypt each secret that was stored without a key ID to find out which key it uses.

    A key is retired once `relay admin reencrypt` has moved its secrets to the newest key.
    """
    reencryption = Reencryption(database, vault)
    # Identifying a key by decryption takes about 20 µs per secret.
    counts = await reencryption.count_secrets(identify_keys=identify_keys)
    retired_by_key = await registered_keys(database, vault)
    warnings = []
    if counts.unreadable and await reencryption.has_users_without_key():
        problem = f"{_secrets(counts.unreadable)} encrypted with a key that is not in RELAY_SECRET_KEYS"
        warnings.append(f"{problem}. Run `relay admin reencrypt` to list the affected endpoints and sources.")
    # `unnamed` counts the secrets whose key was not identified. If there are several keys, they may use an older one.
    outdated = counts.older + (counts.unnamed if len(vault.key_ids) > 1 else 0)
    has_active_old_key = any(not is_retired for key_id, is_retired in retired_by_key.items() if key_id != vault.newest)
    if (outdated or has_active_old_key) and not retired_by_key.get(vault.newest):
        warnings.append(
            f"{_secrets(outdated)} encrypted with an older key in RELAY_SECRET_KEYS. Restart every gateway and "
            "dispatcher with the newest key first, run `relay admin reencrypt`, then remove the older key."
        )
    retired = sum(1 for is_retired in retired_by_key.values() if is_retired)
    if retired and len(vault.key_ids) > 1:
        names = ", ".join(describe_key(key) for key in await reencryption.keys() if key.is_retired)
        verb, pronoun = inflect(retired, "is", "are"), inflect(retired, "it", "them")
        subject = f"{retired} of the {len(vault.key_ids)} keys in RELAY_SECRET_KEYS"
        warnings.append(f"{subject} {verb} retired ({names}). You can remove {pronoun}.")
    return warnings


def describe_key(key: StoredKey) -> str:
    return f"key {key.position}, fingerprint {key.fingerprint[:8]}"


async def log_key_warnings(database: Database, vault: Vault) -> None:
    """Log the warnings at service startup. May raise `CannotRun`."""
    with database_errors():
        warnings = await key_warnings(database, vault, identify_keys=False)
    for message in warnings:
        logger.warning("secret_keys", extra={"fields": {"detail": message}})


def _secrets(count: int) -> str:
    return count_of(count, "stored secret is", "stored secrets are")
