"""Tests for `RELAY_INITIAL_API_KEY`."""

import asyncio

import httpx
import pytest

from relay.app.initial_key import InitialKey, create_initial_key
from relay.domain.auth.secret import Secret
from relay.settings import SettingsError, read
from relay.settings.loader import effective_settings
from relay.store.auth.credentials import CredentialStore
from relay.store.encryption.vault import Vault, new_key
from tests.support.installation import NO_CA_CONTEXT, Installation

KEY = "q3Vx+8Lw/0ZkTn5uRb7JhYc2Ge9PdAf4Sm6oXi1KtE0="
OTHER = "rlk_9f2c61d07be84a35c1e6f0937ad25b48"


@pytest.fixture
def credentials(database):
    return CredentialStore(database, Vault([new_key()]))


@pytest.fixture
def installation(tmp_path, database_dsn):
    installation = Installation(tmp_path, database_dsn)
    try:
        yield installation
    finally:
        installation.close()


async def test_concurrent_starts_create_one_audited_operator_key(database, credentials):
    outcomes = await asyncio.gather(*(create_initial_key(credentials, Secret(KEY)) for _ in range(4)))
    assert (outcomes.count(InitialKey.CREATED), outcomes.count(InitialKey.ACTIVE)) == (1, 3)
    assert await create_initial_key(credentials, Secret(OTHER)) is InitialKey.IGNORED
    async with database.connection() as connection:
        assert await connection.fetchval("select scopes from keys") == ["operator"]
        entries = await connection.fetch("select actor, action, name from audit")
    assert [tuple(entry) for entry in entries] == [("local", "key.create", "initial")]


@pytest.mark.parametrize(
    "ending", ["update keys set revoked_at = now()", "update keys set expires_at = now()", "delete from keys"]
)
async def test_ended_key_does_not_come_back(database, credentials, ending):
    await create_initial_key(credentials, Secret(KEY))
    async with database.connection() as connection:
        await connection.execute(ending)
    assert await create_initial_key(credentials, Secret(KEY)) is InitialKey.IGNORED
    assert not await credentials.is_active_key(Secret(KEY))


def test_value_is_never_shown():
    with pytest.raises(SettingsError, match="openssl rand -hex 32") as raised:
        read({"RELAY_INITIAL_API_KEY": "hunter2"})
    assert "hunter2" not in str(raised.value)
    settings = read({"RELAY_INITIAL_API_KEY": KEY})
    assert KEY not in f"{settings!r} {effective_settings(settings)}"


def test_gateway_creates_the_key_and_migrate_ignores_another(installation):
    (installation.directory / "key").write_text(f"{KEY}\n")
    gateway = installation.gateway(initial_api_key_file="key")
    with httpx.Client(base_url=gateway.url, verify=NO_CA_CONTEXT) as client:
        assert client.get("/v1/tenants").status_code == 401
        assert client.get("/v1/tenants", headers={"Authorization": f"Bearer {KEY}"}).status_code == 200
    installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": KEY, "RELAY_INITIAL_API_KEY": OTHER}
    assert "initial" in installation.run("keys", "list").stdout
    migrated = installation.run("migrate")
    assert (migrated.returncode, migrated.stderr.count("RELAY_INITIAL_API_KEY")) == (0, 1)
    assert gateway.stop() == 0
    assert "initial_api_key_created" in gateway.log.read_text()
    assert KEY not in gateway.log.read_text()
    assert OTHER not in migrated.stderr


@pytest.mark.slow
async def test_migrate_creates_the_key(installation, credentials):
    installation.environment["RELAY_INITIAL_API_KEY"] = KEY
    assert installation.run("migrate").returncode == 0
    assert await credentials.is_active_key(Secret(KEY))
