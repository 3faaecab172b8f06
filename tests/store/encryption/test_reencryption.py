"""Re-encrypting secrets under a new key: in batches, concurrently, and during rotations."""

import asyncio
from dataclasses import replace
from typing import Any
from uuid import UUID

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import Transformation
from relay.domain.transformations.script import Script
from relay.operations.reencryption import ReencryptionResult
from relay.store.db.database import Database
from relay.store.db.errors import KeysRetired
from relay.store.encryption.keys import EncryptionKeyMismatch, check_keys, register_keys, registered_keys
from relay.store.encryption.reencryption import FIRST, Reencryption, SecretCounts, SecretUser
from relay.store.encryption.vault import DecryptionFailed, Vault
from tests.store.encryption.vaults import BATCH, COMBINED_VAULT, LOST, NEW, NEW_VAULT, OLD, OLD_VAULT, reencrypt
from tests.store.harness import TENANT, UNLIMITED, Harness, new_id


@pytest.fixture
async def old_harness(database: Database) -> Harness:
    """Create ten endpoints whose secrets are encrypted with the old key."""
    await register_keys(database, OLD_VAULT)
    harness = Harness.for_database(database, vault=OLD_VAULT)
    await harness.add_endpoints(10)
    return harness


async def add_endpoint_with_keys(database: Database, *keys: Secret, name: str) -> UUID:
    """Create an endpoint as a process with these keys would."""
    return await Harness.for_database(database, vault=Vault(keys)).add_endpoint(replace(UNLIMITED, name=name))


def summary(result: ReencryptionResult) -> tuple[int, tuple[SecretUser, ...], int, int]:
    return result.reencrypted, result.unreadable, result.unused, result.lost


async def stored(harness: Harness) -> dict[UUID, bytes]:
    return {row["id"]: row["ciphertext"] for row in await harness.sql("select id, ciphertext from secrets")}


async def test_secrets_are_unchanged_under_new_key(old_harness: Harness, database: Database) -> None:
    before = {each: OLD_VAULT.decrypt(text) for each, text in (await stored(old_harness)).items()}
    assert summary(await reencrypt(database)) == (10, (), 0, 0)
    assert {each: NEW_VAULT.decrypt(text) for each, text in (await stored(old_harness)).items()} == before


async def test_new_key_alone_works_only_after_reencryption(old_harness: Harness, database: Database) -> None:
    await register_keys(database, COMBINED_VAULT)
    with pytest.raises(EncryptionKeyMismatch):
        await register_keys(database, NEW_VAULT)
    await reencrypt(database)
    await register_keys(database, NEW_VAULT)
    assert await check_keys(database, NEW_VAULT)
    with pytest.raises(EncryptionKeyMismatch):
        await register_keys(database, OLD_VAULT)


async def test_second_run_changes_nothing(old_harness: Harness, database: Database) -> None:
    await reencrypt(database)
    before = await stored(old_harness)
    assert summary(await reencrypt(database)) == (0, (), 0, 0)
    assert await stored(old_harness) == before


async def test_interrupted_run_resumes(old_harness: Harness, database: Database) -> None:
    await register_keys(database, COMBINED_VAULT)
    first_batch = await Reencryption(database, COMBINED_VAULT).reencrypt(FIRST, BATCH)
    assert first_batch.reencrypted == BATCH
    assert await Reencryption(database, COMBINED_VAULT).count_secrets() == SecretCounts(
        newest=BATCH, older=10 - BATCH, unreadable=0
    )
    assert (await reencrypt(database)).reencrypted == 10 - BATCH


async def test_concurrent_runs_reencrypt_each_secret_once(old_harness: Harness, database: Database) -> None:
    result = await asyncio.gather(*(reencrypt(database) for _ in range(4)))
    assert sum(each.reencrypted for each in result) == 10
    assert await Reencryption(database, COMBINED_VAULT).count_secrets() == SecretCounts(
        newest=10, older=0, unreadable=0
    )


async def test_secret_replaced_after_read_is_not_overwritten(
    old_harness: Harness, database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    await register_keys(database, COMBINED_VAULT)
    store = Reencryption(database, COMBINED_VAULT)
    write = store._write
    other = OLD_VAULT.encrypt(Secret("whsec_other"))

    async def write_after_change(replacements: Any) -> int:
        await old_harness.sql("update secrets set ciphertext = $2 where id = $1", replacements[0][0], other)
        return await write(replacements)

    monkeypatch.setattr(store, "_write", write_after_change)
    assert (await store.reencrypt(FIRST, BATCH)).reencrypted == BATCH - 1
    assert other in (await stored(old_harness)).values()


async def test_secrets_without_key_id_are_reencrypted(old_harness: Harness, database: Database) -> None:
    await old_harness.sql("update secrets set key_id = null")
    await old_harness.sql("update key_marks set key_id = null")
    assert (await Reencryption(database, COMBINED_VAULT).count_secrets()).older == 10
    assert (await reencrypt(database)).reencrypted == 10
    await register_keys(database, NEW_VAULT)


async def test_secret_without_key_id_under_newest_key_keeps_ciphertext(
    old_harness: Harness, database: Database
) -> None:
    await old_harness.sql("update secrets set key_id = null")
    before = await stored(old_harness)
    assert summary(await reencrypt(database, OLD_VAULT)) == (0, (), 0, 0)
    assert await stored(old_harness) == before
    assert await Reencryption(database, OLD_VAULT).count_secrets(identify_keys=False) == SecretCounts(
        newest=10, older=0, unreadable=0
    )


async def test_rotation_during_reencryption_is_preserved(old_harness: Harness, database: Database) -> None:
    endpoint = (await old_harness.sql("select id from endpoints order by id limit 1"))[0]["id"]
    secrets = [Secret(f"whsec_{number}") for number in range(20)]

    async def rotate() -> None:
        for secret in secrets:
            await Harness.for_database(database, vault=Vault([OLD, NEW])).endpoints.rotate_secret(
                TENANT, endpoint, secret_id=new_id(), secret=secret, overlap_seconds=60
            )

    await asyncio.gather(rotate(), reencrypt(database), reencrypt(database))
    await reencrypt(database)
    (destination,) = (await Harness.for_database(database, vault=NEW_VAULT).destinations.read([endpoint])).values()
    assert not isinstance(destination, Exception)
    assert (destination.secret, destination.previous_secret) == (secrets[-1], secrets[-2])


async def test_process_with_retired_key_first_encrypts_with_new_key(old_harness: Harness, database: Database) -> None:
    await reencrypt(database)
    endpoint = await add_endpoint_with_keys(database, OLD, NEW, name="late")
    destination = (await Harness.for_database(database, vault=NEW_VAULT).destinations.read([endpoint]))[endpoint]
    assert not isinstance(destination, Exception)


async def test_process_with_only_retired_key_cannot_encrypt(old_harness: Harness, database: Database) -> None:
    await reencrypt(database)
    with pytest.raises(KeysRetired, match="RELAY_SECRET_KEYS"):
        await add_endpoint_with_keys(database, OLD, name="late")


async def test_key_in_use_by_open_transaction_is_not_retired(old_harness: Harness, database: Database) -> None:
    await register_keys(database, COMBINED_VAULT)
    store = Reencryption(database, COMBINED_VAULT)
    while (batch := await store.reencrypt(FIRST, BATCH)).last is not None:
        assert batch.reencrypted
    async with database.transaction() as connection:
        await connection.fetch("select from key_marks where key_id = $1 for share", OLD_VAULT.newest)
        retiring = asyncio.create_task(store.retire((), ()))
        await old_harness.until_blocked(retiring)
        await connection.execute(
            "insert into secrets (id, ciphertext, key_id) values ($1, $2, $3)",
            new_id(), OLD_VAULT.encrypt(Secret("x")), OLD_VAULT.newest,
        )  # fmt: skip
    assert await retiring is False
    assert await registered_keys(database, COMBINED_VAULT) == {NEW_VAULT.newest: False, OLD_VAULT.newest: False}


async def test_undecryptable_secret_is_reported_and_rest_is_reencrypted(
    old_harness: Harness, database: Database
) -> None:
    endpoint = await add_endpoint_with_keys(database, LOST, name="forlorn")
    result = await reencrypt(database)
    ((kind, owner_id, name),) = [(each.kind, each.id, each.name) for each in result.unreadable]
    assert (kind, owner_id, name, result.reencrypted) == ("endpoint", endpoint, "forlorn", 10)
    assert await Reencryption(database, COMBINED_VAULT).count_secrets() == SecretCounts(
        newest=10, older=0, unreadable=1
    )


async def test_lost_key_stops_blocking_startup_once_given_up(old_harness: Harness, database: Database) -> None:
    await register_keys(database, Vault([LOST, OLD]))
    orphan = await add_endpoint_with_keys(database, LOST, OLD, name="forlorn")
    assert (await reencrypt(database)).lost == 1
    with pytest.raises(EncryptionKeyMismatch, match="RELAY_SECRET_KEYS"):
        await register_keys(database, COMBINED_VAULT)
    assert [each.name for each in (await reencrypt(database, give_up=True)).unreadable] == ["forlorn"]
    await register_keys(database, NEW_VAULT)
    harness = Harness.for_database(database, vault=NEW_VAULT)
    await harness.endpoints.rotate_secret(
        TENANT, orphan, secret_id=new_id(), secret=Secret("whsec_new"), overlap_seconds=60
    )
    destination = (await harness.destinations.read([orphan]))[orphan]
    assert not isinstance(destination, Exception)
    assert (destination.secret, destination.previous_secret) == (Secret("whsec_new"), None)


async def test_unused_lost_key_is_given_up_automatically(old_harness: Harness, database: Database) -> None:
    await register_keys(database, Vault([LOST, OLD]))
    orphan = await add_endpoint_with_keys(database, LOST, OLD, name="forlorn")
    await old_harness.endpoints.remove(TENANT, orphan)
    result = await reencrypt(database)
    assert (*summary(result), result.given_up) == (10, (), 1, 0, 1)
    await register_keys(database, NEW_VAULT)


async def test_other_installations_keys_are_rejected(old_harness: Harness, database: Database) -> None:
    with pytest.raises(EncryptionKeyMismatch, match="RELAY_SECRET_KEYS"):
        await reencrypt(database, Vault([LOST]))


async def test_receiver_credentials_are_reencrypted(old_harness, database):
    endpoint = await old_harness.add_endpoint(replace(UNLIMITED, name="ledger", headers={"X-Key": "value"}))
    await reencrypt(database)
    loaded = await Harness.for_database(database, vault=NEW_VAULT).destinations.read([endpoint])
    assert loaded[endpoint].headers == (("X-Key", "value"),)


async def test_unreadable_receiver_credentials_are_listed_and_hold_deliveries(old_harness, database):
    endpoint = await add_endpoint_with_keys(database, OLD, name="ledger")
    lost = Harness.for_database(database, vault=Vault([LOST]))
    await lost.endpoints.update(TENANT, endpoint, lambda config: replace(config, headers={"X-Key": "value"}))
    await old_harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, burst=3))

    assert isinstance((await old_harness.destinations.read([endpoint]))[endpoint], DecryptionFailed)
    assert (await reencrypt(database)).unreadable == (SecretUser("endpoint", endpoint, TENANT, "ledger", False, True),)


async def test_variables_of_a_removed_script_are_reencrypted(old_harness, database):
    script = Script("code", {"key": "value"})
    endpoint = await old_harness.add_endpoint(replace(UNLIMITED, name="shaped", transformation=Transformation(script)))
    await old_harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, transformation=None))
    await reencrypt(database)
    assert await Harness.for_database(database, vault=NEW_VAULT).destinations.script(endpoint, 1) == script
