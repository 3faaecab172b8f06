"""Tests for creating an API key directly in the database."""

import asyncpg
import pytest

from relay.domain.auth.credentials import Scope
from relay.operations.local_key import create_local_key
from relay.process.errors import CannotRun
from relay.settings import read
from relay.store.encryption.vault import new_key
from tests.support.credentials import TENANT

KEY = new_key().expose()


async def test_local_key_creation_is_audited(database_dsn: str) -> None:
    settings = read({"DATABASE_URL": database_dsn, "RELAY_SECRET_KEYS": KEY})
    key, _ = await create_local_key(settings, name="first", scopes=[Scope.ADMIN], tenant=TENANT, log=lambda _: None)
    connection = await asyncpg.connect(database_dsn)
    try:
        (entry,) = await connection.fetch("select actor, action, subject, name from audit")
    finally:
        await connection.close()
    assert tuple(entry) == ("local", "key.create", f"key_{key.id.hex}", "first")


@pytest.mark.parametrize(
    ("refused", "name", "scope", "tenant"),
    [
        ("admin", "first", Scope.INGEST, TENANT),
        ("admin", "first", Scope.READ, TENANT),
        ("acct_missing", "first", Scope.ADMIN, "acct_missing"),
    ],
)
async def test_invalid_local_key_gives_one_line_error(
    shared_dsn: str, refused: str, name: str, scope: Scope, tenant: str
) -> None:
    settings = read({"DATABASE_URL": shared_dsn, "RELAY_SECRET_KEYS": KEY})
    with pytest.raises(CannotRun, match=refused) as error:
        await create_local_key(settings, name=name, scopes=[scope], tenant=tenant, log=lambda _: None)
    assert "\n" not in str(error.value)


async def test_duplicate_key_name_is_rejected(database_dsn: str) -> None:
    settings = read({"DATABASE_URL": database_dsn, "RELAY_SECRET_KEYS": KEY})
    await create_local_key(settings, name="first", scopes=[Scope.ADMIN], tenant=TENANT, log=lambda _: None)
    with pytest.raises(CannotRun, match="'first'"):
        await create_local_key(settings, name="first", scopes=[Scope.READ], tenant=TENANT, log=lambda _: None)
