"""Rotate the encryption key for stored secrets with real processes, following docs/operations/security.md."""

import asyncio
import json
import subprocess
from collections.abc import Sequence

import asyncpg
import httpx
import pytest

from relay.domain.auth.secret import Secret
from relay.store.encryption.vault import Vault, new_key
from tests.support.credentials import signature_headers
from tests.support.installation import RELAY, Installation, Service, add_endpoint, api, eventually, post
from tests.support.servers.receiver import Receiver

SECRET_COUNT = 6_000
DEADLINE = 60.0


def restart_with_keys(services: Sequence[Service], keys: Sequence[Secret]) -> None:
    """Restart each service in turn with these keys."""
    for service in services:
        assert service.stop() == 0
        service.configure(secret_keys=join_keys(keys))
        service.start()
        assert service.started


def join_keys(keys: Sequence[Secret]) -> str:
    return ",".join(key.expose() for key in keys)


def start_reencryption(installation: Installation, keys: Sequence[Secret]) -> subprocess.Popen[bytes]:
    """Start `relay admin reencrypt` in the background."""
    return subprocess.Popen(
        [str(RELAY), "admin", "reencrypt"],
        env={**installation.environment, "RELAY_SECRET_KEYS": join_keys(keys)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )


async def insert_secrets(installation: Installation, key: Secret, secrets: int) -> None:
    """Insert secrets, so that re-encryption takes long enough to interrupt."""
    vault = Vault([key])
    rows = [(vault.encrypt(Secret(f"whsec_{number}")), vault.newest) for number in range(secrets)]
    assert installation.dsn is not None
    connection = await asyncpg.connect(installation.dsn)
    try:
        await connection.executemany(
            "insert into secrets (id, ciphertext, key_id) values (gen_random_uuid(), $1, $2)", rows
        )
    finally:
        await connection.close()


async def count_encrypted_with(installation: Installation, key: Secret) -> int:
    """Return the number of secrets that are encrypted with this key."""
    return int(await installation.value("select count(*) from secrets where key_id = $1", Vault([key]).newest))


def key_log_details(service: Service) -> list[str]:
    """Return the details of the service's `secret_keys` log events."""
    lines = map(json.loads, service.log.read_text().splitlines())
    return [line["detail"] for line in lines if line["event"] == "secret_keys"]


async def assert_reencryption_is_rejected(installation: Installation, new: Secret, old: Secret) -> None:
    process = start_reencryption(installation, [new, old])
    _, errors = await asyncio.to_thread(process.communicate, timeout=DEADLINE)
    assert (process.returncode, len(errors.splitlines())) == (1, 1), errors
    assert await count_encrypted_with(installation, new) == 0


def rotate(gateway: Service, endpoint: str) -> str:
    with api(gateway) as client:
        response = client.post(f"/v1/endpoints/{endpoint}/rotate-secret", json={})
    assert response.status_code == 200, response.text
    return str(response.json()["secret"])


def is_signed_with(secret: str, receiver: Receiver) -> bool:
    """Return whether the latest request was signed with this secret."""
    arrival = receiver.received()[-1]
    at = float(arrival.header("relay-timestamp") or "nan")
    (_, _, (_, signature)) = signature_headers("", secret, arrival.body or b"", at=at)
    return signature in (arrival.header("relay-signature") or "").split(",")


@pytest.mark.slow
async def test_key_rotation_survives_secret_rotations_and_killed_reencryptions(
    installation: Installation, receiver: Receiver
) -> None:
    old, new = Secret(installation.environment["RELAY_SECRET_KEYS"]), new_key()
    services = [installation.gateway(), installation.dispatcher()]
    gateway = services[0]
    endpoint = add_endpoint(gateway, receiver.url())
    await insert_secrets(installation, old, SECRET_COUNT)
    await assert_reencryption_is_rejected(installation, new, old)

    await asyncio.to_thread(restart_with_keys, services, [old, new])
    await asyncio.to_thread(restart_with_keys, services, [new, old])

    assert all("relay admin reencrypt" in key_log_details(each)[-1] for each in services)

    first = start_reencryption(installation, [new, old])
    await eventually(lambda: _has_started(installation, new), DEADLINE, "some secrets are encrypted with the new key")
    first.kill()
    first.communicate()
    assert 0 < await count_encrypted_with(installation, new) < SECRET_COUNT
    killed, *concurrent = [start_reencryption(installation, [new, old]) for _ in range(3)]
    killed.kill()
    killed.communicate()
    secrets = [await asyncio.to_thread(rotate, gateway, endpoint["id"]) for _ in range(5)]
    for each in concurrent:
        out, err = await asyncio.to_thread(each.communicate, timeout=DEADLINE)
        assert each.returncode == 0, err
        assert json.loads(out)["unreadable"] == []
    assert await count_encrypted_with(installation, old) == 0

    await asyncio.to_thread(restart_with_keys, services, [new, old])
    assert all(Vault([old]).newest.hex()[:8] in key_log_details(each)[-1] for each in services)
    await asyncio.to_thread(restart_with_keys, services, [new])
    assert post(gateway, b'{"type":"b"}').status_code == 202
    await installation.wait_until_delivered(1, DEADLINE)
    assert is_signed_with(secrets[-1], receiver)


async def test_reencryption_waits_until_a_service_has_started_with_the_new_key(installation: Installation) -> None:
    old, new = Secret(installation.environment["RELAY_SECRET_KEYS"]), new_key()
    dispatcher = installation.dispatcher()
    await insert_secrets(installation, old, 3)
    assert dispatcher.started
    await assert_reencryption_is_rejected(installation, new, old)

    await asyncio.to_thread(restart_with_keys, [dispatcher], [new, old])
    assert "relay admin reencrypt" in key_log_details(dispatcher)[-1]
    reencryption = start_reencryption(installation, [new, old])
    _, errors = await asyncio.to_thread(reencryption.communicate, timeout=DEADLINE)
    assert reencryption.returncode == 0, errors
    assert (await count_encrypted_with(installation, old), await count_encrypted_with(installation, new)) == (0, 3)


async def _has_started(installation: Installation, key: Secret) -> bool:
    return await count_encrypted_with(installation, key) > 0


@pytest.mark.slow
def test_embedded_database_key_is_rotated_through_its_key_file(
    embedded_installation: Installation, receiver: Receiver
) -> None:
    service = embedded_installation.up("--dev")
    endpoint = add_endpoint(service, receiver.url())
    key = httpx.post(f"{service.url}/v1/keys", json={"name": "admin", "scopes": ["admin"]}, trust_env=False).json()
    auth = {"Authorization": f"Bearer {key['secret']}"}
    source = {"name": "billing", "auth": ["hmac"]}
    created = httpx.post(f"{service.url}/v1/sources", json=source, headers=auth, trust_env=False).json()

    added = embedded_installation.run("admin", "secret-key", "--add", "--json")
    assert json.loads(added.stdout)["keys"] == 2, added.stderr
    assert service.stop() == 0
    service.start()
    assert service.started
    result = embedded_installation.run("admin", "reencrypt")
    assert json.loads(result.stdout)["reencrypted"] == 2, result.stderr
    again = embedded_installation.run("admin", "reencrypt")
    assert json.loads(again.stdout)["reencrypted"] == 0, again.stderr
    assert service.stop() == 0
    file = embedded_installation.directory / "data" / "secret-keys"
    newest, _ = file.read_text().split()
    file.write_text(f"{newest}\n")

    service.start()
    body = b'{"type":"invoice.paid"}'
    headers = {"Content-Type": "application/json", **dict(signature_headers("billing", created["secret"], body))}
    accepted = httpx.post(f"{service.url}/v1/events", content=body, headers=headers, trust_env=False)
    assert accepted.status_code == 202, accepted.text
    receiver.wait_for(1, DEADLINE)
    assert is_signed_with(endpoint["secret"], receiver)
