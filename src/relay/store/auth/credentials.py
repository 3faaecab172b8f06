"""Create, change and revoke tenants, sources and API keys.

Outside an apply, every change first increments a counter, the credentials version. This serializes the changes and
stops other processes from accepting a revoked credential. When this module raises one of its exceptions, nothing has
been changed.

The first credential must be an admin key, which can create other keys. A tenant's last admin key cannot be revoked.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Collection, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

import asyncpg
import msgspec

from relay.domain import ids
from relay.domain.auth.audit import AuditAction, AuditActor, FieldChange, source_changes
from relay.domain.auth.credentials import ADMIN_SCOPES, Proof, Scope, SourceConfig, hash_secret
from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import Activity, LastDuplicate, LastEvent, LastRejection, NotKept, Rejected
from relay.domain.endpoints.source_link import VendorSecret
from relay.domain.vendors.rejections import MAX_DAYS
from relay.store.auth import audit
from relay.store.auth.versions import bump_credentials, exclude_applies, require_unchanged
from relay.store.db.calls import Connection, Queryable, on, read_row
from relay.store.db.database import Database, set_lock_timeout
from relay.store.db.errors import NameTaken, NoSuchTenant
from relay.store.db.shared_transaction import current_shared
from relay.store.encryption.keys import store_secret
from relay.store.encryption.vault import Vault
from relay.store.endpoints.rows import read_transport
from relay.store.history.signals import delete_tenant_signals
from relay.store.sources.source_rows import SourceRow, read_source, read_vendor_secrets
from relay.transports.registry import DRIVERS


class AdminKeyRequired(Exception):
    """No credentials exist yet, and the first one must be an admin key, which can create other keys."""


class NotFirstCredential(Exception):
    """The installation has, or once had, a credential."""


class LastAdminKey(Exception):
    """Revoking this key would leave the tenant without an admin key, which it needs to create keys."""


class OperatorKeyProtected(Exception):
    """Only an operator can revoke an operator key."""


class NoSuchKey(Exception):
    """The tenant has no key with that id."""


class NoSuchSource(Exception):
    """The tenant has no source with that name or id."""


class NoSuchPullEndpoint(Exception):
    """The tenant has no pull endpoint with that id."""


class TenantInUse(Exception):
    """The tenant still has endpoints, sources or keys."""


class SourceNotBearer(Exception):
    """The source does not use bearer authentication, so it cannot have keys."""


class OperatorRequired(Exception):
    """Only an operator can set a client certificate subject, because subjects are unique across tenants."""


class SourceHasKeys(Exception):
    """Bearer authentication cannot be turned off while the source has keys."""


class NoSecret(Exception):
    """The source authenticates only with a certificate, so it has no secret to rotate."""


@dataclass(frozen=True, slots=True)
class KeyRow:
    """An API key without its secret. `source` is the name of the source that it authenticates, if any."""

    id: UUID
    tenant: str
    name: str
    scopes: tuple[Scope, ...]
    source: str | None
    created_at: datetime
    expires_at: datetime | None
    endpoint: UUID | None = None
    last_used_at: datetime | None = None


class CredentialStore:
    """Storage for tenants, sources and API keys.

    Methods that write take `credentials_version`: the version that the caller was authenticated against, or None to
    skip the check. They raise `CredentialsChanged` if that version is outdated, `ApplyInProgress` during an apply,
    and `NoSuchTenant` for an unknown tenant.
    """

    def __init__(self, database: Database, vault: Vault, author: AuditActor | None = None) -> None:
        self._database = database
        self.vault = vault
        self._author = author

    def with_author(self, author: AuditActor) -> CredentialStore:
        """Return a copy that attributes its changes to `author` in the audit log."""
        return CredentialStore(self._database, self.vault, author)

    async def create_key(  # noqa: PLR0913 - one argument per column
        self,
        tenant: str,
        key_id: UUID,
        name: str,
        scopes: Collection[Scope],
        *,
        secret: Secret,
        source: str | None = None,
        expires_at: datetime | None = None,
        endpoint: UUID | None = None,
        credentials_version: int | None,
        first: bool = False,
    ) -> KeyRow:
        """Create a key. Raise `AdminKeyRequired`, `NameTaken`, `NoSuchSource`, `SourceNotBearer`,
        `NoSuchPullEndpoint` or `OlderProcessRunning` on failure. With `first`, also raise `NotFirstCredential`.
        """
        async with self.change_transaction(tenant, credentials_version) as connection:
            if first and await on(connection).fetch_value("has_had_credential"):
                raise NotFirstCredential
            if not ADMIN_SCOPES & set(scopes) and await on(connection).fetch_value("is_open"):
                raise AdminKeyRequired
            if endpoint is not None:
                found = await on(connection).fetch_one("get_endpoint", tenant, endpoint)
                if found is None or not DRIVERS[read_transport(found)].is_pulled:
                    raise NoSuchPullEndpoint
            source_id = None if source is None else await _source_for_key(connection, tenant, source)
            row = await _write_unique(
                connection,
                "insert_key",
                key_id,
                tenant,
                name,
                [str(scope) for scope in Scope if scope in scopes],
                source_id,
                hash_secret(secret.expose()),
                expires_at,
                endpoint,
            )
            details = {"scopes": row["scopes"], "source": source}
            if endpoint is not None:
                details["endpoint"] = ids.write(ids.ENDPOINT, endpoint)
            if expires_at is not None:
                details["expires_at"] = expires_at.isoformat()
            await self.audit(connection, tenant, AuditAction.KEY_CREATE, ids.write(ids.KEY, key_id), name, details)
        return read_row(row, KeyRow, source=source)

    async def keys(self, tenant: str, *, before: UUID, limit: int) -> list[KeyRow]:
        """List the tenant's keys older than `before`, newest first."""
        return await self._database.fetch("list_keys", tenant, before, limit, into=KeyRow)

    async def key(self, tenant: str, key_id: UUID) -> KeyRow | None:
        return await self._database.fetch_one("get_key", tenant, key_id, into=KeyRow)

    async def mark_keys_used(self, digests: Sequence[bytes]) -> None:
        """Set `last_used_at` on the keys with these secrets. The credentials version stays the same."""
        await self._database.execute("mark_keys_used", digests)

    async def revoke_key(self, tenant: str, key_id: UUID, *, by_operator: bool, credentials_version: int) -> None:
        """Revoke a key. Raise `NoSuchKey`, `OperatorKeyProtected` or `LastAdminKey` on failure."""
        async with self.change_transaction(tenant, credentials_version) as connection:
            key = await on(connection).fetch_one("revoke_key", tenant, key_id)
            if key is None:
                raise NoSuchKey
            if Scope.OPERATOR in key["scopes"] and not by_operator:
                # A caller cannot revoke a key with more permissions than its own.
                raise OperatorKeyProtected
            if ADMIN_SCOPES & set(key["scopes"]) and not await on(connection).fetch_value("has_admin_key", tenant):
                raise LastAdminKey
            await self.audit(connection, tenant, AuditAction.KEY_REVOKE, ids.write(ids.KEY, key_id), key["name"])

    async def create_source(
        self,
        tenant: str,
        source_id: UUID,
        name: str,
        config: SourceConfig,
        *,
        secret: Secret | None,
        secret_id: UUID,
        is_operator: bool,
        credentials_version: int | None,
    ) -> SourceRow:
        """Create a source and store its secret: hashed for bearer authentication, and encrypted for HMAC.

        If there are several tenants, only an operator can set a certificate subject. Raise `AdminKeyRequired`,
        `NameTaken` or `OperatorRequired` on failure.
        """
        async with self.change_transaction(tenant, credentials_version) as connection:
            if await on(connection).fetch_value("is_open"):
                raise AdminKeyRequired
            await _check_certificate_subject(connection, config.certificate_subject, is_operator=is_operator)
            sha256, encrypted_id = await self._store_secret(connection, config.auth, secret, secret_id)
            row = await _write_unique(
                connection,
                "insert_source",
                source_id,
                tenant,
                name,
                [str(each) for each in config.auth],
                config.certificate_subject,
                sha256,
                encrypted_id,
                config.type_from,
            )
            details = {field: row[field] for field in ("auth", "certificate_subject", "type_from")}
            await self.audit(
                connection, tenant, AuditAction.SOURCE_CREATE, ids.write(ids.SOURCE, source_id), name, details
            )
        return read_source(row, self.vault)

    async def sources(self, tenant: str, *, before: UUID, limit: int) -> list[SourceRow]:
        """List the tenant's sources older than `before`, newest first."""
        rows = await self._database.fetch("list_sources", tenant, before, limit)
        return [read_source(row, self.vault) for row in rows]

    async def vendor_secrets(self, tenant: str) -> dict[str, VendorSecret]:
        """Return the tenant's vendor sources by name."""
        return read_vendor_secrets(await self._database.fetch("list_vendor_secrets", tenant), self.vault)

    async def source_replaced_at(self, tenant: str, name: str) -> datetime | None:
        """Return the time before which another account's secret accepted the source's events, if there is one."""
        replaced_at: datetime | None = await self._database.fetch_value("source_replaced_at", tenant, name)
        return replaced_at

    async def find_source_id(self, tenant: str, name: str) -> UUID | None:
        found: UUID | None = await self._database.fetch_value("find_source", tenant, name)
        return found

    async def has_source(self, tenant: str, name: str) -> bool:
        return await self._database.fetch_one("find_source", tenant, name) is not None

    async def source(self, tenant: str, source_id: UUID) -> SourceRow:
        """Return a source, or raise `NoSuchSource`."""
        return await self.fetch_source(self._database, tenant, source_id)

    async def fetch_source(self, connection: Queryable, tenant: str, source_id: UUID) -> SourceRow:
        row = await on(connection).fetch_one("get_source", tenant, source_id)
        if row is None:
            raise NoSuchSource
        return read_source(row, self.vault)

    async def record_activity(self, activity: Collection[tuple[UUID, Activity]]) -> set[UUID]:
        """Store up to one record of each kind per vendor source, and return the sources skipped as locked."""
        source_ids = list({source_id for source_id, _ in activity})
        encoded = {(source_id, type(record)): msgspec.json.encode(record).decode() for source_id, record in activity}
        kinds = (LastEvent, LastDuplicate, LastRejection, NotKept, Rejected)
        columns = [[encoded.get((each, kind)) for each in source_ids] for kind in kinds]
        rows = await self._database.fetch("record_source_activity", source_ids, *columns, MAX_DAYS)
        return {row["id"] for row in rows}

    async def change_source(
        self,
        tenant: str,
        source_id: UUID,
        decide: Callable[[SourceRow], SourceConfig],
        *,
        secret: Secret,
        secret_id: UUID,
        is_operator: bool,
        credentials_version: int,
    ) -> tuple[SourceRow, bool]:
        """Change a source's settings to the ones that `decide` returns for it.

        Return the source, and whether the change needed a new secret. In that case, `secret` replaces all earlier
        secrets.

        Raise `NoSuchSource`, `NameTaken`, `OperatorRequired`, `SourceHasKeys` or any error from `decide`.
        """
        async with self.change_transaction(tenant, credentials_version) as connection:
            source = await self.fetch_source(connection, tenant, source_id)
            desired = decide(source)
            changes, is_new = source_changes(source.config, desired), desired.needs_new_secret(source.config)
            if not changes:
                return source, False
            if desired.certificate_subject != source.certificate_subject:
                await _check_certificate_subject(connection, desired.certificate_subject, is_operator=is_operator)
            if Proof.BEARER not in desired.auth and await on(connection).fetch_value(
                "has_keys_of_source", tenant, source_id
            ):
                raise SourceHasKeys
            stored = await self._store_secret(connection, desired.auth, secret if is_new else None, secret_id)
            row = await _write_unique(
                connection,
                "change_source",
                tenant,
                source_id,
                [str(proof) for proof in desired.auth],
                desired.certificate_subject,
                is_new,
                *stored,
                desired.type_from,
            )
            subject = ids.write(ids.SOURCE, source_id)
            await self.audit(
                connection,
                tenant,
                AuditAction.SOURCE_CHANGE,
                subject,
                source.name,
                {"new_secret": is_new},
                changes=changes,
            )
        return read_source(row, self.vault), is_new

    async def rotate_source(
        self,
        tenant: str,
        source_id: UUID,
        *,
        secret: Secret,
        secret_id: UUID,
        overlap_seconds: float,
        credentials_version: int,
    ) -> SourceRow:
        """Activate a new secret. The previous one stays valid for `overlap_seconds`.

        Raise `NoSuchSource` or `NoSecret` on failure.
        """
        async with self.change_transaction(tenant, credentials_version) as connection:
            source = await self.fetch_source(connection, tenant, source_id)
            if not source.has_secret:
                raise NoSecret
            sha256, encrypted_id = await self._store_secret(connection, source.auth, secret, secret_id)
            row = await on(connection).fetch_one(
                "rotate_source", tenant, source_id, sha256, encrypted_id, overlap_seconds
            )
            assert row is not None, "credential changes are serialized"
            subject = ids.write(ids.SOURCE, source_id)
            await self.audit(connection, tenant, AuditAction.SOURCE_ROTATE, subject, source.name)
        return read_source(row, self.vault)

    async def remove_source(self, tenant: str, source_id: UUID, *, credentials_version: int) -> None:
        """Remove a source with its rejections, and revoke its keys. Raise `NoSuchSource` if it does not exist."""
        async with self.change_transaction(tenant, credentials_version) as connection:
            name = await on(connection).fetch_value("remove_source", tenant, source_id)
            if name is None:
                raise NoSuchSource
            await on(connection).execute("delete_rejections_of_source", source_id)
            keys = await on(connection).fetch("revoke_keys_of_source", tenant, source_id)
            details = {"keys": sorted(key["name"] for key in keys)}
            subject = ids.write(ids.SOURCE, source_id)
            await self.audit(connection, tenant, AuditAction.SOURCE_REMOVE, subject, name, details)

    async def remove_tenant(self, tenant: str, *, credentials_version: int) -> None:
        """Remove a tenant. Raise `TenantInUse` if it still has endpoints, sources or keys."""
        async with self.change_transaction(tenant, credentials_version, lock_tenant=True) as connection:
            if await on(connection).fetch_value("remove_tenant", tenant) is None:
                raise TenantInUse
            await delete_tenant_signals(connection, tenant)
            await self.audit(connection, tenant, AuditAction.TENANT_REMOVE, tenant)

    async def is_open(self) -> bool:
        """Return whether no credentials exist, in which case all callers are anonymous."""
        return bool(await self._database.fetch_value("is_open"))

    async def has_had_credential(self) -> bool:
        return bool(await self._database.fetch_value("has_had_credential"))

    async def is_active_key(self, secret: Secret) -> bool:
        return bool(await self._database.fetch_value("is_active_key", hash_secret(secret.expose())))

    async def is_shared(self) -> bool:
        """Return whether the installation has more than one tenant."""
        return bool(await self._database.fetch_value("is_shared"))

    async def require_unchanged(self, credentials_version: int, tenants: Collection[str] | None) -> None:
        """Let the shared transaction commit only if no other one changes these tenants' credentials."""
        async with self._database.connection() as connection:
            await require_unchanged(connection, credentials_version, tenants)

    async def wait_for_apply(self, tenant: str) -> None:
        await exclude_applies(self._database, tenant, None)

    @asynccontextmanager
    async def change_transaction(
        self, tenant: str | None, credentials_version: int | None, *, lock_tenant: bool = False
    ) -> AsyncIterator[Connection]:
        async with self._database.transaction() as connection:
            if tenant is not None:
                await exclude_applies(connection, tenant, credentials_version)
            if lock_tenant:
                # Lock the tenant before the versions row, in the same order as other writers. The next statement then
                # sees anything they created.
                await on(connection).execute("lock_tenant", tenant)
            await bump_credentials(connection, credentials_version)
            if tenant is not None and not await on(connection).fetch_value("has_tenant", tenant):
                raise NoSuchTenant
            yield connection

    async def audit(
        self,
        connection: Connection,
        tenant: str,
        action: AuditAction,
        subject: str,
        name: str | None = None,
        details: Mapping[str, object] | None = None,
        *,
        changes: Sequence[FieldChange] = (),
    ) -> None:
        await audit.append(
            connection, self._author, tenant, action, subject, name=name, changes=changes, details=details
        )

    async def _store_secret(
        self, connection: Connection, auth: Collection[Proof], secret: Secret | None, secret_id: UUID
    ) -> tuple[bytes | None, UUID | None]:
        """Prepare a source's secret for its authentication methods, and return (hash, encrypted secret's id).

        Bearer authentication needs the hash. HMAC needs the secret itself, which is stored encrypted.
        """
        if secret is None:
            return None, None
        encrypted_id = None
        if Proof.HMAC in auth:
            await store_secret(connection, self.vault, secret_id, secret)
            encrypted_id = secret_id
        return hash_secret(secret.expose()) if Proof.BEARER in auth else None, encrypted_id


async def _check_certificate_subject(connection: Connection, subject: str | None, *, is_operator: bool) -> None:
    if subject is not None and not is_operator and await on(connection).fetch_value("is_shared"):
        raise OperatorRequired
    if subject is not None and not current_shared():
        await set_lock_timeout(connection)  # Do not hold the versions row while an apply claims the same subject.


async def _source_for_key(connection: Connection, tenant: str, name: str) -> UUID:
    row = await on(connection).fetch_one("find_source", tenant, name)
    if row is None:
        raise NoSuchSource
    if Proof.BEARER not in row["auth"]:
        raise SourceNotBearer
    source_id: UUID = row["id"]
    return source_id


async def _write_unique(connection: Connection, statement: str, *arguments: object) -> asyncpg.Record:
    try:
        row = await on(connection).fetch_one(statement, *arguments)
    except asyncpg.UniqueViolationError as error:
        raise NameTaken(error.constraint_name or "") from error
    assert row is not None, "expected one row, got none"
    return row
