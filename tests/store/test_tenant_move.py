"""Moving a tenant to another database: the copy is atomic, and the tenant is removed only after appends stop."""

import asyncio
import re
from collections.abc import AsyncIterator
from uuid import uuid4

import pytest

from relay.domain.auth.audit import AuditActor
from relay.domain.auth.revocations import SECRET
from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.endpoints.config import EndpointConfig, EndpointState, Transformation
from relay.domain.transformations.script import Script
from relay.store.auth.credentials import CredentialStore
from relay.store.config_files.applied import AppliedStore
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.erasure.expiry import PayloadExpiry
from relay.store.journal.append import Journal, StaleSnapshot
from relay.store.sources.sources import SourceStore
from tests.docs.tree import ROOT
from tests.store.harness import KEY_RETENTION_SECONDS, Harness, attempt, event, single_connection
from tests.store.table_policies import changed_tables, declared
from tests.store.verification import run_verification
from tests.support.credentials import CredentialFactory
from tests.support.database import TEMPLATE, Server, tables_containing
from tests.support.partitions import backdate
from tests.support.tenant_moves import COPIED, RETIRED, TENANT, copy_tenant, export_script, leave_tenant, run_script

pytestmark = pytest.mark.slow

SCRIPT = Transformation(Script("first\n\\.\nlast", {"key": "value"}))
CONFIG = EndpointConfig(name="ledger", url="http://127.0.0.1/", transformation=SCRIPT, headers={"X-Of": "a\tb\\\\.\n"})


@pytest.fixture
async def target_dsn(database_server: Server) -> AsyncIterator[str]:
    """Yield the DSN of the target database."""
    async with database_server.copy_of(TEMPLATE) as dsn:
        yield dsn


@pytest.fixture
async def target(target_dsn: str, harness: Harness) -> AsyncIterator[Harness]:
    pool = await Database.connect(target_dsn, name="relay-tests", size=2)
    yield Harness.for_database(pool, vault=harness.vault)
    await pool.close()


@pytest.fixture
async def source(harness: Harness, target: Harness) -> Harness:
    """Return the source database. The tenant has two endpoints, and both databases know their encryption key."""
    await harness.add_tenant(TENANT, 3)
    await harness.add_endpoint(CONFIG, tenant=TENANT)
    await harness.add_endpoint(tenant=TENANT)
    key_id = await harness.value("select key_id from secrets limit 1")
    for each in (harness, target):
        await each.sql("insert into key_marks (sealed, key_id) values ('x', $1)", key_id)
    return harness


async def row_counts(world: Harness) -> dict[str, int]:
    """Return the row count of each table that moves, and the rules version."""
    tables = await declared(world, "move", "merge", "replace")
    return {**{table: await world.count_rows(table) for table in tables}, "rules": (await world.versions()).rules}


async def run_leave_script(connection: Connection) -> None:
    """Run `leave-tenant.sql` inside the caller's transaction."""
    script = re.sub(
        r"^\\if (?s:.*)\\endif|^(--|\\).*", "", (ROOT / "ops/shards/leave-tenant.sql").read_text(), flags=re.MULTILINE
    )
    await connection.execute(script.replace("\\gset", ";").replace(":'tenant'", f"'{TENANT}'"))


async def test_tenant_is_copied_unchanged(source: Harness, target: Harness, database_dsn: str, target_dsn: str) -> None:
    assert await asyncio.to_thread(copy_tenant, database_dsn, target_dsn) == COPIED
    assert await target.endpoints.list(TENANT, limit=10) == await source.endpoints.list(TENANT, limit=10)


async def test_revoked_secrets_stay_revoked(source, target, database_dsn, target_dsn):
    endpoint_id = await source.add_endpoint(tenant=TENANT)
    store = source.endpoints.with_author(AuditActor("key:admin", TENANT, uuid4()))
    await store.rotate_secret(TENANT, endpoint_id, secret_id=uuid4(), secret=Secret("new"), overlap_seconds=0)
    assert await asyncio.to_thread(copy_tenant, database_dsn, target_dsn) == COPIED
    moved = await target.endpoints.revoked_secrets(TENANT, endpoint_id)
    assert moved.fingerprints
    assert moved == await store.revoked_secrets(TENANT, endpoint_id)


async def test_applied_secrets_stay_on_record(source, target, database_dsn, target_dsn):
    endpoint_id = await source.add_endpoint(tenant=TENANT)
    name = (await source.endpoints.get(TENANT, endpoint_id)).config.name
    await AppliedStore(source.database, source.vault, TENANT).record_endpoint(name, None, {SECRET: {Secret("old")}})
    assert await asyncio.to_thread(copy_tenant, database_dsn, target_dsn) == COPIED
    moved = await AppliedStore(target.database, target.vault, TENANT).secrets(endpoint_id)
    assert moved.matches(SECRET, {Secret("old")})


async def test_a_secret_keeps_its_origin(source, target, database_dsn, target_dsn):
    first, applied, unknown = [await source.add_endpoint(tenant=TENANT) for _ in range(3)]
    for endpoint_id, fields in ((applied, ["secret"]), (unknown, None)):
        await source.sql(
            "update secrets k set created_at = now(), applied_fields = $2"
            " from endpoints e where e.id = $1 and k.id = e.secret_id",
            endpoint_id,
            fields,
        )
    assert await asyncio.to_thread(copy_tenant, database_dsn, target_dsn) == COPIED
    moved = AppliedStore(target.database, target.vault, TENANT)
    assert [await moved.was_changed_outside(each, SECRET) for each in (first, applied, unknown)] == [False, False, True]


async def test_vendor_sources_keep_their_urls_and_secrets(source, target, database_dsn, target_dsn):
    credentials = CredentialFactory(source.database, source.vault)
    await credentials.key("admin")
    vendors = [await credentials.vendor(provider, TENANT) for provider in ("github", "token")]
    assert await asyncio.to_thread(copy_tenant, database_dsn, target_dsn) == COPIED
    moved = SourceStore(CredentialStore(target.database, target.vault))
    assert [await moved.source(TENANT, each.id) for each in vendors] == vendors


@pytest.mark.parametrize("step", [30, 1])
async def test_truncated_script_writes_nothing(
    source: Harness, target: Harness, database_dsn: str, target_dsn: str, step: int
) -> None:
    """The reader of a pipe cannot tell whether the writer finished or was killed."""
    script = await asyncio.to_thread(export_script, database_dsn)
    lines = script.splitlines(keepends=True)
    before = await row_counts(target)
    ends = [len("".join(lines[:number])) for number in range(len(lines))]
    cuts = {*ends, *(end + len(line) // 2 for end, line in zip(ends[:-1], lines, strict=False))}
    for end in sorted(cuts, reverse=True)[::step]:
        await asyncio.to_thread(run_script, target_dsn, script[:end])
        assert await row_counts(target) == before, script[:end][-80:]
    assert await asyncio.to_thread(run_script, target_dsn, script) == COPIED


async def test_script_rejects_single_transaction_mode(
    source: Harness, target: Harness, database_dsn: str, target_dsn: str
) -> None:
    script = await asyncio.to_thread(export_script, database_dsn)
    before = await row_counts(target)
    assert "cannot run inside a transaction block" in await asyncio.to_thread(run_script, target_dsn, script, "-1")
    assert await row_counts(target) == before


async def test_leave_waits_for_appends_in_progress(source: Harness, database_dsn: str) -> None:
    (endpoint, *_) = await source.endpoints.list(TENANT, limit=10)
    versions = await source.versions()
    async with source.database.transaction() as connection:
        journal = Journal(single_connection(connection), key_retention_seconds=KEY_RETENTION_SECONDS)
        await journal.append(versions, [event(to=[endpoint.id], tenant=TENANT, partition=3)])
        leaving = asyncio.create_task(asyncio.to_thread(leave_tenant, database_dsn))
        await source.until_blocked(leaving)
    output = await leaving
    assert "ERROR" in output
    assert TENANT in output


async def test_append_during_leave_is_stale(source: Harness) -> None:
    (endpoint, *_) = await source.endpoints.list(TENANT, limit=10)
    versions = await source.versions()
    async with source.database.transaction() as connection:
        await run_leave_script(connection)
        late = event(to=[endpoint.id], tenant=TENANT, partition=3)
        appending = asyncio.create_task(source.journal.append(versions, [late]))
        await source.until_blocked(appending)
    with pytest.raises(StaleSnapshot):
        await appending
    assert await source.count_rows("deliveries") == 0


async def test_disabled_endpoint_starts_a_period_on_the_new_shard(source, target, database_dsn, target_dsn):
    await source.sql("update endpoints set status = 'disabled', status_cause = 'gone' where name = 'ledger'")
    await asyncio.to_thread(copy_tenant, database_dsn, target_dsn)
    assert await target.value("select cause from disabled_periods where enabled_at is null") == "gone"


async def test_endpoint_that_a_user_also_disabled_stays_out_of_recoveries(source, target, database_dsn, target_dsn):
    endpoint = await source.value(
        "update endpoints set status = 'disabled', status_cause = 'gone' where name = 'ledger' returning id"
    )
    await source.endpoints.set_state(TENANT, endpoint, EndpointState.DISABLED)
    await asyncio.to_thread(copy_tenant, database_dsn, target_dsn)
    assert await target.value("select status_cause from endpoints where name = 'ledger'") == "manual"


async def deliver(world, count):
    """Deliver events to one of the tenant's endpoints, and return the last position."""
    endpoint = await world.value("select id from endpoints where name <> 'ledger'")
    await world.append(*(event(to=[endpoint], tenant=TENANT, partition=3) for _ in range(count)))
    await world.record(*(attempt(each) for each in (await world.claim()).deliveries))
    return await world.value("select max(number) from journal")


async def leave_dead_letter(world):
    endpoint = await world.value("select id from endpoints where name <> 'ledger'")
    await world.append(event(to=[endpoint], tenant=TENANT, partition=3))
    (claimed,) = (await world.claim()).deliveries
    await world.record(attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))


async def keep_request(world):
    credentials = CredentialFactory(world.database, world.vault)
    await credentials.key("operator")
    await credentials.vendor("github", TENANT)
    await world.sql(
        "insert into rejections (id, tenant, source_id, received_at, cause, body_bytes, request)"
        " select secret_id, tenant, id, now(), 'signature_mismatch', 0, '' from sources where tenant = $1",
        TENANT,
    )


@pytest.mark.parametrize("leave_behind", [leave_dead_letter, keep_request])
async def test_neither_script_leaves_anything_behind(source, target, database_dsn, target_dsn, leave_behind):
    await leave_behind(source)
    before = await row_counts(target)
    assert "still has" in await asyncio.to_thread(copy_tenant, database_dsn, target_dsn)
    assert "still has" in await asyncio.to_thread(leave_tenant, database_dsn)
    assert await row_counts(target) == before
    assert await source.value("select count(*) from endpoints where removed_at is null") == 2


async def move(source_dsn, target_dsn):
    assert await asyncio.to_thread(copy_tenant, source_dsn, target_dsn) == COPIED
    assert RETIRED in await asyncio.to_thread(leave_tenant, source_dsn, target_dsn)


async def test_move_changes_the_declared_tables(source, target, database_dsn, target_dsn):
    await deliver(source, 1)
    await source.sql(
        "update endpoints set status = 'disabled', status_cause = 'gone', when_disabled = 'skip' where name = 'ledger'"
    )
    await source.sql("insert into email_holds values ($1, now())", TENANT)
    await source.sql("update tenants set payload_retention_seconds = 60")
    populated = await tables_containing(source, TENANT) | {"secrets", "endpoint_state", "transformations"}
    copied = populated & await declared(source, "move", "merge", "replace")
    async with changed_tables(target) as changed:
        await move(database_dsn, target_dsn)
    # The fence advances only if the tenant uses a gated feature, and this version gates none.
    advanced = await declared(source, "move", "restart", "advance") - {"upgrade_fence"}
    assert changed == copied | advanced


async def test_failure_period_continues_after_a_move(source, target, database_dsn, target_dsn):
    """Otherwise, an endpoint that was reported as failing would never be reported as recovered."""
    await source.sql(
        "update endpoint_state set failing_since = now(), first_failed_at = now(), failing_reported_at = now(),"
        " failed_attempts = 3, looked_from = now()"
    )
    await move(database_dsn, target_dsn)
    query = "select failing_since, first_failed_at, failing_reported_at, failed_attempts from endpoint_state"
    assert await target.sql(query) == await source.sql(query)
    assert await target.count_rows("endpoint_state where looked_from >= failing_since") == 0


@pytest.mark.parametrize(("neighbors_events", "position"), [(1, 4), (3, 4), (5, 6)])
async def test_positions_continue_above_both_shards(
    source, target, database_dsn, target_dsn, neighbors_events, position
):
    await target.add_tenant("acct_neighbor", 3)
    await target.append(*(event(tenant="acct_neighbor", partition=3) for _ in range(neighbors_events)))
    await deliver(source, 3)
    await move(database_dsn, target_dsn)
    assert (await run_verification(target)).ok
    assert await deliver(target, 1) == position
    assert (await run_verification(target)).ok


async def test_returning_tenant_brings_its_changes(source, target, database_dsn, target_dsn):
    await source.sql("insert into email_holds values ($1, now())", TENANT)
    await move(database_dsn, target_dsn)
    retired_revision = await source.value("select max(revision) from endpoints")
    await target.sql("delete from email_holds")
    await target.sql("update endpoints set removed_at = now() where name <> 'ledger'")
    await target.sql("update endpoints set status = 'disabled', status_cause = 'gone' where name = 'ledger'")
    await move(target_dsn, database_dsn)
    ((name, status, revision),) = await source.sql(
        "select name, status, revision from endpoints where removed_at is null"
    )
    assert (name, status) == ("ledger", "disabled")
    assert revision > retired_revision
    assert (await source.count_rows("email_holds"), await source.count_rows("disabled_periods")) == (0, 1)


@pytest.mark.parametrize("obstacle", ["namesake", "active copy", "unknown key"])
async def test_rejected_copy_changes_nothing(source, target, database_dsn, target_dsn, obstacle):
    if obstacle == "namesake":
        await target.add_tenant(TENANT, 3)
    elif obstacle == "active copy":
        await move(database_dsn, target_dsn)
    else:
        await target.sql("delete from key_marks")
    async with changed_tables(target) as changed:
        output = await asyncio.to_thread(copy_tenant, database_dsn, target_dsn)
    assert ("RELAY_SECRET_KEYS" if obstacle == "unknown key" else "leave-tenant.sql") in output
    assert not changed


async def test_payloads_expire_in_both_databases(source, target, database_dsn, target_dsn):
    await source.sql("update tenants set payload_retention_seconds = 60, svix_payload_retention = true")
    await deliver(source, 1)
    await move(database_dsn, target_dsn)
    await deliver(target, 1)
    assert await target.value("select svix_payload_retention from tenants where id = $1", TENANT)
    for world in (source, target):
        await backdate(world.database, [await world.value("select id from receipts")], 1)
        expiry = PayloadExpiry(world.database, 100)
        while await expiry.take_step():
            pass
        assert await world.value("select payload from journal") == b""


async def test_source_date_style_does_not_change_timestamps(source, target, database_dsn, target_dsn):
    await source.sql(f"alter database {await source.value('select current_database()')} set datestyle = 'SQL, DMY'")
    await source.sql("update tenants set created_at = '2026-02-03'")
    assert await asyncio.to_thread(copy_tenant, database_dsn, target_dsn) == COPIED
    assert (await target.value("select created_at from tenants where id = $1", TENANT)).month == 2


async def test_unknown_tenant_fails_both_scripts(database_dsn, target_dsn):
    assert "ERROR" in await asyncio.to_thread(copy_tenant, database_dsn, target_dsn)
    assert "ERROR" in await asyncio.to_thread(leave_tenant, database_dsn)


async def test_leave_keeps_the_only_live_endpoints(source, target, database_dsn, target_dsn):
    assert "ERROR" in await asyncio.to_thread(leave_tenant, database_dsn, target_dsn)
    await asyncio.to_thread(copy_tenant, database_dsn, target_dsn)
    assert "keys: 0, sources: 0, endpoints: 2" in await asyncio.to_thread(leave_tenant, database_dsn, target_dsn)
    for other in (database_dsn, target_dsn):
        assert "ERROR" in await asyncio.to_thread(leave_tenant, target_dsn, other)
    assert await target.count_rows("endpoints where removed_at is null") == 2
