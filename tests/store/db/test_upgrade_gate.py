"""A feature cannot be turned on while an older process runs, and fences out an older process that comes later."""

import asyncio
import json
import re
from contextlib import asynccontextmanager
from uuid import uuid4

import asyncpg
import pytest

from relay import __version__
from relay.domain.auth.secret import Secret
from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.domain.delivery.backoff import PRESETS
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.vendors.options import parse_options
from relay.domain.vendors.providers import PROVIDERS
from relay.store.auth.tenants import TenantStore
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.db.errors import OlderProcessRunning
from relay.store.db.migrate.files import migrations
from relay.store.db.migrate.functions import function_sources
from relay.store.db.upgrade_gate import ANNOUNCING_SESSIONS, SCHEMA_SETTING, schema_number
from relay.store.sources.vendors import VendorStore
from tests.store.harness import TENANT
from tests.support.credentials import CredentialFactory
from tests.support.installation import eventually
from tests.support.releases import RELEASES
from tests.support.vendor_requests import SAMPLE_TYPES

REQUIRE = "select require_release($1, 'a feature')"
FEATURES = function_sources()["gated_features"]
READ = "select count(*) from endpoints"
FENCE = "select oldest_schema from upgrade_fence"
SCHEMAS = {each.version: each.schema for each in RELEASES}
THIS_RELEASE = __version__.partition(".dev")[0]
RELAY_SETTINGS = {
    "plan_cache_mode": "force_generic_plan",
    "enable_seqscan": "off",
    "idle_in_transaction_session_timeout": "10s",
}
Fenced = asyncpg.ObjectNotInPrerequisiteStateError


@asynccontextmanager
async def session(dsn, **settings):
    connection = await asyncpg.connect(dsn, server_settings=settings)
    try:
        yield connection
    finally:
        await connection.close()


def older_session(dsn, name="relay gateway api", **settings):
    """Connect as version 0.2.0 does."""
    return session(dsn, application_name=name, **RELAY_SETTINGS, **settings)


async def test_every_release_is_named(harness):
    assert {each: await harness.value("select release_schema($1)", each) for each in SCHEMAS} == SCHEMAS
    assert max(SCHEMAS.values()) <= await harness.value("select release_schema($1)", THIS_RELEASE) <= schema_number()
    assert await harness.value("select bool_and(release_schema(release) is not null) from gated_features(null, null)")


@pytest.mark.parametrize(
    ("options", "releases"),
    [
        ({"hmac": {"header": "a", "signed_text": "url {timestamp}{body}"}}, []),
        ({"challenge": "query:a"}, ["0.4.0"]),
        ({"challenge_response": "text"}, ["0.4.0"]),
        ({"subject_from": "query:a"}, ["0.4.0"]),
        ({"ordering_key_from": "query:a"}, ["0.4.0"]),
        ({"max_payload_bytes": 1}, ["0.4.0"]),
        *(({"hmac": {name: "a"}}, ["0.4.0"]) for name in ("separator", "timestamp_prefix", "key_encoding")),
        ({"hmac": {"tolerance": "1d"}}, ["0.4.0"]),
        *(({"hmac": {"signed_text": text}}, ["0.4.0"]) for text in ("{url}{body}", "{header:a}{body}")),
    ],
)
async def test_new_source_options_are_gated(harness, options, releases):
    used = "select release from gated_features('sources', $1::text::jsonb) where is_used"
    assert [row["release"] for row in await harness.sql(used, json.dumps({"options": options}))] == releases


async def test_only_new_providers_are_gated(harness):
    gated = """select array_agg(p)
               from unnest($1::text[]) p, gated_features('sources', jsonb_build_object('provider', p))
               where is_used and release = '0.4.0'"""
    assert set(await harness.value(gated, [*PROVIDERS, None])) == PROVIDERS.keys() - SAMPLE_TYPES.keys()


async def test_unlisted_feature_is_an_error(harness):
    with pytest.raises(asyncpg.NoDataFoundError):
        await harness.sql("select feature_release('teleportation')")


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


async def test_fence_stops_only_the_releases_before_the_feature(harness, database_dsn):
    previous = {SCHEMA_SETTING: str(SCHEMAS["0.3.0"])}
    await harness.sql(REQUIRE, "0.3.0")
    async with older_session(database_dsn) as older, older_session(database_dsn, **previous) as newer:
        with pytest.raises(Fenced):
            await older.fetchval(READ)
        assert await newer.fetchval(READ) == 0
        with pytest.raises(OlderProcessRunning):
            await harness.sql(REQUIRE, "0.4.0")
    await eventually(lambda: harness.value("select raise_upgrade_fence('0.4.0')"), 60.0, "the sessions end")
    async with older_session(database_dsn, **previous) as newer:
        with pytest.raises(Fenced):
            await newer.fetchval(READ)


@pytest.mark.parametrize(
    ("provider", "old", "new"),
    [("stripe", "whsec_a", "whsec_a,whsec_b"), ("standard", "whsec_YQ==", "whpk_" + "A" * 43)],
)
async def test_vendor_secret_that_0_3_0_cannot_use_is_gated(harness, database_dsn, provider, old, new):
    credentials = CredentialFactory(harness.database, harness.vault)
    await credentials.key("admin")
    store, source = VendorStore(credentials.issuer, TENANT, None), uuid4()

    def create(name, source_id, secret):
        options, token = parse_options(provider, {}), Secret(source_id.hex)
        return store.create(source_id, name, options, url_token=token, secret=Secret(secret), verify_token=None)

    async with older_session(database_dsn, **{SCHEMA_SETTING: str(SCHEMAS["0.3.0"])}) as older:
        await older.fetchval(READ)
        await create("a", source, old)
        for change in (
            lambda: create("b", uuid4(), new),
            lambda: store.change(source, {}, Secret(new)),
            lambda: store.rotate(source, Secret(new), 60),
        ):
            with pytest.raises(OlderProcessRunning):
                await change()


async def test_custom_cloudevents_header_is_gated(harness, database_dsn):
    async with older_session(database_dsn, **{SCHEMA_SETTING: str(SCHEMAS["0.3.0"])}) as older:
        await older.fetchval(READ)
        await harness.add_endpoint(EndpointConfig("a", "https://example.com/", headers={"Center": "a"}))
        with pytest.raises(OlderProcessRunning):
            await harness.add_endpoint(EndpointConfig("b", "https://example.com/", headers={"Ce-Type": "a"}))


async def test_fence_stays_when_the_feature_is_turned_off(harness):
    await harness.add_endpoints(1)
    await harness.sql("update endpoints set transformation_enabled = true")
    await harness.sql("update endpoints set transformation_enabled = null")
    assert await harness.value(FENCE) == SCHEMAS["0.3.0"]


async def test_feature_that_a_gateway_of_the_previous_release_gates_raises_the_fence(harness):
    await harness.sql("select require_upgraded_processes(104, 'long URLs')")
    assert await harness.value(FENCE) == SCHEMAS["0.3.0"]


def test_current_code_names_its_features_instead_of_passing_a_schema():
    sources = {**function_sources(), **{name: each.text for name, each in statements.load().items()}}
    assert [name for name, sql in sources.items() if "require_upgraded_processes(" in sql] == [
        "require_upgraded_processes"
    ]


async def test_fence_recognizes_a_session_that_a_pooler_renamed(harness, database_dsn):
    await harness.sql(REQUIRE, "0.3.0")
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
            await harness.sql(REQUIRE, "0.3.0")


async def test_pooled_session_keeps_the_fence_down_only_during_its_transaction(harness, database_dsn):
    async with session(database_dsn, application_name="relay gateway api") as pooled:
        async with pooled.transaction():
            await pooled.execute(f"set local idle_in_transaction_session_timeout = '60s'; {READ}")
            with pytest.raises(OlderProcessRunning):
                await harness.sql(REQUIRE, "0.3.0")
        await harness.sql(REQUIRE, "0.3.0")


@pytest.mark.parametrize("ending", ["commit", "rollback"])
async def test_session_that_connects_meanwhile_waits_for_the_result(harness, database_dsn, ending):
    async with session(database_dsn) as change, older_session(database_dsn) as older:
        await change.execute("begin")
        await change.execute(REQUIRE, "0.3.0")
        read = asyncio.create_task(older.fetchval(READ))
        is_blocked = "select cardinality(pg_blocking_pids($1)) > 0"
        await eventually(lambda: harness.value(is_blocked, older.get_server_pid()), 60.0, "the read waits")
        await change.execute(ending)
        (result,) = await asyncio.gather(read, return_exceptions=True)
    assert isinstance(result, Fenced) if ending == "commit" else result == 0


async def test_concurrent_features_do_not_reject_each_other(harness, database_dsn):
    async with session(database_dsn) as first, session(database_dsn) as second:
        async with first.transaction():
            await first.execute(REQUIRE, "0.3.0")
            waiting = asyncio.create_task(second.execute(REQUIRE, "0.3.0"))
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


@pytest.mark.parametrize(
    ("change", "is_connected", "is_raised"),
    [
        ("select", True, False),
        ("select", False, True),
        ("update endpoints set public_key = 'k'", True, True),
        ("update tenants set restrict_customer_keys = true", True, True),
        ("""update journal set forwarded = '[["relay-script-params", "{}"]]'""", True, True),
    ],
)
async def test_migration_finds_the_features_of_a_database_without_a_fence(
    harness, database_dsn, change, is_connected, is_raised
):
    (backfill,) = (each.sql for each in migrations() if "features_in_use" in each.name)
    await harness.enqueue(1, *await harness.add_endpoints(1))
    await harness.sql(change)
    await harness.sql("update upgrade_fence set oldest_schema = $1", SCHEMAS["0.2.0"])
    async with older_session(database_dsn, "relay gateway checks" if is_connected else "psql"):
        await harness.sql(backfill, None)
    assert await harness.value(FENCE) == SCHEMAS["0.3.0" if is_raised else "0.2.0"]


@pytest.mark.parametrize(
    "change",
    [
        "update tenants set max_endpoints = 1",
        "update tenants set unrouted = 'close'",
        "update tenants set kind = 'organization'",
        """insert into keys (id, tenant, name, scopes, secret_sha256, expires_at)
           values (gen_random_uuid(), 'acct_default', 'k', '{read}', sha256('k'), now())""",
        """insert into audit (id, tenant, actor, actor_tenant, action, changes, details)
           values (gen_random_uuid(), 'acct_default', 'local', 'acct_default', 'payload.erase', '[]', '{}')""",
    ],
)
async def test_features_outside_endpoints_wait_for_the_first_release(harness, database_dsn, change):
    await harness.sql("update unannounced_schema set number = release_schema('0.1.0')")
    async with session(database_dsn, application_name="relay gateway checks"):
        with pytest.raises(OlderProcessRunning):
            await harness.sql(change)


async def test_older_process_blocks_only_turning_a_feature_on(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update endpoints set method = 'PUT'")
    await harness.sql("update unannounced_schema set number = release_schema('0.1.0')")
    async with session(database_dsn, application_name="relay dispatcher claims"):
        await harness.sql("update endpoints set method = 'PATCH', status = 'paused'")
        with pytest.raises(OlderProcessRunning, match="retry_on"):
            await harness.sql("update endpoints set retry_on = 'any'")
        await harness.sql("update endpoints set method = 'POST'")


async def test_retry_preset_that_an_older_process_lacks_is_gated(harness, database_dsn):
    await harness.add_endpoints(1)
    await harness.sql("update unannounced_schema set number = release_schema('0.1.0')")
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
        with pytest.raises(OlderProcessRunning, match="queue destinations"):
            await harness.sql(choose)


async def test_values_beyond_older_limits_are_gated(harness, database_dsn):
    url, tenants = "https://example.com/?a=", TenantStore(harness.database)
    await tenants.create("acct_org", TenantConfig("Acme", TenantKind.ORGANIZATION))
    async with session(database_dsn, application_name="relay dispatcher claims"):
        await harness.add_endpoint(EndpointConfig("a", url.ljust(2048, "a"), headers={"A": "e"}))
        for config in (EndpointConfig("b", url.ljust(2049, "a")), EndpointConfig("b", url, headers={"A": "é"})):
            with pytest.raises(OlderProcessRunning):
                await harness.add_endpoint(config)
        await tenants.create("acct_a", TenantConfig("A", TenantKind.CUSTOMER, "acct_org", "x"))
        with pytest.raises(OlderProcessRunning):
            await tenants.create("acct_b", TenantConfig("B", TenantKind.CUSTOMER, "acct_org", "acct_x"))


async def test_features_name_real_columns_and_are_off_by_default(harness):
    lists = re.findall(r"if t = '(\w+)'(.*?)end if;", FEATURES, re.DOTALL)
    assert len(lists) == await harness.value("select count(*) from pg_trigger where tgname = 'gated_features'")
    for table, condition in lists:
        columns = await harness.sql("select attname from pg_attribute where attrelid = $1::text::regclass", table)
        assert set(re.findall(r"r ->>? '(\w+)'", condition)) <= {name for (name,) in columns}
        triggers = "select count(*) from pg_trigger where tgrelid = $1::text::regclass and tgname = 'gated_features'"
        assert await harness.value(triggers, table) == 1
    await harness.sql("update unannounced_schema set number = release_schema('0.1.0')")
    await harness.add_endpoints(1)
    await TenantStore(harness.database).create("acct_plain", TenantConfig("Plain"))
    assert await harness.value(FENCE) == SCHEMAS["0.1.0"]


async def test_only_patterns_that_the_first_release_cannot_route_are_gated(harness):
    query = (
        "select count(*) from gated_features('endpoints', jsonb_build_object('event_types', $1::text[])) where is_used"
    )
    assert await harness.value(query, ["*", "order.*", "order.paid"]) == 0
    for pattern in ("*.created", "orders/*", "orders:*"):
        assert await harness.value(query, ["*", pattern]) == 1


async def test_even_a_disabled_script_is_gated(harness, database_dsn):
    await harness.add_endpoints(1)
    async with session(database_dsn, application_name="relay dispatcher claims"):
        with pytest.raises(OlderProcessRunning, match="transformations"):
            await harness.sql("update endpoints set transformation_enabled = false")


async def test_oauth2_is_gated_only_with_params(harness, database_dsn):
    await harness.add_endpoints(1)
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
    async with session(database_dsn, application_name="relay dispatcher claims"):
        with pytest.raises(OlderProcessRunning, match="Ed25519"):
            await harness.sql(f"update endpoints set {change}")  # noqa: S608 - constants
