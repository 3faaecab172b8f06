"""Store the fields that each entry had in its last apply, and the fingerprints of its secrets.

An endpoint's applied fields are read with the endpoint. An owner's fingerprints form one encrypted row of `secrets`, as
its revocations do. Retention deletes the row with the owner's other secrets.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

import msgspec

from relay.domain.auth.applied_secrets import AppliedSecrets
from relay.domain.auth.revocations import FieldPath, SecretsByField
from relay.domain.auth.secret import Secret
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.encryption.keys import store_secret
from relay.store.encryption.vault import Vault
from relay.store.sources.source_rows import readable_secret

AUDIT_WINDOW = 20_000
"""How many of a tenant's newest audit entries are searched for changes."""


@dataclass(frozen=True, slots=True)
class LastChanges:
    """Whether an apply made the last change of a field, by the resource's public ID and the field's name.

    If `since` is set, earlier changes are unknown.
    """

    is_by_apply: dict[tuple[str, str], bool]
    since: datetime | None

    def may_be_outside(self, subject: str, created_at: datetime, field: str) -> bool:
        """Return whether the field's last change was made outside an apply, or is too old to tell."""
        if (subject, field) in self.is_by_apply:
            return not self.is_by_apply[subject, field]
        return self.since is not None and created_at < self.since


@dataclass(frozen=True, slots=True)
class AppliedStore:
    """The record of one tenant's applies."""

    database: Database
    vault: Vault
    tenant: str

    async def settings_fields(self) -> frozenset[str]:
        return frozenset(await self.database.fetch_value("get_applied_settings", self.tenant) or ())

    async def source_fields(self) -> dict[str, frozenset[str]]:
        """Return the applied fields by the source's name. Sources without any are left out."""
        rows = await self.database.fetch("list_applied_source_fields", self.tenant)
        return {row["name"]: frozenset(row["applied_fields"]) for row in rows}

    async def secrets(self, owner_id: UUID) -> AppliedSecrets:
        (row,) = await self.database.fetch("get_applied_secrets", owner_id)
        return self._decrypt(row["ciphertext"])

    async def last_changes(self, window: int = AUDIT_WINDOW) -> LastChanges:
        rows = await self.database.fetch("list_last_changes", self.tenant, window)
        is_by_apply = {(row["subject"], row["field"]): row["is_by_apply"] for row in rows if row["subject"]}
        return LastChanges(is_by_apply, rows[0]["since"])

    async def record_settings(self, fields: Sequence[str]) -> None:
        await self.database.execute("set_applied_settings", self.tenant, fields)

    async def record_source(self, name: str, fields: Sequence[str] | None, secrets: SecretsByField) -> None:
        """Replace the source's applied fields unless `fields` is None, and add to its applied secrets."""
        async with self.database.transaction() as connection:
            source_id = await on(connection).fetch_value("set_applied_source_fields", self.tenant, name, fields)
            await self._add_secrets(connection, source_id, secrets)

    async def record_endpoint(self, name: str, fields: Sequence[str] | None, secrets: SecretsByField) -> None:
        """Replace the endpoint's applied fields unless `fields` is None, and add to its applied secrets."""
        async with self.database.transaction() as connection:
            endpoint_id = await on(connection).fetch_value("set_applied_endpoint_fields", self.tenant, name, fields)
            await self._add_secrets(connection, endpoint_id, secrets)

    async def _add_secrets(self, connection: Connection, owner_id: UUID | None, secrets: SecretsByField) -> None:
        """Store the fingerprints of a locked owner. `owner_id` is None if it was removed meanwhile."""
        if owner_id is None or not secrets:
            return
        (row,) = await on(connection).fetch("get_applied_secrets", owner_id)
        applied = self._decrypt(row["ciphertext"]).after_apply(secrets)
        document = msgspec.json.encode(list(applied.fingerprints.items())).decode()
        await on(connection).execute("delete_secret", row["id"])
        await store_secret(connection, self.vault, row["id"], Secret(document))
        await on(connection).execute("keep_secret", row["id"])

    def _decrypt(self, ciphertext: bytes | None) -> AppliedSecrets:
        """Return the fingerprints. There are none if their encryption key is lost."""
        document = readable_secret(self.vault, ciphertext)
        if document is None:
            return AppliedSecrets()
        return AppliedSecrets(dict(msgspec.json.decode(document.expose(), type=list[tuple[FieldPath, set[str]]])))
