"""A feature cannot be turned on while an older process runs, and fences out an older process that comes later."""

import asyncio
import re

import asyncpg
import pytest

from relay.domain.auth.tenants import TenantConfig
from relay.store.auth.tenants import TenantStore
from relay.store.db.database import Database
from relay.store.db.errors import OlderProcessRunning
from relay.store.db.migrate.functions import function_sources
from relay.store.db.upgrade_gate import (
    ANNOUNCING_SESSIONS,
    PREVIOUS_RELEASE,
    PREVIOUS_SCHEMA,
    SCHEMA_SETTING,
    schema_number,
)
from tests.released.chores import SHIM_MARKER
from tests.store.db.sessions import FENCE, session
from tests.support.gates import gate
from tests.support.installation import eventually
from tests.support.releases import PREVIOUS, RELEASES, ROOT, THIS_RELEASE

REQUIRE = "select require_release($1, 'a feature')"
FEATURES = function_sources()["gated_features"]
READ = "select count(*) from endpoints"
SCHEMAS = {each.version: each.schema for each in RELEASES}
RELAY_SETTINGS = {
    "plan_cache_mode": "force_generic_plan",
    "enable_seqscan": "off",
    "idle_in_transaction_session_timeout": "10s",
}
Fenced = asyncpg.ObjectNotInPrerequisiteStateError


def older_session(dsn, name="relay gateway api", schema=str(PREVIOUS.schema), **settings):
    """Connect as the previous release does."""
    return session(dsn, application_name=name, **{SCHEMA_SETTING: schema}, **RELAY_SETTINGS, **settings)


async def test_every_release_is_named(harness):
    assert {each: await harness.value("select release_schema($1)", each) for each in SCHEMAS} == SCHEMAS
    assert max(SCHEMAS.values()) <= await harness.value("select release_schema($1)", THIS_RELEASE) <= schema_number()
    assert (PREVIOUS.version, PREVIOUS.schema) == (PREVIOUS_RELEASE, PREVIOUS_SCHEMA)


@pytest.mark.parametrize("name", ANNOUNCING_SESSIONS)
async def test_current_process_neither_blocks_a_feature_nor_is_fenced(harness, database_dsn, name):
    process = await Database.connect(database_dsn, name=name, size=1)
    try:
        await harness.sql(REQUIRE, THIS_RELEASE)
        async with process.connection() as connection:
            assert await connection.fetchval(READ) == 0
        async with session(database_dsn, role="pg_read_all_data") as other_role:
            assert await other_role.fetchval("select oldest_running_schema()") == schema_number()
    finally:
        await process.close()


async def test_fence_recognizes_a_session_that_a_pooler_renamed(harness, database_dsn):
    await harness.sql(REQUIRE, THIS_RELEASE)
    async with older_session(database_dsn, "Supavisor") as older:
        with pytest.raises(Fenced):
            await older.fetchval(READ)


async def test_operators_and_commands_pass_the_fence(harness, database_dsn):
    await harness.sql(REQUIRE, THIS_RELEASE)
    async with session(database_dsn, application_name="psql", search_path="") as operator:
        assert await operator.fetchval("select count(*) from public.endpoints") == 0
        await operator.execute("insert into public.heartbeats values (gen_random_uuid(), 'gateway', now())")
    for name in ("relay backup", "psql", ""):
        async with older_session(database_dsn, name) as with_relays_settings:
            assert await with_relays_settings.fetchval(READ) == 0
    await harness.sql("analyze heartbeats")


async def test_session_with_a_cached_plan_keeps_the_fence_down(harness, database_dsn):
    async with older_session(database_dsn) as older:
        await older.fetchval(READ)
        with pytest.raises(OlderProcessRunning):
            await harness.sql(REQUIRE, THIS_RELEASE)


async def test_pooled_session_keeps_the_fence_down_only_during_its_transaction(harness, database_dsn):
    announced = {SCHEMA_SETTING: str(PREVIOUS.schema)}
    async with session(database_dsn, application_name="relay gateway api", **announced) as pooled:
        async with pooled.transaction():
            await pooled.execute(f"set local idle_in_transaction_session_timeout = '60s'; {READ}")
            with pytest.raises(OlderProcessRunning):
                await harness.sql(REQUIRE, THIS_RELEASE)
        await harness.sql(REQUIRE, THIS_RELEASE)


@pytest.mark.parametrize("ending", ["commit", "rollback"])
async def test_session_that_connects_meanwhile_waits_for_the_result(harness, database_dsn, ending):
    async with session(database_dsn) as change, older_session(database_dsn) as older:
        await change.execute("begin")
        await change.execute(REQUIRE, THIS_RELEASE)
        read = asyncio.create_task(older.fetchval(READ))
        is_blocked = "select cardinality(pg_blocking_pids($1)) > 0"
        await eventually(lambda: harness.value(is_blocked, older.get_server_pid()), 60.0, "the read waits")
        await change.execute(ending)
        (result,) = await asyncio.gather(read, return_exceptions=True)
    assert isinstance(result, Fenced) if ending == "commit" else result == 0


async def test_concurrent_features_do_not_reject_each_other(harness, database_dsn):
    async with session(database_dsn) as first, session(database_dsn) as second:
        async with first.transaction():
            await first.execute(REQUIRE, THIS_RELEASE)
            waiting = asyncio.create_task(second.execute(REQUIRE, THIS_RELEASE))
            is_blocked = "select cardinality(pg_blocking_pids($1)) > 0"
            await eventually(lambda: harness.value(is_blocked, second.get_server_pid()), 60.0, "the second waits")
        assert await waiting == "SELECT 1"


@pytest.mark.own_database
async def test_cached_plan_does_not_call_the_fence(database_dsn):
    calls = "select pg_stat_get_xact_function_calls('passes_upgrade_fence'::regproc)"
    async with older_session(database_dsn, track_functions="pl") as connection, connection.transaction():
        await connection.fetchval(READ)
        planned = await connection.fetchval(calls)
        await connection.fetchval(READ)
        assert await connection.fetchval(calls) == planned > 0


@pytest.mark.own_database
async def test_previous_release_blocks_only_turning_a_feature_on(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update endpoints set method = 'PUT'")
    await harness.sql(gate("endpoints", "r ->> 'method' <> 'POST'"))
    async with older_session(database_dsn) as older:
        await older.fetchval(READ)
        await harness.sql("update endpoints set method = 'PATCH', status = 'paused'")
        await harness.sql("update endpoints set method = 'POST'")
        with pytest.raises(OlderProcessRunning, match="teleportation"):
            await harness.sql("update endpoints set method = 'PUT'")
    assert await harness.value(FENCE) == PREVIOUS.schema


@pytest.mark.own_database
async def test_fence_stays_when_the_feature_is_turned_off(harness):
    await harness.add_endpoints(1)
    await harness.sql(gate("endpoints", "r ->> 'method' <> 'POST'"))
    await harness.sql("update endpoints set method = 'PUT'")
    await harness.sql("update endpoints set method = 'POST'")
    assert await harness.value(FENCE) > PREVIOUS.schema


async def test_releases_before_the_previous_one_are_fenced_out_from_the_start(harness, database_dsn):
    assert await harness.value(FENCE) == PREVIOUS.schema
    for announced in ("", str(RELEASES[-2].schema)):
        async with older_session(database_dsn, schema=announced) as older:
            with pytest.raises(Fenced):
                await older.fetchval(READ)
    async with older_session(database_dsn) as previous:
        assert await previous.fetchval(READ) == 0


async def test_gates_name_known_releases_and_are_off_by_default(harness):
    assert (
        await harness.sql("select feature from gated_features(null, null) where release_schema(release) is null") == []
    )
    gated = await harness.sql("select tgrelid::regclass::text from pg_trigger where tgname = 'gated_features'")
    assert {table for (table,) in gated} == {"endpoints", "tenants", "keys", "sources", "schemas", "audit"}
    for table, conditions in re.findall(r"if t = '(\w+)'(.*?)end if;", FEATURES, re.DOTALL):
        assert table in {name for (name,) in gated}
        columns = await harness.sql("select attname from pg_attribute where attrelid = $1::text::regclass", table)
        assert set(re.findall(r"r ->>? '(\w+)'", conditions)) <= {name for (name,) in columns}
    await harness.add_endpoints(1)
    await TenantStore(harness.database).create("acct_plain", TenantConfig("Plain"))
    assert await harness.value(FENCE) == PREVIOUS.schema


def test_every_function_for_the_previous_release_has_an_end():
    adapters = (ROOT / "src/relay/store/older_releases").glob("functions/*.sql")
    assert [path.name for path in adapters if not SHIM_MARKER.search(path.read_text(encoding="utf-8"))] == []
