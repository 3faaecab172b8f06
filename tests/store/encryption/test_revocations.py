"""The fingerprints of revoked secrets when the encryption key changes."""

from uuid import uuid4

import pytest

from relay.domain.auth.audit import AuditActor
from relay.domain.auth.revocations import SECRET
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.store.encryption.reencryption import FIRST, Reencryption
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from tests.store.harness import TENANT

LEAKED = Secret("leaked")


@pytest.mark.parametrize("is_reencrypted", [True, False])
async def test_revocation_outlasts_reencryption_and_a_lost_key_blocks_nothing(harness, is_reencrypted):
    old_key, key, endpoint_id = new_key(), new_key(), uuid4()

    def store(key):
        return EndpointStore(harness.database, Vault([key]), AuditActor("key:admin", TENANT, uuid4()))

    async def revoke(key):
        await store(key).rotate_secret(TENANT, endpoint_id, secret_id=uuid4(), secret=new_key(), overlap_seconds=0)

    config = EndpointConfig(name="ledger", url="http://127.0.0.1/")
    await store(old_key).create(TENANT, endpoint_id, config, secret_id=uuid4(), secret=LEAKED)
    await revoke(old_key)
    if is_reencrypted:
        await Reencryption(harness.database, Vault([key, old_key])).reencrypt(FIRST, 100)
    assert (await store(key).revoked_secrets(TENANT, endpoint_id)).has(SECRET, LEAKED) == is_reencrypted

    await revoke(key)
    has_row = await harness.value("select exists (select from secrets where id = revocations_id($1))", endpoint_id)
    assert has_row == is_reencrypted
