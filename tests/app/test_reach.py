"""Tests that Relay binds to a non-loopback address only when a credential exists."""

from __future__ import annotations

import pytest

from relay.app.installation import check_reach
from relay.process.errors import CannotRun
from relay.settings import Bind
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault, new_key
from tests.support.administration import Administration

OPEN = ["0.0.0.0", "::", "192.0.2.1", "relay.example"]


async def test_without_credentials_an_open_address_is_refused(database: Database) -> None:
    made = Administration(database, Vault([new_key()]))
    for host in OPEN:
        with pytest.raises(CannotRun, match="relay keys create --local"):
            await check_reach(made.issuer, Bind(host, 8080))


async def test_with_a_key_it_is_not(database: Database) -> None:
    made = Administration(database, Vault([new_key()]))
    await made.key("admin")
    for host in OPEN:
        await check_reach(made.issuer, Bind(host, 8080))


async def test_loopback_needs_no_credentials(database: Database) -> None:
    for host in ("127.0.0.1", "127.8.8.8", "::1", "localhost"):
        await check_reach(Administration(database, Vault([new_key()])).issuer, Bind(host, 8080))
