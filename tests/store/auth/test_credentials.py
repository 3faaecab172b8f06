"""Storing keys, sources and tenants. Concurrent changes are serialized."""

import asyncio
import os
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from functools import partial

import asyncpg
import pytest

from relay.domain.auth.credentials import Proof, Scope, hash_secret
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.schemas.name import parse_schema_name
from relay.store.auth.credentials import (
    AdminKeyRequired,
    KeyRow,
    LastAdminKey,
    NoSuchKey,
    NoSuchSource,
    SourceNotBearer,
    TenantInUse,
)
from relay.store.auth.signed_requests import SignedRequest, SignedRequests
from relay.store.auth.snapshot import CredentialReader
from relay.store.auth.versions import CredentialsChanged
from relay.store.catalog.schemas import SchemaStore
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.db.errors import NameTaken, NoSuchTenant
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from tests.store.harness import new_id
from tests.support.credentials import MAX_UUID, TENANT, CredentialFactory
from tests.support.installation import eventually

OTHER = "acct_other"


@pytest.fixture
def admin(database: Database) -> CredentialFactory:
    return CredentialFactory(database, Vault([new_key()]))


async def exception_types(*work: Awaitable[object]) -> list[type[BaseException]]:
    """Run the awaitables concurrently and return the types of their exceptions."""
    outcomes = await asyncio.gather(*work, return_exceptions=True)
    return [type(outcome) for outcome in outcomes if isinstance(outcome, BaseException)]


def create_key(admin: CredentialFactory, *scopes: Scope, version: int | None) -> Awaitable[KeyRow]:
    return admin.issuer.create_key(
        TENANT,
        new_id(),
        f"key-{os.urandom(4).hex()}",
        scopes,
        secret=Secret(os.urandom(16).hex()),
        credentials_version=version,
    )


@pytest.mark.parametrize("scope", [Scope.INGEST, Scope.READ])
async def test_first_key_must_be_able_to_create_keys(admin: CredentialFactory, scope: Scope) -> None:
    with pytest.raises(AdminKeyRequired):
        await create_key(admin, scope, version=None)
    with pytest.raises(AdminKeyRequired):
        await admin.source("hmac")
    assert await admin.issuer.is_open()
    await create_key(admin, Scope.ADMIN, version=None)
    await create_key(admin, scope, version=None)
    assert not await admin.issuer.is_open()


async def test_one_concurrent_anonymous_caller_creates_first_key(admin: CredentialFactory) -> None:
    version = await admin.version()
    assert (
        await exception_types(*(create_key(admin, Scope.ADMIN, version=version) for _ in range(5)))
        == [CredentialsChanged] * 4
    )
    assert len(await admin.issuer.keys(TENANT, before=MAX_UUID, limit=10)) == 1


async def test_revoked_key_cannot_create_successor(admin: CredentialFactory) -> None:
    await admin.key("admin")
    leaked = await admin.key("admin")
    version = await admin.version()
    await admin.revoke(leaked)
    with pytest.raises(CredentialsChanged):
        await create_key(admin, Scope.ADMIN, version=version)


async def test_concurrent_revocations_keep_last_admin_key(admin: CredentialFactory) -> None:
    keys = [await admin.key("admin"), await admin.key("operator")]
    version = await admin.version()
    kinds = await exception_types(
        *(admin.issuer.revoke_key(TENANT, key.id, by_operator=True, credentials_version=version) for key in keys)
    )
    assert kinds == [CredentialsChanged]
    (remaining,) = await admin.issuer.keys(TENANT, before=MAX_UUID, limit=10)
    with pytest.raises(LastAdminKey):
        await admin.issuer.revoke_key(TENANT, remaining.id, by_operator=True, credentials_version=await admin.version())


async def test_tenant_keeps_key_that_can_administer_it(admin: CredentialFactory) -> None:
    await admin.key("admin")
    await admin.tenant(OTHER)
    theirs = await admin.key("admin", tenant=OTHER)
    with pytest.raises(LastAdminKey):
        await admin.revoke(theirs, tenant=OTHER)
    operator = await admin.key("operator")
    await admin.revoke(theirs, tenant=OTHER)
    plain = await admin.key("ingest", tenant=OTHER)
    await admin.revoke(operator)
    await admin.revoke(plain, tenant=OTHER)


async def test_rejected_change_keeps_credentials_version(admin: CredentialFactory) -> None:
    key = await admin.key("admin")
    version = await admin.version()
    for kind, change in (
        (LastAdminKey, admin.revoke(key)),
        (NoSuchKey, admin.issuer.revoke_key(TENANT, new_id(), by_operator=True, credentials_version=version)),
        (NoSuchSource, admin.sources.remove_source(TENANT, new_id(), credentials_version=version)),
        (NoSuchTenant, admin.issuer.remove_tenant(OTHER, credentials_version=version)),
        (TenantInUse, admin.issuer.remove_tenant(TENANT, credentials_version=version)),
        (NameTaken, admin.key("admin", name=key.name)),
        (NoSuchSource, admin.key("ingest", source="unknown")),
    ):
        with pytest.raises(kind):
            await change
    assert await admin.version() == version


async def test_key_can_be_bound_only_to_bearer_source(admin: CredentialFactory) -> None:
    await admin.key("admin")
    await admin.source("hmac", name="signer")
    with pytest.raises(SourceNotBearer):
        await admin.key("ingest", source="signer")


async def test_name_can_be_reused_after_removal(admin: CredentialFactory) -> None:
    await admin.key("admin")
    key, source = await admin.key("read", name="k"), await admin.source("mtls", name="s", subject="CN=s")
    for taken in (admin.key("read", name="k"), admin.source("hmac", name="s"), admin.source("mtls", subject="CN=s")):
        with pytest.raises(NameTaken):
            await taken
    await admin.revoke(key)
    await admin.remove(source)
    await admin.key("read", name="k")
    await admin.source("mtls", name="s", subject="CN=s")


async def test_removing_source_revokes_its_keys(admin: CredentialFactory) -> None:
    await admin.key("admin")
    source = await admin.source("bearer", name="billing")
    await admin.key("ingest", source="billing")
    await admin.remove(source)
    assert [key.source for key in await admin.issuer.keys(TENANT, before=MAX_UUID, limit=10)] == [None]


async def test_tenant_id_is_never_reused(admin: CredentialFactory) -> None:
    await admin.key("operator")
    await admin.tenant(OTHER)
    await admin.issuer.remove_tenant(OTHER, credentials_version=await admin.version())
    with pytest.raises(NameTaken):
        await admin.tenant(OTHER)
    with pytest.raises(NoSuchTenant):
        await admin.key("admin", tenant=OTHER)


async def create_resource(kind: str, admin: CredentialFactory, database: Database) -> None:
    """Create a resource of the given kind for the other tenant."""
    if kind == "key":
        await admin.key("admin", tenant=OTHER)
    elif kind == "source":
        await admin.source("hmac", tenant=OTHER)
    elif kind == "schema":
        await SchemaStore(database).put(OTHER, parse_schema_name("a/v1"), b"{}")
    else:
        config = EndpointConfig(name="a", url="https://example.com/", event_types=("*",))
        secret = Secret("whsec_" + "a" * 44)
        endpoints = EndpointStore(database, Vault([new_key()]))
        await endpoints.create(OTHER, new_id(), config, secret_id=new_id(), secret=secret)


@pytest.mark.parametrize("removed_first", [True, False])
@pytest.mark.parametrize("kind", ["endpoint", "schema", "key", "source"])
async def test_create_and_tenant_removal_are_serialized(
    database: Database, database_dsn: str, kind: str, removed_first: bool
) -> None:
    """Both operations start before either ends. The second must see the effect of the first."""
    admin = CredentialFactory(database, Vault([new_key()]))
    await admin.key("operator")
    await admin.tenant(OTHER)
    version = await admin.version()
    creating: Callable[[], Awaitable[object]] = partial(create_resource, kind, admin, database)
    removing = partial(admin.issuer.remove_tenant, OTHER, credentials_version=version)
    started: list[asyncio.Task[object]] = []
    holder, watcher = [await asyncpg.connect(database_dsn) for _ in range(2)]
    try:
        async with holder.transaction():
            await holder.execute("select from versions for update")
            for work in (removing, creating) if removed_first else (creating, removing):
                started.append(asyncio.ensure_future(work()))
                await eventually(
                    partial(sessions_blocked, watcher, len(started)), 10.0, f"{len(started)} sessions are blocked"
                )
    finally:
        await holder.close()
        await watcher.close()
    expected: set[type[Exception]] = {NoSuchTenant} if removed_first else {TenantInUse, CredentialsChanged}
    # Like events, schemas do not prevent the removal of a tenant. They are simply unused afterward.
    if kind == "schema" and not removed_first:
        assert await exception_types(*started) == []
    else:
        (error,) = await exception_types(*started)
        assert error in expected


async def sessions_blocked(connection: asyncpg.Connection, count: int) -> bool:
    """Return whether exactly `count` sessions are waiting for a lock."""
    waiting = await connection.fetchval(
        "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
    )
    return bool(waiting == count)


async def test_secrets_are_stored_hashed_or_encrypted_as_needed(admin: CredentialFactory, database: Database) -> None:
    key = await admin.key("admin")
    sources = [await admin.source(*auth) for auth in (["bearer"], ["hmac"], ["bearer", "hmac"])]
    async with database.connection() as connection:
        stored = await connection.fetch("select secret_sha256, secret_id from sources where auth <> '{}' order by id")
        text = str(
            [tuple(row) for table in ("keys", "sources", "secrets") for row in await connection.fetch(f"table {table}")]
        )
    hashes = [hash_secret(source.secret) for source in sources]
    assert [row["secret_sha256"] for row in stored] == [hashes[0], None, hashes[2]]
    assert [row["secret_id"] is not None for row in stored] == [False, True, True]
    assert not any(each.secret in text for each in [key, *sources])


async def test_repeated_rotation_keeps_only_two_secrets(admin: CredentialFactory, database: Database) -> None:
    await admin.key("admin")
    source = await admin.source("bearer", "hmac", name="billing")
    for _ in range(3):
        source = await admin.rotate(source)
    reader = CredentialReader(database, Vault([new_key()]), monotonic=lambda: 5.0)
    credentials = await reader.read()
    found = credentials.source(TENANT, "billing")
    assert found is not None
    newest, previous = found.secrets
    assert newest.sha256 == hash_secret(source.secret)
    assert previous.until is not None
    assert 3500 < previous.until <= 3605
    assert found.auth == {Proof.BEARER, Proof.HMAC}


async def test_expired_secret_is_not_read(admin: CredentialFactory, database: Database) -> None:
    await admin.key("admin")
    await admin.rotate(await admin.source("hmac", name="billing"), overlap_seconds=0.0)
    credentials = await CredentialReader(database, Vault([new_key()]), monotonic=lambda: 0.0).read()
    found = credentials.source(TENANT, "billing")
    assert found is not None
    assert len(found.secrets) == 1


async def test_slow_query_does_not_extend_secret_expiry(admin: CredentialFactory, database: Database) -> None:
    class Slow(Database):
        """A database whose queries take a minute on the fake clock."""

        @asynccontextmanager
        async def connection(self, within: float | None = None) -> AsyncIterator[Connection]:
            async with database.connection(within) as connection:
                yield connection
            clock.append(clock[-1] + 60.0)

    await admin.key("admin")
    await admin.rotate(await admin.source("hmac", name="billing"), overlap_seconds=100.0)
    clock = [0.0]
    slow = Slow.__new__(Slow)
    found = await CredentialReader(slow, Vault([new_key()]), monotonic=lambda: clock[-1]).read()
    source = found.source(TENANT, "billing")
    assert source is not None
    requested_at = clock[1]  # The first query read only the version.
    assert [each.until is None or each.until <= requested_at + 100.0 for each in source.secrets] == [True, True]


async def test_first_claim_of_signed_request_wins_until_expiry(database: Database) -> None:
    requests = SignedRequests(database)
    request, other = SignedRequest(TENANT, "billing", b"1"), SignedRequest(OTHER, "billing", b"1")
    assert await requests.claim([(request, b"a"), (other, b"b")]) == {request: b"a", other: b"b"}
    assert await requests.claim([(request, b"b")]) == {request: b"a"}
    async with database.connection() as connection:
        await connection.execute("update signed_requests set expires_at = now()")
    assert await requests.claim([(request, b"b")]) == {request: b"b"}


async def test_signed_request_claims_do_not_deadlock(database: Database) -> None:
    requests = SignedRequests(database)
    count = [SignedRequest(TENANT, "billing", bytes([n])) for n in range(200)]
    found = await asyncio.gather(
        *(requests.claim([(each, bytes([turn])) for each in count[:: 1 if turn % 2 else -1]]) for turn in range(8))
    )
    assert all(each == found[0] for each in found)


async def test_credentials_are_isolated_by_tenant(admin: CredentialFactory) -> None:
    await admin.key("operator")
    await admin.tenant(OTHER)
    key, source = await admin.key("admin"), await admin.source("hmac")
    version = await admin.version()
    for kind, change in (
        (NoSuchKey, admin.issuer.revoke_key(OTHER, key.id, by_operator=True, credentials_version=version)),
        (NoSuchSource, admin.sources.remove_source(OTHER, source.id, credentials_version=version)),
        (NoSuchSource, admin.rotate(source, tenant=OTHER)),
    ):
        with pytest.raises(kind):
            await change
    assert await admin.issuer.keys(OTHER, before=MAX_UUID, limit=10) == []
    assert await admin.sources.sources(OTHER, before=MAX_UUID, limit=10) == []
    assert [tenant.id for tenant in await admin.tenants.page(OTHER, after="", limit=10)] == [OTHER]
