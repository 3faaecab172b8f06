"""Migrations in a database that has another program's objects and roles."""

import asyncpg
import psycopg
import pytest

from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated
from relay.store.db.migrate import check_migrated, migrate, migrations
from relay.store.db.migrate.access import closing_new_objects, describe_web_access, revoke_web_access
from relay.store.db.migrate.functions import function_sources
from tests.support.servers.postgres import throwaway_server

CATALOG = "select oid from pg_class union all select oid from pg_proc order by 1"
SUPABASE = """
create role anon; create role visitor; create role authenticator noinherit in role anon, visitor; create role runtime;
alter default privileges for role relay grant all on tables to public, anon, visitor, runtime;
alter default privileges for role relay grant all on sequences to public, anon, visitor, runtime;
alter default privileges for role relay grant all on functions to anon, visitor;
set role relay; create table orders (id int); create function total() returns int return 1;
create table journal_defaults (); create table journal_20240101_import ();
create function tags_of(uuid) returns int return 1"""
APPLICATION = {"orders", "total", "journal_defaults", "journal_20240101_import", "tags_of"}
ACCESS = """
select relname, has_table_privilege(%(role)s, oid, 'select, insert') from pg_class
where relnamespace = 'public'::regnamespace and relkind in ('r', 'p', 'v', 'S')
union all
select proname, has_function_privilege(%(role)s, oid, 'execute') from pg_proc
where pronamespace = 'public'::regnamespace"""
NEW_TABLES = """
select ensure_day_partitions('journal', 30),
       copy_kept_events(jsonb_populate_record(null::old_days, '{"day": "2000-01-01"}'), 'journal_default', 1, 1)"""


@pytest.mark.parametrize(
    ("name", "script"),
    [
        ("schema_migrations", "create table schema_migrations (version varchar primary key)"),
        ("restores", "create table restores (id int)"),
        ("sources", "create view sources as select 1"),
        ("tenants", "create type tenants as enum ()"),
        ("is_customer", "create function is_customer(text) returns boolean return true"),
    ],
)
async def test_another_programs_object_is_named_and_nothing_changes(empty_database, name, script):
    async with empty_database.connection() as connection:
        await connection.execute(script)
        before = await connection.fetch(CATALOG)
        for action in (migrate, check_migrated):
            with pytest.raises(NotMigrated, match=f"{name}.*search_path"):
                await action(empty_database)
        assert await connection.fetch(CATALOG) == before


async def test_own_schema_and_overloads_work_but_a_later_conflict_is_named(empty_dsn):
    connection = await asyncpg.connect(empty_dsn)
    database = await Database.connect(
        f"{empty_dsn}{'&' if '?' in empty_dsn else '?'}search_path=relay,public", name="t", size=1
    )
    try:
        await connection.execute("""
            create table schema_migrations (version text); create schema relay;
            create function replaced_append_events() returns int return 1;
            create function relay.is_customer(int, int) returns int return 2""")
        # Other functions may take types that a later migration creates.
        earlier, sources = migrations()[:142], function_sources()
        needed = {"release_schema", "tags_of"}.union(*(each.functions for each in earlier))
        await migrate(database, bundled=earlier, functions={name: sources[name] for name in needed & sources.keys()})
        await connection.execute("create table relay.search_blocks (id int)")
        with pytest.raises(NotMigrated, match="search_blocks"):
            await migrate(database)
        await connection.execute("alter table relay.search_blocks set schema public")
        await connection.execute("""
            drop function relay.tags_of; delete from relay.schema_functions where name = 'tags_of';
            create function relay.tags_of(p_forwarded jsonb) returns text[] return array['mine']""")
        with pytest.raises(NotMigrated, match="tags_of"):
            await migrate(database)
        await connection.execute("alter function relay.tags_of set schema public")
        await migrate(database)
        await check_migrated(database)
        assert await connection.fetchval("select replaced_append_events() + relay.is_customer(0, 0)") == 3
    finally:
        await database.close()
        await connection.close()


@pytest.fixture
def server():
    """A server of its own, because roles belong to all databases."""
    with throwaway_server() as running:
        yield running


async def test_web_roles_lose_access_and_other_roles_keep_it(server):
    def assert_closed():
        for role in ("public", "anon", "visitor"):
            usable = {name for name, is_allowed in admin.execute(ACCESS, {"role": role}) if is_allowed}
            assert usable == {*APPLICATION, "passes_upgrade_fence"}
        assert [name for name, is_allowed in admin.execute(ACCESS, {"role": "runtime"}) if not is_allowed] == []

    database, logged = await Database.connect(server.dsn, name="relay-tests", size=1), []
    try:
        with psycopg.connect(server.superuser_dsn, dbname="relay", autocommit=True) as admin:
            admin.execute(SUPABASE)
            await migrate(database, logged.append)
            admin.execute(NEW_TABLES)
            assert_closed()
            assert "runtime" in logged[-1]

            admin.execute("grant select (payload) on journal to visitor; grant all on function is_customer to public")
            await migrate(database)
            admin.execute("grant all on all functions in schema public to anon")
            assert "visitor" in await describe_web_access(database)
            await revoke_web_access(database)
            assert await describe_web_access(database) is None
            assert_closed()

            async with database.transaction() as restoring, closing_new_objects(restoring, with_others=True):
                await restoring.execute("create function send() returns int security definer return 1")
            assert_closed()
    finally:
        await database.close()
