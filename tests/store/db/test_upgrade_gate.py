"""A feature cannot be turned on while an older process runs, and an older process cannot claim its deliveries."""

import re
from contextlib import asynccontextmanager

import asyncpg
import pytest

from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.domain.delivery.backoff import PRESETS
from relay.domain.endpoints.config import EndpointConfig
from relay.store.auth.tenants import TenantStore
from relay.store.db.database import Database
from relay.store.db.errors import OlderProcessRunning
from relay.store.db.migrate.functions import function_sources
from relay.store.db.upgrade_gate import ANNOUNCING_SESSIONS, SCHEMA_SETTING, schema_number

REQUIRE = "select require_upgraded_processes($1, 'a feature')"
FEATURES = function_sources()["endpoint_features"]


@asynccontextmanager
async def session(dsn, **settings):
    connection = await asyncpg.connect(dsn, server_settings=settings)
    try:
        yield connection
    finally:
        await connection.close()


@pytest.mark.parametrize("name", ANNOUNCING_SESSIONS)
async def test_process_blocks_only_features_that_are_newer_than_itself(harness, database_dsn, name):
    await harness.sql(REQUIRE, schema_number() + 1)
    process = await Database.connect(database_dsn, name=name, size=1)
    try:
        await harness.sql(REQUIRE, schema_number())
        with pytest.raises(OlderProcessRunning):
            await harness.sql(REQUIRE, schema_number() + 1)
        async with session(database_dsn, role="pg_read_all_data") as other_role:
            assert await other_role.fetchval("select oldest_running_schema()") == schema_number()
    finally:
        await process.close()


async def test_older_process_blocks_only_turning_a_feature_on(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update endpoints set method = 'PUT'")
    await harness.sql("update unannounced_schema set number = 41")
    async with session(database_dsn, application_name="relay dispatcher claims"):
        await harness.sql("update endpoints set method = 'PATCH', status = 'paused'")
        with pytest.raises(OlderProcessRunning, match="retry_on"):
            await harness.sql("update endpoints set retry_on = 'any'")
        await harness.sql("update endpoints set method = 'POST'")


async def test_retry_preset_that_an_older_process_lacks_is_gated(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update unannounced_schema set number = 41")
    choose = "update endpoints set retry = jsonb_build_object('preset', $1::text)"
    async with session(database_dsn, application_name="relay dispatcher claims"):
        await harness.sql(choose, "patient")
        for preset in PRESETS.keys() - {"patient"}:
            with pytest.raises(OlderProcessRunning):
                await harness.sql(choose, preset)


async def test_transport_that_an_older_process_lacks_is_gated(harness, database_dsn):
    await harness.add_endpoints(1)
    choose = "update endpoints set transport = 'other', other_transport = 'pigeon'"
    async with session(database_dsn, application_name="relay dispatcher claims"):
        with pytest.raises(OlderProcessRunning, match="pigeon"):
            await harness.sql(choose)


async def test_values_beyond_older_limits_are_gated(harness, database_dsn):
    url, tenants = "https://example.com/?a=", TenantStore(harness.database)
    await tenants.create("acct_org", TenantConfig("Acme", TenantKind.ORGANIZATION))
    await harness.sql("update unannounced_schema set number = 66")
    async with session(database_dsn, application_name="relay dispatcher claims"):
        await harness.add_endpoint(EndpointConfig("a", url.ljust(2048, "a"), headers={"A": "e"}))
        for config in (EndpointConfig("b", url.ljust(2049, "a")), EndpointConfig("b", url, headers={"A": "é"})):
            with pytest.raises(OlderProcessRunning):
                await harness.add_endpoint(config)
        await tenants.create("acct_a", TenantConfig("A", TenantKind.CUSTOMER, "acct_org", "x"))
        with pytest.raises(OlderProcessRunning):
            await tenants.create("acct_b", TenantConfig("B", TenantKind.CUSTOMER, "acct_org", "acct_x"))


async def test_claims_are_checked_for_sessions_older_than_the_newest_feature(database_dsn):
    newest = max(map(int, re.findall(r"', (\d+), ", FEATURES)))
    for schema, is_outdated in ((newest - 1, True), (newest, False)):
        async with session(database_dsn, **{SCHEMA_SETTING: str(schema)}) as connection:
            assert await connection.fetchval("select is_outdated_session()") is is_outdated


async def test_features_name_real_columns_and_are_off_by_default(harness):
    await harness.add_endpoints(1)
    (endpoint,) = await harness.sql("select * from endpoints")
    assert set(re.findall(r"e ->> '(\w+)'", FEATURES)) <= set(endpoint.keys())
    assert await harness.sql("select f.* from endpoints e, endpoint_features(to_jsonb(e)) f") == []


async def test_only_patterns_that_the_first_release_cannot_route_are_gated(harness):
    query = "select count(*) from endpoint_features(jsonb_build_object('event_types', $1::text[]))"
    assert await harness.value(query, ["*", "order.*", "order.paid"]) == 0
    for pattern in ("*.created", "orders/*", "orders:*"):
        assert await harness.value(query, ["*", pattern]) == 1


async def test_even_a_disabled_script_is_gated(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update unannounced_schema set number = 66")
    async with session(database_dsn, application_name="relay dispatcher claims"):
        with pytest.raises(OlderProcessRunning, match="transformations"):
            await harness.sql("update endpoints set transformation_enabled = false")


async def test_oauth2_is_gated_only_with_params(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update unannounced_schema set number = 66")
    async with session(database_dsn, application_name="relay dispatcher claims"):
        await harness.sql("""update endpoints set oauth2 = '{"params": {}}'""")
        with pytest.raises(OlderProcessRunning, match="params"):
            await harness.sql("""update endpoints set oauth2 = '{"params": {"audience": "***"}}'""")


@pytest.mark.parametrize(
    "change",
    [
        "public_key = 'k'",
        "previous_public_key = 'k', previous_secret_id = secret_id, previous_secret_expires_at = now()",
    ],
)
async def test_current_and_previous_ed25519_keys_are_gated(harness, database_dsn, change):
    await harness.add_endpoints(1)
    await harness.sql("update unannounced_schema set number = 66")
    async with session(database_dsn, application_name="relay dispatcher claims"):
        with pytest.raises(OlderProcessRunning, match="Ed25519"):
            await harness.sql(f"update endpoints set {change}")  # noqa: S608 - constants


async def test_pinned_script_is_gated_after_its_removal_until_a_redrive(harness, database_dsn):
    await harness.enqueue(1, *await harness.add_endpoints(1))
    await harness.sql("""update deliveries set script_runs = '[{"generation": 0}]'""")
    claim = """update deliveries set status = 'in_flight', attempts = 1, lease_token = gen_random_uuid(),
               lease_until = now(), claimed_at = now()"""
    async with session(database_dsn, **{SCHEMA_SETTING: "111"}) as older:
        with pytest.raises(asyncpg.ObjectNotInPrerequisiteStateError, match="transformations"):
            await older.execute(claim)
        await harness.sql("update deliveries set generation = 1")
        assert await older.execute(claim) == "UPDATE 1"
