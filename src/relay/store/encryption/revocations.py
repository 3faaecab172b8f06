"""Store the fingerprints of a source's or an endpoint's revoked secrets. See `relay.domain.auth.revocations`.

They form one encrypted row of `secrets`, so a backup does not expose them to guessing, and they outlast a change of the
encryption key. Retention deletes the row with its owner's other secrets.
"""

from contextlib import suppress
from dataclasses import dataclass
from uuid import UUID

import msgspec

from relay.domain.auth.audit import AuditActor
from relay.domain.auth.revocations import SECRET, FieldPath, Revocations, SecretsByField
from relay.domain.auth.secret import Secret
from relay.store.db.calls import Connection, Queryable, on
from relay.store.encryption.keys import store_secret
from relay.store.encryption.vault import DecryptionFailed, Vault


@dataclass(frozen=True, slots=True)
class RevocationStore:
    """Storage for one owner's revocations. Record a change in its own transaction, which must lock the owner."""

    vault: Vault
    author: AuditActor | None
    tenant: str
    owner_id: UUID

    async def read(self, database: Queryable) -> Revocations:
        (row,) = await on(database).fetch("get_revocations", self.tenant, self.owner_id)
        return self._decrypt(row["ciphertext"]) or Revocations()

    async def record_rotation(self, connection: Connection, secret: Secret, overlap_seconds: float) -> None:
        """Record that `secret` is about to replace the owner's secret."""
        replaced = set()
        if not overlap_seconds:
            for row in await on(connection).fetch("list_valid_secrets", self.owner_id):
                with suppress(DecryptionFailed):  # Replacing a secret is the remedy for a lost key.
                    replaced.add(self.vault.decrypt(row["ciphertext"]))
        await self.record(connection, {SECRET: replaced}, {SECRET: {secret}})

    async def record(self, connection: Connection, replaced: SecretsByField, current: SecretsByField) -> None:
        if replaced == current:
            return
        (row,) = await on(connection).fetch("get_revocations", self.tenant, self.owner_id)
        if row["is_customer"]:  # A customer has no configuration file.
            return
        is_outside_apply = self.author is not None and not self.author.is_apply
        old = self._decrypt(row["ciphertext"])
        new = (old or Revocations()).after_change(replaced if is_outside_apply else {}, current)
        if new == old:
            return
        await on(connection).execute("delete_secret", row["id"])
        if new.fingerprints:
            document = msgspec.json.encode(list(new.fingerprints.items())).decode()
            await store_secret(connection, self.vault, row["id"], Secret(document))
            await on(connection).execute("keep_secret", row["id"])

    def _decrypt(self, ciphertext: bytes | None) -> Revocations | None:
        """Return the revocations, or None if their encryption key is lost."""
        if ciphertext is None:
            return Revocations()
        try:
            document = self.vault.decrypt(ciphertext).expose()
        except DecryptionFailed:
            return None
        return Revocations(dict(msgspec.json.decode(document, type=list[tuple[FieldPath, set[str]]])))
