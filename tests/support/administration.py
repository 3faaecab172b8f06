"""Create and revoke credentials directly in the store, with defaults for tests.

`bearer` and `signature_headers` build the request headers for a credential's secret.
"""

from __future__ import annotations

import hashlib
import hmac
import os
import time
from dataclasses import dataclass
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.credentials import Proof, Scope, SourceProof
from relay.domain.endpoints.signing import SECRET_ENTROPY_BYTES, new_secret
from relay.domain.runtime import Ambient
from relay.gateway import Senders
from relay.store.auth.credentials import Issuer
from relay.store.auth.signed_requests import SignedRequests
from relay.store.auth.snapshot import CredentialReader
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault
from relay.web.auth.authenticator import Prover
from relay.web.auth.caller import Register

TENANT = "acct_default"
FAR = UUID(int=(1 << 128) - 1)


def _new_id() -> UUID:
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))


def prover_of(database: Database, vault: Vault, ambient: Ambient, *, is_private: bool = True) -> Prover:
    """Build the authenticator the way the application does."""
    reader = CredentialReader(database, vault, monotonic=ambient.monotonic)
    register = Register(reader.read, monotonic=ambient.monotonic, is_private=is_private)
    return Prover(register=register, signers=reader.signer, ambient=ambient)


def senders_of(database: Database, vault: Vault, ambient: Ambient, *, is_private: bool = True) -> Senders:
    """Build the authenticator for event senders."""
    prover = prover_of(database, vault, ambient, is_private=is_private)
    return Senders(prover=prover, requests=SignedRequests(database))


def bearer(secret: str) -> tuple[str, str]:
    """Return the `Authorization` header for a secret."""
    return "Authorization", f"Bearer {secret}"


def signed(source: str, secret: str, body: bytes, *, at: float | None = None) -> list[tuple[str, str]]:
    """Return the headers of a signed request. The signature is computed without Relay's code."""
    timestamp = str(int(time.time() if at is None else at))
    code = hmac.new(secret.encode(), timestamp.encode() + b"." + body, hashlib.sha256).hexdigest()
    return [("Relay-Source", source), ("Relay-Timestamp", timestamp), ("Relay-Signature", f"v1={code}")]


@dataclass(frozen=True, slots=True)
class Made:
    """A credential with its secret."""

    id: UUID
    name: str
    secret: str


class Administration:
    """Manages the credentials in one database."""

    def __init__(self, database: Database, vault: Vault) -> None:
        self.issuer = Issuer(database, vault)

    async def key(self, *scopes: str, tenant: str = TENANT, name: str | None = None, source: str | None = None) -> Made:
        """Create a key with these scopes, or with `admin` by default."""
        secret, key_id = new_secret(os.urandom(SECRET_ENTROPY_BYTES)), _new_id()
        name = name or f"key-{key_id.hex}"
        wanted = [Scope(scope) for scope in scopes or ("admin",)]
        await self.issuer.create_key(tenant, key_id, name, wanted, secret=secret, source=source, seen=None)
        return Made(key_id, name, secret.expose())

    async def source(
        self, *auth: str, tenant: str = TENANT, name: str | None = None, subject: str | None = None
    ) -> Made:
        """Create a source with these authentication methods."""
        secret, source_id = new_secret(os.urandom(SECRET_ENTROPY_BYTES)), _new_id()
        name = name or f"source-{source_id.hex}"
        await self.issuer.create_source(
            tenant,
            source_id,
            name,
            SourceProof(tuple(Proof(proof) for proof in auth), subject),
            secret=secret,
            secret_id=_new_id(),
            for_all=True,
            seen=None,
        )
        return Made(source_id, name, secret.expose())

    async def rotate(self, source: Made, *, tenant: str = TENANT, overlap_seconds: float = 3600.0) -> Made:
        """Rotate a source's secret."""
        secret = new_secret(os.urandom(SECRET_ENTROPY_BYTES))
        await self.issuer.rotate_source(
            tenant,
            source.id,
            secret=secret,
            secret_id=_new_id(),
            overlap_seconds=overlap_seconds,
            seen=await self.version(),
        )
        return Made(source.id, source.name, secret.expose())

    async def change(self, source: Made, *auth: str, subject: str | None = None, tenant: str = TENANT) -> Made:
        """Replace a source's authentication methods."""
        secret, wanted = new_secret(os.urandom(SECRET_ENTROPY_BYTES)), [Proof(proof) for proof in auth]
        proof = SourceProof(tuple(each for each in Proof if each in wanted), subject)
        _, is_new = await self.issuer.change_source(
            tenant,
            source.id,
            lambda _: proof,
            secret=secret,
            secret_id=_new_id(),
            for_all=True,
            seen=await self.version(),
        )
        return Made(source.id, source.name, secret.expose()) if is_new else source

    async def revoke(self, key: Made, *, tenant: str = TENANT) -> None:
        await self.issuer.revoke_key(tenant, key.id, by_operator=True, seen=await self.version())

    async def remove(self, source: Made, *, tenant: str = TENANT) -> None:
        await self.issuer.remove_source(tenant, source.id, seen=await self.version())

    async def tenant(self, tenant: str) -> str:
        """Create a tenant and return its id."""
        await self.issuer.create_tenant(tenant, tenant, seen=await self.version())
        return tenant

    async def version(self) -> int:
        """Return the current version of the credentials."""
        async with self.issuer._database.connection() as connection:
            version: int = await connection.fetchval("select credentials from versions")
        return version
