"""A 0.2.0 gateway that reconnects after an upgrade cannot reveal an Ed25519 private key."""

import asyncio
import signal
import time
from contextlib import contextmanager

import pytest

from relay.store.encryption.vault import Vault, new_key
from tests.clients.signed import KEYS
from tests.support.installation import api, kill
from tests.support.releases import RELEASES, ReleasedCode

DISCONNECT = """
select pg_terminate_backend(pid, 30000) from pg_stat_activity
where datname = current_database() and pid <> pg_backend_pid() and backend_type = 'client backend'
"""


@contextmanager
def disconnected(installation, service):
    assert service.started
    kill(service.worker(), signal.SIGSTOP)
    try:
        asyncio.run(installation.fetch(DISCONNECT))
        yield
    finally:
        kill(service.worker(), signal.SIGCONT)


def secret_status(client, path):
    """Request an endpoint's secret until the gateway has reconnected."""
    deadline = time.monotonic() + 60
    while (status := client.get(f"{path}/secret").status_code) == 503:
        assert time.monotonic() < deadline
    return status


@pytest.mark.requires_tool("git")
def test_old_gateway_reads_hmac_secrets_but_no_private_key(installation, tmp_path):
    def add(profile):
        endpoint = {"url": "http://127.0.0.1:9000/", "signature": profile, "secret": KEYS[1].expose()}
        return "/v1/endpoints/" + client.post("/v1/endpoints", json=endpoint).raise_for_status().json()["id"]

    asyncio.run(installation.fetch("drop schema public cascade"))
    asyncio.run(installation.fetch("create schema public"))
    with ReleasedCode(RELEASES[1], tmp_path / "release").running_in(installation):
        installation.run("migrate")
        old = installation.gateway()
    with api(old) as old_client:
        old_client.headers["Connection"] = "close"  # An idle connection could expire during the pause.
        tenant = old_client.post("/v1/tenants", json={"name": "Keys", "kind": "organization"}).json()["id"]
        with disconnected(installation, old):
            installation.run("migrate")
            with api(installation.gateway()) as client:
                client.headers["Relay-Tenant"] = old_client.headers["Relay-Tenant"] = tenant
                hmac, created, rotated = map(add, ("relay", "svix", "svix"))
                client.post(f"{rotated}/rotate-secret", json={}).raise_for_status()
        assert [secret_status(old_client, path) for path in (hmac, created, rotated)] == [200, 404, 404]


def test_reencryption_keeps_a_private_key_tagged():
    old, new = new_key(), new_key()
    ciphertext = Vault([new, old]).reencrypt(Vault([old]).encrypt(KEYS[1], is_private_key=True))
    vault = Vault([new])
    assert ciphertext.startswith(b"private:")
    assert (vault.decrypt(ciphertext), vault.key_of(ciphertext)) == (KEYS[1], vault.newest)
