"""A process starts only if it can decrypt the secrets of every other process on the database."""

import asyncio
from collections.abc import Awaitable, Callable

import pytest

from relay.domain.auth.secret import Secret
from relay.store.db.database import Database
from relay.store.encryption.keys import EncryptionKeyMismatch, check_keys, register_keys
from relay.store.encryption.vault import Vault, new_key

OLD, NEW, OTHER = new_key(), new_key(), new_key()


async def test_first_process_registers_key(database: Database) -> None:
    await register_keys(database, Vault([OLD]))
    await register_keys(database, Vault([OLD]))
    async with database.connection() as connection:
        assert await connection.fetchval("select count(*) from key_marks") == 1


async def test_other_installations_key_is_rejected_with_remedy(database: Database) -> None:
    await register_keys(database, Vault([OLD]))
    with pytest.raises(EncryptionKeyMismatch, match="RELAY_SECRET_KEYS"):
        await register_keys(database, Vault([OTHER]))


async def test_one_of_two_concurrent_first_keys_is_rejected(database: Database) -> None:
    starts = (register_keys(database, Vault([key])) for key in (OLD, OTHER))
    results = await asyncio.gather(*starts, return_exceptions=True)
    assert [type(result) for result in results if isinstance(result, Exception)] == [EncryptionKeyMismatch]


async def test_new_key_is_added_second_then_promoted(database: Database) -> None:
    await register_keys(database, Vault([OLD]))
    await register_keys(database, Vault([OLD, NEW]))
    await register_keys(database, Vault([OLD]))
    await register_keys(database, Vault([NEW, OLD]))
    await register_keys(database, Vault([OLD, NEW]))


@pytest.mark.parametrize("key", [OLD, NEW], ids=["old", "new"])
@pytest.mark.parametrize("check", [register_keys, check_keys])
async def test_process_missing_a_registered_key_is_rejected(
    database: Database, key: Secret, check: Callable[[Database, Vault], Awaitable[object]]
) -> None:
    await register_keys(database, Vault([OLD]))
    await register_keys(database, Vault([NEW, OLD]))
    with pytest.raises(EncryptionKeyMismatch, match="RELAY_SECRET_KEYS"):
        await check(database, Vault([key]))
