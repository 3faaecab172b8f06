"""Gateways load credentials, partitions and schemas once, then apply changes. The result equals a full load."""

import json
import math
import os
from contextlib import asynccontextmanager

import pytest

from relay.domain.auth.credentials import AuthFailure, PresentedCredentials, hash_secret
from relay.domain.auth.secret import Secret
from relay.domain.auth.tenants import TenantKind
from relay.domain.schemas.name import SchemaName
from relay.store.auth.snapshot import CredentialReader
from relay.store.catalog.schemas import SchemaStore
from relay.store.db import statements
from relay.store.db.calls import StatementRunner
from relay.store.encryption.vault import Vault, new_key
from relay.store.sources.vendors import VendorStore
from tests.store.harness import TENANT
from tests.support.credentials import CredentialFactory, set_strict_schemas

VAULT = Vault([new_key()])
BUMP = "update versions set credentials = credentials + 1"


@pytest.fixture
def admin(harness):
    return CredentialFactory(harness.database, VAULT)


def new_reader(database, **options):
    return CredentialReader(database, VAULT, monotonic=lambda: 0.0, **options)


def accepts(credentials, issued):
    return not isinstance(credentials.authenticate(PresentedCredentials(hash_secret(issued.secret)), 0), AuthFailure)


class Follower:
    """A reader that checks each read against a full load, and that it did not load an unchanged source again."""

    def __init__(self, database):
        self._database, self._reader, self._unchanged = database, new_reader(database), None

    async def read(self):
        found, whole = await self._reader.read(), await new_reader(self._database, page_size=2).read()
        assert (found.version, found.tenants, found.parents) == (whole.version, whole.tenants, whole.parents)
        self._unchanged = self._unchanged or found.source(TENANT, "unchanged")
        assert found.source(TENANT, "unchanged") is self._unchanged is not None
        return found


@pytest.fixture
def follow(harness, admin):
    async def start():
        await admin.key("operator")
        await admin.source("bearer", name="unchanged")
        follower = Follower(harness.database)
        await follower.read()
        return follower

    return start


async def test_read_returns_the_same_credentials_if_unchanged(harness, admin):
    reader = new_reader(harness.database)
    empty = await reader.read()
    assert await reader.read() is empty
    await admin.key("admin")
    assert (empty.is_empty, (await reader.read()).is_empty) == (True, False)


async def test_changes_of_keys_and_sources_are_applied(admin, follow):
    follower = await follow()
    key, source = await admin.key("ingest"), await admin.source("bearer", name="billing")
    created = await follower.read()
    await admin.revoke(key)
    rotated = await admin.rotate(source, overlap_seconds=0)
    changed = await follower.read()
    assert [accepts(created, each) for each in (key, source, rotated)] == [True, True, False]
    assert [accepts(changed, each) for each in (key, source, rotated)] == [False, False, True]

    await admin.change(source, "bearer", "hmac")
    assert not (await follower.read()).source(TENANT, "billing").keyed
    of_source = await admin.key("ingest", source="billing")
    keyed = await follower.read()
    assert keyed.source(TENANT, "billing").keyed

    await admin.remove(source)
    successor = await admin.source("bearer", name="billing")
    replaced = await follower.read()
    assert [accepts(replaced, each) for each in (rotated, of_source, successor)] == [False, False, True]
    secret_id = keyed.source(TENANT, "billing").secrets[0].secret_id
    assert [each.signer(secret_id) is None for each in (keyed, replaced)] == [False, True]


async def test_changes_of_tenants_and_vendor_sources_are_applied(harness, admin, follow):
    follower = await follow()
    await admin.tenant("acct_org", kind=TenantKind.ORGANIZATION)
    await admin.tenant("acct_ada", kind=TenantKind.CUSTOMER, parent="acct_org")
    vendor = await admin.vendor("token", "acct_ada")
    found = await follower.read()
    assert (found.tenants, found.parents) == ({TENANT: False, "acct_org": True}, {"acct_ada": "acct_org"})
    assert found.vendor_source(vendor.name, 0).id == vendor.id

    await VendorStore(admin.issuer, "acct_ada", None).rotate(vendor.id, Secret("next"), 0)
    found = await follower.read()
    assert (found.vendor_source(vendor.name, 0), found.vendor_source("next", 0).id) == (None, vendor.id)

    await harness.sql(statements.text("remove_customer"), "acct_ada")
    await harness.sql(statements.text("revoke_customer_credentials"), "acct_ada")
    await admin.issuer.remove_tenant("acct_org", credentials_version=await admin.version())
    found = await follower.read()
    assert (found.tenants, found.parents, found.vendor_source("next", 0)) == ({TENANT: False}, {}, None)


@pytest.mark.parametrize(
    "change", ["update keys set revoked_at = now() where id = $1", "delete from keys where id = $1"]
)
@pytest.mark.parametrize("increments_first", [False, True])
async def test_revocation_by_any_writer_is_applied(harness, admin, follow, change, increments_first):
    """Older releases and the scripts that move a tenant know nothing of the log."""
    key = await admin.key("operator")
    follower = await follow()
    steps = [(change, key.id), (BUMP,)]
    async with harness.database.transaction() as connection:
        for step in reversed(steps) if increments_first else steps:
            await connection.execute(*step)
    assert not accepts(await follower.read(), key)


async def test_new_ciphertext_is_applied_even_if_it_commits_after_a_later_change(harness, admin, follow):
    """Re-encryption does not lock the versions row."""
    follower = await follow()
    await admin.source("hmac", name="billing")
    secret_id = (await follower.read()).source(TENANT, "billing").secrets[0].secret_id
    async with harness.database.transaction() as connection:
        await connection.execute("update secrets set ciphertext = 'under another key'")
        await admin.key("read")
        assert (await follower.read()).signer(secret_id) is not None
    await admin.key("read")
    assert (await follower.read()).signer(secret_id) is None


@pytest.mark.parametrize(
    "history",
    [
        pytest.param(["update versions set credentials = credentials + 1000000"], id="restore"),
        pytest.param([], id="failover"),
        pytest.param([BUMP], id="failover and a change with the lost number"),
        pytest.param([BUMP, BUMP], id="failover and later changes"),
    ],
)
async def test_key_that_the_database_lost_is_forgotten(harness, admin, history):
    kept, lost = await admin.key("admin"), await admin.key("admin")
    reader = new_reader(harness.database)
    known = await reader.read()
    async with harness.database.transaction() as connection:
        await connection.execute("set local session_replication_role = replica")
        await connection.execute("delete from keys where id = $1", lost.id)
        await connection.execute("delete from cache_changes where version = $1", known.version)
        await connection.execute("update versions set credentials = credentials - 1")
    for statement in history:
        await harness.sql(statement)
    found = await reader.read()
    assert (accepts(known, lost), accepts(found, lost), accepts(found, kept)) == (True, False, True)


async def test_revocation_that_the_log_no_longer_has_is_applied(harness, admin):
    reader = new_reader(harness.database)
    await harness.sql("delete from cache_changes")  # As after the migration, the known version has no mark.
    await reader.read()
    key = await admin.key("admin")
    await harness.sql(BUMP)
    await harness.sql("update versions set credentials = credentials + 10000")
    assert await harness.count_rows("cache_changes") == 1
    assert accepts(await reader.read(), key)


async def test_truncated_keys_are_forgotten(harness, admin):
    key, reader = await admin.key("admin"), new_reader(harness.database)
    known = await reader.read()
    await harness.sql("truncate keys cascade")
    await harness.sql(BUMP)
    assert (accepts(known, key), accepts(await reader.read(), key)) == (True, False)


async def test_bulk_change_is_loaded_in_pages(harness, admin):
    await admin.key("admin")
    await admin.source("hmac", name="unchanged")
    reader = new_reader(harness.database)
    known = await reader.read()
    await harness.sql(
        "insert into cache_changes (counter, tenant) select 'credentials', $1 from generate_series(1, 5000)", TENANT
    )
    await harness.sql(BUMP)
    found = await reader.read()
    assert found.source(TENANT, "unchanged") == known.source(TENANT, "unchanged")
    assert found.source(TENANT, "unchanged") is not known.source(TENANT, "unchanged")


async def test_revocation_between_pages_is_applied(harness, admin):
    keys = sorted([await admin.key("admin") for _ in range(3)], key=lambda each: hash_secret(each.secret))

    class Interrupted(StatementRunner):
        queries = 0

        @asynccontextmanager
        async def connection(self, timeout=None):
            self.queries += 1
            if self.queries == 3:  # The version and the first page have been read.
                await admin.revoke(keys[0])
            async with harness.database.connection(timeout) as connection:
                yield connection

    found = await new_reader(Interrupted(), page_size=1).read()
    assert ([accepts(found, each) for each in keys], found.version) == ([False, True, True], await admin.version())


async def test_recording_a_use_logs_no_change(harness, admin):
    key = await admin.key("admin")
    await admin.vendor("token", TENANT)
    logged = await harness.count_rows("cache_changes")
    await admin.issuer.mark_keys_used([hash_secret(key.secret)])
    await harness.sql("update sources set last_event = '{}', last_rejection = '{}'")
    assert await harness.count_rows("cache_changes") == logged


async def test_changes_of_schemas_are_applied(harness, admin):
    schemas = SchemaStore(harness.database)
    for name in ("unchanged", "withdrawn", "extended"):
        await schemas.put(TENANT, SchemaName(name, 1), b"true")
    await set_strict_schemas(harness.database, TENANT, strict=True)
    await admin.tenant("acct_first", strict_schemas=True)
    known = await schemas.catalog()

    await schemas.withdraw(TENANT, SchemaName("withdrawn", 1))
    await schemas.put(TENANT, SchemaName("extended", 2), b"true")
    await set_strict_schemas(harness.database, TENANT, strict=False)
    await admin.tenant("acct_second", strict_schemas=True)
    found = await schemas.catalog(known)

    assert found == await schemas.catalog()
    assert found.numbers == {(TENANT, "unchanged"): (1,), (TENANT, "extended"): (1, 2)}
    assert set(found.strict) == {"acct_first", "acct_second"}
    assert found.numbers[TENANT, "unchanged"] is known.numbers[TENANT, "unchanged"]

    await harness.sql("delete from schemas")
    await harness.sql("update versions set schemas = schemas + 1000000")
    assert (await schemas.catalog(found)).numbers == {}


@pytest.mark.own_database
async def test_a_change_reads_few_rows_however_many_exist(harness, admin):
    """The plans are made while the tables are nearly empty, as in a long-lived session."""
    schemas, reader = SchemaStore(harness.database), new_reader(harness.database)
    rows_read = (
        "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'public'::regnamespace"
    )

    async def cost_of_a_change():
        for _ in range(2):
            await harness.sql("update versions set credentials = credentials + 1, schemas = schemas + 1")
        await harness.sql("vacuum cache_changes")
        routes, catalog = await harness.endpoints.snapshot(), await schemas.catalog()
        await admin.key("admin")
        await admin.source("hmac")
        await schemas.put(TENANT, SchemaName(os.urandom(4).hex(), 1), b"true")
        known = (routes.versions.credentials, routes.credentials_mark)
        async with harness.database.transaction() as connection:
            before = await connection.fetchval(rows_read)
            changed = await connection.fetchrow(statements.text("changed_credentials"), *known)
            await connection.fetch(statements.text("changed_rules"), routes.versions.rules, routes.mark, *known)
            await connection.fetch(statements.text("load_catalog"), catalog.version, catalog.mark)
            assert [len(each) for each in json.loads(changed["changes"]).values()] == [1, 1, 1, 0]
            return await connection.fetchval(rows_read) - before

    await cost_of_a_change()
    await harness.sql(
        """with n as (select 'n' || n as name from generate_series(1, 500) n),
        t as (insert into tenants (id, name, partition, strict_schemas) select 'acct_' || name, name, 0, true from n),
        s as (insert into sources (id, tenant, name, auth) select gen_random_uuid(), $1, name, '{mtls}' from n),
        c as (insert into schemas (tenant, type, version, schema) select $1, name, 1, 'true' from n)
        insert into keys (id, tenant, name, scopes, secret_sha256)
        select gen_random_uuid(), $1, name, '{read}', sha256(name::bytea) from n""",
        TENANT,
    )
    assert 0 < await cost_of_a_change() < 100
    assert len((await reader.read()).tenants) == 501


async def test_a_running_reader_drops_a_revoked_key_after_its_week(harness, admin):
    await admin.key("operator")
    await admin.source("bearer", name="billing")
    keys = [await admin.key("ingest", source="billing") for _ in range(3)]
    now = 0.0
    reader = CredentialReader(harness.database, VAULT, monotonic=lambda: now)
    await reader.read()
    for day, key in zip((0, 2, 8), keys, strict=True):
        now = day * 86_400.0
        await admin.revoke(key)
        credentials = await reader.read()
    assert set(credentials.outdated_revoked_keys(math.inf)) == {hash_secret(key.secret) for key in keys[1:]}
    assert not any(accepts(credentials, key) for key in keys)
