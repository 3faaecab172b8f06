"""Tests that Relay binds to a non-loopback address only when a credential exists."""

import pytest

from relay.app.installation import check_public_bind
from relay.process.errors import CannotRun
from relay.settings import BindAddress
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault, new_key
from tests.support.credentials import CredentialFactory

PUBLIC_HOSTS = ["0.0.0.0", "::", "192.0.2.1", "relay.example"]


async def test_public_bind_is_rejected_without_credentials(database: Database) -> None:
    credentials = CredentialFactory(database, Vault([new_key()]))
    for host in PUBLIC_HOSTS:
        with pytest.raises(CannotRun, match="relay keys create --local"):
            await check_public_bind(credentials.issuer, BindAddress(host, 8080))


async def test_public_bind_is_allowed_with_a_key(database: Database) -> None:
    credentials = CredentialFactory(database, Vault([new_key()]))
    await credentials.key("admin")
    for host in PUBLIC_HOSTS:
        await check_public_bind(credentials.issuer, BindAddress(host, 8080))


async def test_loopback_needs_no_credentials(database: Database) -> None:
    for host in ("127.0.0.1", "127.8.8.8", "::1", "localhost"):
        await check_public_bind(CredentialFactory(database, Vault([new_key()])).issuer, BindAddress(host, 8080))
