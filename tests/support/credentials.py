"""Create and revoke credentials directly in the store, with defaults for tests.

`bearer` and `signature_headers` build the request headers for a credential's secret.
"""

import hashlib
import hmac
import os
import time
from dataclasses import dataclass, replace
from typing import Any
from uuid import UUID, uuid4

from relay.domain import ids
from relay.domain.auth.credentials import Proof, Scope, SourceConfig
from relay.domain.auth.secret import Secret
from relay.domain.auth.tenants import TenantConfig
from relay.domain.endpoints.signing import SECRET_ENTROPY_BYTES, new_secret
from relay.domain.runtime import Runtime
from relay.domain.vendors.options import parse_options
from relay.gateway.ingest import IngestAuth
from relay.store.auth.credentials import CredentialStore
from relay.store.auth.portal import PortalSessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.auth.snapshot import CredentialReader
from relay.store.auth.tenants import TenantStore
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault
from relay.store.sources.sources import SourceStore
from relay.store.sources.vendors import VendorStore
from relay.web.auth.authenticator import Authenticator
from relay.web.auth.caller import CredentialCache
from relay.web.auth.customers import CustomerCache

TENANT = "acct_default"
MAX_UUID = UUID(int=(1 << 128) - 1)


def _new_id() -> UUID:
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))


def make_authenticator(database: Database, vault: Vault, runtime: Runtime, *, is_private: bool = True) -> Authenticator:
    """Build the authenticator the way the application does."""
    reader = CredentialReader(database, vault, monotonic=runtime.monotonic)
    cache = CredentialCache(reader.read, monotonic=runtime.monotonic, sleep=runtime.sleep, is_private=is_private)
    customers = CustomerCache(TenantStore(database).find_customers)
    return Authenticator(
        credential_cache=cache,
        customers=customers,
        portal_sessions=PortalSessions(database).read,
        signers=reader.signer,
        runtime=runtime,
    )


def make_senders(database: Database, vault: Vault, runtime: Runtime, *, is_private: bool = True) -> IngestAuth:
    """Build the authenticator for event senders."""
    authenticator = make_authenticator(database, vault, runtime, is_private=is_private)
    return IngestAuth(authenticator=authenticator, requests=SignedRequests(database))


def bearer(secret: str) -> tuple[str, str]:
    """Return the `Authorization` header for a secret."""
    return "Authorization", f"Bearer {secret}"


def signature_headers(source: str, secret: str, body: bytes, *, at: float | None = None) -> list[tuple[str, str]]:
    """Return the headers of a signed request. The signature is computed without Relay's code."""
    timestamp = str(int(time.time() if at is None else at))
    digest = hmac.new(secret.encode(), timestamp.encode() + b"." + body, hashlib.sha256).hexdigest()
    return [("Relay-Source", source), ("Relay-Timestamp", timestamp), ("Relay-Signature", f"v1={digest}")]


@dataclass(frozen=True, slots=True)
class IssuedCredential:
    """A credential with its secret."""

    id: UUID
    name: str
    secret: str


class CredentialFactory:
    """Manages the credentials in one database."""

    def __init__(self, database: Database, vault: Vault) -> None:
        self.issuer = CredentialStore(database, vault)
        self.sources = SourceStore(self.issuer)
        self.tenants = TenantStore(database)

    async def key(
        self, *scopes: str, tenant: str = TENANT, name: str | None = None, source: str | None = None
    ) -> IssuedCredential:
        """Create a key with these scopes, or with `admin` by default."""
        secret, key_id = new_secret(os.urandom(SECRET_ENTROPY_BYTES)), _new_id()
        name = name or f"key-{key_id.hex}"
        requested = [Scope(scope) for scope in scopes or ("admin",)]
        await self.issuer.create_key(
            tenant, key_id, name, requested, secret=secret, source=source, credentials_version=None
        )
        return IssuedCredential(key_id, name, secret.expose())

    async def vendor(self, provider, tenant):
        """Create a vendor source whose secret and URL token are both its name."""
        name = Secret(uuid4().hex)
        return await VendorStore(self.issuer, tenant, None).create(
            uuid4(), name.expose(), parse_options(provider, {}), url_token=name, secret=name, verify_token=None
        )

    async def source(
        self, *auth: str, tenant: str = TENANT, name: str | None = None, subject: str | None = None
    ) -> IssuedCredential:
        """Create a source with these authentication methods."""
        secret, source_id = new_secret(os.urandom(SECRET_ENTROPY_BYTES)), _new_id()
        name = name or f"source-{source_id.hex}"
        await self.sources.create_source(
            tenant,
            source_id,
            name,
            SourceConfig(tuple(Proof(proof) for proof in auth), subject),
            secret=secret,
            secret_id=_new_id(),
            is_operator=True,
            credentials_version=None,
        )
        return IssuedCredential(source_id, name, secret.expose())

    async def rotate(
        self, source: IssuedCredential, *, tenant: str = TENANT, overlap_seconds: float = 3600.0
    ) -> IssuedCredential:
        """Rotate a source's secret."""
        secret = new_secret(os.urandom(SECRET_ENTROPY_BYTES))
        await self.sources.rotate_source(
            tenant,
            source.id,
            secret=secret,
            secret_id=_new_id(),
            overlap_seconds=overlap_seconds,
            credentials_version=await self.version(),
        )
        return IssuedCredential(source.id, source.name, secret.expose())

    async def change(
        self, source: IssuedCredential, *auth: str, subject: str | None = None, tenant: str = TENANT
    ) -> IssuedCredential:
        """Replace a source's authentication methods."""
        secret, requested = new_secret(os.urandom(SECRET_ENTROPY_BYTES)), [Proof(proof) for proof in auth]
        proof = SourceConfig(tuple(each for each in Proof if each in requested), subject)
        _, is_new = await self.sources.change_source(
            tenant,
            source.id,
            lambda _: proof,
            secret=secret,
            secret_id=_new_id(),
            is_operator=True,
            credentials_version=await self.version(),
        )
        return IssuedCredential(source.id, source.name, secret.expose()) if is_new else source

    async def revoke(self, key: IssuedCredential, *, tenant: str = TENANT) -> None:
        await self.issuer.revoke_key(tenant, key.id, by_operator=True, credentials_version=await self.version())

    async def remove(self, source: IssuedCredential, *, tenant: str = TENANT) -> None:
        await self.sources.remove_source(tenant, source.id, credentials_version=await self.version())

    async def tenant(self, tenant: str, **settings: Any) -> str:
        """Create a tenant and return its id. The settings are those of `TenantConfig`."""
        await self.tenants.create(tenant, TenantConfig(tenant, **settings))
        return tenant

    async def version(self) -> int:
        """Return the current version of the credentials."""
        async with self.issuer.database.connection() as connection:
            version: int = await connection.fetchval("select credentials from versions")
        return version


async def set_strict_schemas(database, tenant, *, strict):
    await TenantStore(database).change(tenant, lambda config: replace(config, strict_schemas=strict))
