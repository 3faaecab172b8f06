"""Backups of a database that has other applications' objects or unusual settings."""

import asyncio
import subprocess
from contextlib import closing
from urllib.parse import urlsplit

import asyncpg
import pytest

from relay.embedded.programs import find_programs
from relay.operations.backup.archive import Archive
from relay.process.errors import CannotRun
from relay.store.backup.restores import RestoreRejected, load_dump
from relay.store.db import statements
from relay.store.db.database import Database
from relay_client import inbox, outbox
from tests.docs.tree import ROOT
from tests.support.installation import Installation
from tests.system.backup.commands import assert_fails, keys_of, run
from tests.system.conftest import fresh_database

RELEASED = ROOT / "tests/released/0.2.0/database/backup.dump"
OBJECTS = """
select pg_describe_object(tableoid, oid, 0) from (
    select tableoid, oid from pg_class where relnamespace = current_schema()::regnamespace
    union all select tableoid, oid from pg_proc where pronamespace = current_schema()::regnamespace
    union all select tableoid, oid from pg_constraint
              where connamespace = current_schema()::regnamespace and contype <> 'n'
    union all select tableoid, oid from pg_trigger where not tgisinternal) o order by 1"""
SELF_CONTAINED = """
insert into relay_outbox (type, payload) values ('order.paid', '{}');
insert into relay_inbox values ('msg_1');
create table "My notes.v2" (id serial primary key, tenant text references tenants);
insert into "My notes.v2" (tenant) values ('acct_default');
create view notes as table "My notes.v2";
create index by_type on journal (type)"""
OTHERS = """
create schema app;
create domain app.email as text;
create function app.fold(text) returns text immutable return lower($1);
create type contact as (email app.email);
create table app_users (id int generated always as identity, email app.email, tenant text references tenants);
insert into app_users (email) values ('a@example.com');
create table "Odd *.name" (id serial);
revoke all on "Odd *.name", "Odd *.name_id_seq" from current_user;
create table guarded (id int);
alter table guarded enable row level security, force row level security;
create view report as select id::app.email from tenants;
create materialized view totals as select count(*) from report;
create function schema_owner(app.email) returns text return 'COPY a.b (c) FROM stdin;';
create function app.refuse() returns trigger language plpgsql as 'begin raise exception ''no''; end';
create trigger refuse before update on journal_heads execute function app.refuse();
create index folded on journal (app.fold(type));
create policy mine on tenants using (app.fold(id) = 'a');
comment on table tenants is 'COPY a.b (c) FROM stdin;'"""
START_PRUNING = """
select copy_kept_events(jsonb_populate_record(null::old_days, '{"day": "2000-01-01"}'), 'early', 1, 1)"""
ANOTHER_SERVER = """
-- PostgreSQL 15.20 records this option, and Debian's build has lz4. The embedded server accepts neither.
update pg_attribute set attoptions = '{pg_attver=26609392}', attcompression = 'l'
where attrelid = 'journal'::regclass and attname = 'payload'"""
UNUSUAL = (
    "bytea_output = escape",
    "quote_all_identifiers = on",
    "standard_conforming_strings = off",
    "array_nulls = off",
    "datestyle = 'SQL, DMY'",
    "intervalstyle = sql_standard",
    "default_transaction_isolation = serializable",
)


async def execute(dsn, script):
    connection = await asyncpg.connect(dsn)
    try:
        await connection.execute(script)
    finally:
        await connection.close()


async def configure(dsn, *settings):
    await execute(dsn, ";".join(f"alter database {urlsplit(dsn).path[1:]} set {each}" for each in settings))


@pytest.fixture
def target(installation, database_server, tmp_path):
    (directory := tmp_path / "target").mkdir()
    with fresh_database(database_server, "template0") as dsn, closing(Installation(directory, dsn)) as made:
        made.environment |= keys_of(installation)
        yield made


@pytest.mark.slow
async def test_restore_skips_only_objects_that_the_target_cannot_take(installation, target, tmp_path):
    await installation.fetch("create table early partition of journal for values from (minvalue) to ('2001-01-01')")
    await installation.fetch(START_PRUNING)
    await execute(installation.dsn, ";".join([*outbox.SCHEMA, *inbox.SCHEMA, SELF_CONTAINED]))
    expected = await installation.fetch(OBJECTS)
    await execute(installation.dsn, OTHERS)
    result = installation.run("admin", "backup", str(tmp_path / "dump"))
    assert (result.returncode, "app_users" in result.stderr, "guarded" in result.stderr) == (0, True, True)
    result = target.run("admin", "restore", str(tmp_path / "dump"))
    assert (result.returncode, "app_users" in result.stderr) == (0, True), result.stderr
    assert await target.fetch(OBJECTS) == expected
    for query in ("table relay_outbox", "table relay_inbox", "table notes", "select nextval('relay_outbox_id_seq')"):
        assert await target.fetch(query) == await installation.fetch(query)


@pytest.mark.parametrize("file", sorted(ROOT.glob("tests/released/*/database/backup.dump")), ids=lambda f: f.parts[-3])
async def test_nothing_in_a_released_backup_is_skipped(file):
    assert (await Archive(file).select()).others == []


async def test_another_servers_backup_restores_beside_an_application(installation, target, database_server, tmp_path):
    await execute(installation.dsn, ";".join(outbox.SCHEMA))
    await execute(installation.dsn, "create view recent as table journal; create materialized view old as table recent")
    await execute(database_server.dsn(urlsplit(installation.dsn).path[1:]), ANOTHER_SERVER)
    run(installation, "admin", "backup", tmp_path / "dump")
    await execute(target.dsn, "create table schema_migrations (version text); create schema relay")
    await execute(target.dsn, "alter default privileges grant all on tables to public")
    await configure(target.dsn, "search_path = relay, public")
    run(target, "admin", "restore", tmp_path / "dump")
    await target.fetch("select relay_enqueue('order.paid', '{}')")
    bodies = "select prosrc from pg_proc where pronamespace = current_schema()::regnamespace order by 1"
    for query in (OBJECTS, bodies):
        assert await target.fetch(query) == await installation.fetch(query)
    tables = "select relname from pg_class where relnamespace = 'relay'::regnamespace"
    assert await target.fetch(f"{tables} and has_table_privilege('public', oid, 'select')") == []


@pytest.mark.parametrize("statement", ["alter table a set (unknown = 1)", "insert into a values (null)", "nonsense"])
async def test_a_rejected_statement_undoes_the_restore(target, statement):
    async def steps(_schema):
        yield "create table a (id int not null);"
        yield f"{statement};"

    database = await Database.connect(target.dsn, name="relay restore", size=1)
    try:
        with pytest.raises(RestoreRejected):
            async with load_dump(database, steps):
                pass
    finally:
        await database.close()
    assert await target.fetch(OBJECTS) == []


@pytest.mark.parametrize(("offset", "value"), [(6, 99), (11, 3)], ids=["newer format", "zstd"])
async def test_unsupported_header_names_the_option(tmp_path, offset, value):
    content = bytearray(RELEASED.read_bytes())
    content[offset] = value
    (tmp_path / "dump").write_bytes(content)
    with pytest.raises(CannotRun, match="--pg-restore"):
        await Archive(tmp_path / "dump").inspect()


@pytest.mark.slow
@pytest.mark.parametrize("writer", ["relay", "pg_dump"])
async def test_unusual_settings_do_not_affect_a_restore(installation, target, tmp_path, writer):
    file, program = tmp_path / "dump", find_programs().path
    for each in (installation, target):
        await execute(each.dsn, 'alter schema public rename to "Web hooks"')
        await configure(each.dsn, *UNUSUAL, 'search_path = "Web hooks"')
    if writer == "relay":
        run(installation, "admin", "backup", file, "--pg-dump", program("pg_dump"))
    else:
        await asyncio.to_thread(subprocess.run, [program("pg_dump"), "-Fc", "-f", file, installation.dsn], check=True)
    run(target, "admin", "restore", file, "--pg-restore", program("pg_restore"))
    rows = "select * from schema_migrations order by number"
    assert await target.fetch(rows) == await installation.fetch(rows)


@pytest.mark.slow
async def test_backup_fails_if_relays_table_needs_an_outside_type(installation, tmp_path):
    await execute(installation.dsn, "create domain email as text; alter table tenants add billing_contact email")
    result = installation.run("admin", "backup", str(tmp_path / "dump"))
    assert (result.returncode, "billing_contact" in result.stderr) == (1, True)


@pytest.mark.slow
async def test_restore_does_not_replace_another_applications_function(installation, target, tmp_path):
    await execute(installation.dsn, "drop function schema_owner; delete from schema_functions")
    run(installation, "admin", "backup", tmp_path / "dump")
    await target.fetch("create function schema_owner(p_tenant text, p_type text) returns text return 'mine'")
    assert_fails(target, "admin", "restore", tmp_path / "dump")
    assert await target.value("select schema_owner('', '')") == "mine"


@pytest.mark.parametrize("name", ["transaction_timeout", "lock_timeout", "idle_session_timeout"])
async def test_bulk_session_lifts_time_limits(database_dsn, name):
    connection = await asyncpg.connect(database_dsn, server_settings={name: "1h"})
    try:
        await connection.execute(statements.text("prepare_bulk_session"))
        assert await connection.fetchval("select current_setting($1)", name) == "0"
    finally:
        await connection.close()
