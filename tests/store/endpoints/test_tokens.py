"""The stored OAuth2 tokens."""

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.domain.delivery.oauth2 import TokenState
from relay.domain.endpoints.config import OAuth2Options
from relay.store.auth.tenants import TenantStore
from relay.store.endpoints.tokens import SharedToken
from relay.store.erasure.customers import CustomerDeletions, DeletionSteps
from tests.store.encryption.vaults import NEW_VAULT, OLD_VAULT
from tests.store.harness import TENANT

OPTIONS = OAuth2Options("https://example.com/token", "relay", Secret("secret"))
STATE = TokenState(Secret("access-token"))


def shared(harness, endpoint, vault=OLD_VAULT):
    return SharedToken(harness.database, vault, endpoint, OPTIONS, None)


@pytest.fixture
async def endpoint(harness):
    created = await harness.add_endpoint()
    assert await shared(harness, created).write(STATE, 1)
    return created


async def test_endpoints_with_the_same_credentials_share_no_token(harness, endpoint):
    assert (await shared(harness, endpoint).read()).state == STATE
    assert (await shared(harness, await harness.add_endpoint()).read()).state == TokenState()


async def test_token_whose_key_is_gone_can_be_replaced(harness, endpoint):
    restored = shared(harness, endpoint, NEW_VAULT)
    state, version, _ = await restored.read()
    assert state == TokenState()
    assert [await restored.write(STATE, version + 1) for _ in range(2)] == [True, False]


async def test_token_is_deleted_with_its_endpoint(harness, endpoint):
    await harness.endpoints.remove(TENANT, endpoint)
    assert await harness.count_rows("oauth2_tokens") == 0


async def test_token_is_deleted_with_its_customer(harness):
    tenants, deletions = TenantStore(harness.database), DeletionSteps(harness.database, settle_seconds=0)
    await harness.sql("update tenants set kind = 'organization' where id = $1", TENANT)
    customer = await tenants.create("acct_ada", TenantConfig("Ada", TenantKind.CUSTOMER, TENANT))
    assert await shared(harness, await harness.add_endpoint(tenant=customer.id)).write(STATE, 1)
    await CustomerDeletions(harness.database).start(customer.id)
    while await deletions.take_step():
        pass
    assert await harness.count_rows("oauth2_tokens") == 0
