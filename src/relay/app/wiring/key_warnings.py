"""Warnings about encryption keys, for `relay doctor` and for service startup."""

from __future__ import annotations

import logging

from relay.app.installation import away
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.keys import marked
from relay.store.encryption.reencryption import Reencryption, StoredKey
from relay.store.encryption.vault import Vault

logger = logging.getLogger("relay")


async def key_notes(database: Database, vault: Vault, *, ask: bool) -> list[str]:
    """Return the actions that the operator should take on encryption keys. May raise `StoreUnavailable`.

    With `identify_keys`, secrets stored without a key id are decrypted to find their key, at 20 µs each.
    """
    reencryption = Reencryption(database, vault)
    sealed = await reencryption.sealed(ask=ask)
    marks = await marked(database, vault)
    notes = []
    if sealed.unreadable and await reencryption.has_users_without_key():
        what = f"{_secrets(sealed.unreadable)} encrypted with a key that is not in RELAY_SECRET_KEYS"
        notes.append(f"{what}. Run `relay keys reencrypt` to see what uses them.")
    behind = sealed.older + (sealed.unnamed if len(vault.key_ids) > 1 else 0)
    waiting = any(not is_retired for key_id, is_retired in marks.items() if key_id != vault.newest)
    if (behind or waiting) and not marks.get(vault.newest):
        notes.append(
            f"{_secrets(behind)} encrypted with an older key in RELAY_SECRET_KEYS. Restart every gateway and "
            "dispatcher with the newest key first, run `relay keys reencrypt`, then remove the older key."
        )
    if (retired := sum(marks.values())) and len(vault.key_ids) > 1:
        names = ", ".join(called(key) for key in await reencryption.keys() if key.is_retired)
        one = retired == 1
        which = f"{retired} of the {len(vault.key_ids)} keys in RELAY_SECRET_KEYS {'is' if one else 'are'} retired"
        notes.append(f"{which} ({names}). You can remove {'it' if one else 'them'}.")
    return notes


def called(key: StoredKey) -> str:
    """Identify a key by its position and a prefix of its fingerprint."""
    return f"key {key.position}, fingerprint {key.fingerprint[:8]}"


async def tell_of_keys(database: Database, vault: Vault) -> None:
    """Log the warnings at service startup. May raise `CannotRun`."""
    try:
        notes = await key_notes(database, vault, ask=False)
    except StoreUnavailable as fault:
        raise away(fault) from fault
    for note in notes:
        logger.warning("secret_keys", extra={"fields": {"detail": note}})


def _secrets(count: int) -> str:
    return f"{count:,} stored secret{' is' if count == 1 else 's are'}"
