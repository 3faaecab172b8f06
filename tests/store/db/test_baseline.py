"""A database that the schema files create equals one that went through the migrations."""

import re
import subprocess
from contextlib import closing

import psycopg
import pytest

from relay.embedded.programs import find_programs, program_environment
from relay.store.db.migrate import migrations
from relay.store.db.migrate.baseline import table_names
from relay.store.db.statements import SCHEMA_FILE, STORE_DIRECTORY
from tests.released.versions import RELEASES
from tests.store.db.migrating import blank_dsn, query, run_migrate
from tests.support.database import TEMPLATE

__all__ = ["blank_dsn"]

pytestmark = pytest.mark.own_database

DAILY_PARTITION = re.compile(r"(journal|delivery_attempts)_\d{8}")
VARYING_COLUMNS = ["applied_at", "created_at", "external_id_seed", "key"]
"""The seed rows' times and random keys."""

# Of two indexes that seem to cost the same, the planner takes the newer one.
INDEX_ORDER = """
select t.relname, array_agg(i.indexrelid::regclass::text order by i.indexrelid)
from pg_index i join pg_class t on t.oid = i.indrelid
where t.relnamespace = 'public'::regnamespace and not t.relispartition group by t.relname"""

# Tomorrow's partitions exist even if midnight passes between the two databases.
NEXT_PARTITIONS = """
select parent, days_ahead(parent) in (13, 14), count(*)
from unnest(array['journal', 'delivery_attempts']) parent
join pg_indexes i on i.tablename = parent || to_char(now() at time zone 'UTC' + interval '1 day', '_YYYYMMDD')
group by parent order by parent"""

HAS_FENCE = "select 1 where to_regclass('upgrade_fence') is not null"
READ_FENCE = "select oldest_schema from upgrade_fence"


def run_every_migration(dsn):
    run_migrate(dsn, bundled=migrations()[:1], functions={})
    run_migrate(dsn)


def dump_objects(dsn, *options):
    """Return each object's definition by its name and type. Daily partitions are left out."""
    command = [find_programs().path("pg_dump"), "--schema-only", "--no-owner", *options, dsn]
    dump = subprocess.run(command, capture_output=True, text=True, check=True, timeout=120, env=program_environment())
    text = dump.stdout.partition("--\n-- PostgreSQL database dump complete")[0]
    # PostgreSQL 18 names these constraints, and a restore can choose other names.
    text = re.sub(r"CONSTRAINT \w+_not_null\d* NOT NULL", "NOT NULL", text)
    text = re.sub(r"^SET default_table.*\n\n", "", text, flags=re.MULTILINE)
    parts = re.split(r"^--\n-- Name: (.*?); Schema: .*\n--\n", text, flags=re.MULTILINE)
    definitions = zip(parts[1::2], parts[2::2], strict=True)
    return {name: definition.strip() for name, definition in definitions if not DAILY_PARTITION.search(name)}


def seed_rows(dsn):
    """Return the rows of each table that has any. A finished backfill's cursor is never read, so it is left out."""
    rows = {}
    with closing(psycopg.connect(dsn, autocommit=True)) as connection:
        for table in set(table_names()) - {"schema_backfills"}:
            select = f"select (to_jsonb(t) - %s::text[])::text from {table} t order by 1"  # noqa: S608 - Relay's own names
            if found := connection.execute(select, [VARYING_COLUMNS]).fetchall():
                rows[table] = found
    return rows


def describe(dsn):
    rows = {f"rows of {table}": found for table, found in seed_rows(dsn).items()}
    indexes = {f"indexes of {table}": names for table, names in query(dsn, INDEX_ORDER)}
    return dump_objects(dsn) | rows | indexes | {"partitions": query(dsn, NEXT_PARTITIONS)}


def differences(new, upgraded):
    names = sorted(new.keys() | upgraded.keys())
    return {name: (new.get(name), upgraded.get(name)) for name in names if new.get(name) != upgraded.get(name)}


@pytest.fixture(scope="module")
def migrated(database_server):
    """The description of a database that ran every migration."""
    with database_server.sync_copy_of("template0") as dsn:
        run_every_migration(dsn)
        return describe(dsn)


@pytest.fixture(scope="module")
def new_objects(shared_dsn):
    """The definitions in a new database, without privileges, which the recordings lack."""
    return dump_objects(shared_dsn, "--no-privileges")


@pytest.fixture
def new_dsn(database_server):
    with database_server.sync_copy_of(TEMPLATE) as dsn:
        yield dsn


def test_new_database_equals_the_result_of_all_migrations(new_dsn, migrated):
    assert differences(describe(new_dsn), migrated) == {}


def test_planted_differences_are_found(new_dsn, migrated):
    changes = {
        "secrets; Type: TABLE": "alter table secrets drop copied_from, add copied_from text",
        "receipts; Type: TABLE": "alter table receipts set (fillfactor = 48)",
        "parked_at(); Type: FUNCTION": "alter function parked_at() stable",
        "audit_fence; Type: STATISTICS": "drop statistics audit_fence",
        "rows of attempt_shards": "delete from attempt_shards where shard = 255",
        "indexes of deliveries": "reindex index concurrently deliveries_pending",
    }
    for change in changes.values():
        query(new_dsn, change)

    assert differences(describe(new_dsn), migrated).keys() == changes.keys()


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_new_database_equals_each_upgraded_release(release, new_objects, new_dsn, blank_dsn):
    query(blank_dsn, (release / "database/dump.sql").read_bytes())
    recorded_fence = query(blank_dsn, READ_FENCE) if query(blank_dsn, HAS_FENCE) else []
    run_migrate(blank_dsn)

    assert differences(new_objects, dump_objects(blank_dsn, "--no-privileges")) == {}
    new, upgraded = seed_rows(new_dsn), seed_rows(blank_dsn)
    for table in ("schema_migrations", "schema_functions"):
        assert new.pop(table) == upgraded[table]
    # A recording that uses a gated feature has already raised the fence.
    assert query(blank_dsn, READ_FENCE) == max(query(new_dsn, READ_FENCE), recorded_fence)
    # Use has changed the other seed rows, and has added tenants and sources.
    for table in ("tenants", "sources"):
        select = f"select id, name from {table}"  # noqa: S608 - constants
        assert set(query(new_dsn, select)) <= set(query(blank_dsn, select))
        del new[table]
    assert {table: len(rows) for table, rows in new.items()} == {table: len(upgraded[table]) for table in new}


def test_every_role_can_pass_the_fence_whatever_the_default_privileges(blank_dsn):
    query(blank_dsn, "alter default privileges revoke execute on functions from public")
    run_migrate(blank_dsn)
    callable_functions = """
        select proname from pg_proc
        where pronamespace = 'public'::regnamespace and has_function_privilege('public', oid, 'execute')"""
    assert query(blank_dsn, callable_functions) == [("passes_upgrade_fence",)]


@pytest.mark.parametrize("select", ["select key from subject_key", "select external_id_seed from tenants"])
def test_each_installation_gets_its_own_random_keys(new_dsn, blank_dsn, select):
    run_migrate(blank_dsn)
    assert query(new_dsn, select) != query(blank_dsn, select)


def test_every_table_and_view_has_a_comment():
    text = "\n".join(file.read_text(encoding="utf-8") for file in STORE_DIRECTORY.glob(f"*/{SCHEMA_FILE}"))
    definitions = re.findall(r"^(.*)\n(create (?:table|view) .*)", text, re.MULTILINE)
    assert len(definitions) >= len(table_names()) > 0
    assert [definition for above, definition in definitions if not above.startswith("-- ")] == []
