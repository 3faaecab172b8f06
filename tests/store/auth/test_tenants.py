"""A customer and its audit entry are stored together, and only under an organization."""

import asyncio
from hashlib import sha256
from uuid import uuid4

import pytest

from relay.domain.auth.audit import AuditActor
from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.store.auth.tenants import TenantStore
from relay.store.db.errors import NoSuchTenant
from tests.support.installation import eventually

PARENT = "acct_shop"
CUSTOMER = TenantConfig("Ada", TenantKind.CUSTOMER, parent=PARENT, uid="ada")
CONVERT = "update tenants set kind = 'standard' where id = $1"


@pytest.fixture
async def tenants(harness):
    """A store with one organization, which attributes changes to a key."""
    store = TenantStore(harness.database)
    await store.create(PARENT, TenantConfig("Shop", TenantKind.ORGANIZATION))
    return store.with_author(AuditActor(entry_id=uuid4(), actor="key:backend", tenant=PARENT))


async def test_creation_is_audited_in_the_organization(harness, tenants):
    await tenants.create("acct_ada", CUSTOMER)
    (entry,) = await harness.sql("select tenant, actor, action, subject, name, details ->> 'uid' from audit")
    assert tuple(entry) == (PARENT, "key:backend", "tenant.create", "acct_ada", "Ada", "ada")


@pytest.mark.parametrize("change", [CONVERT, "update tenants set removed_at = now() where id = $1"])
async def test_creation_waits_for_a_change_to_the_parent_and_then_stores_nothing(harness, tenants, change):
    async def is_waiting():
        return await harness.value(
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
        )

    async with harness.database.transaction() as connection:
        await connection.execute(change, PARENT)
        creating = asyncio.create_task(tenants.create("acct_ada", CUSTOMER))
        await eventually(is_waiting, 10, "the creation waits for the parent's lock")
    with pytest.raises(NoSuchTenant):
        await creating
    assert await tenants.get("acct_ada") is None
    assert await harness.value("select count(*) from audit") == 0


async def test_the_external_id_depends_only_on_the_tenants_id_and_seed(harness, tenants):
    seed = uuid4()
    await harness.sql("update tenants set external_id_seed = $1", seed)
    assert await tenants.external_id(PARENT) == sha256(seed.bytes + PARENT.encode()).hexdigest()[:32]


async def test_a_tenant_that_reuses_an_id_has_another_external_id(harness, tenants):
    before = await tenants.external_id(PARENT)
    await harness.sql("delete from tenants where id = $1", PARENT)
    await tenants.create(PARENT, TenantConfig("Shop", TenantKind.ORGANIZATION))
    assert await tenants.external_id(PARENT) != before
