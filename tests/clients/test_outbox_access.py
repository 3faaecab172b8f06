"""The outbox and inbox under default privileges, row-level security and another program's table names."""

import json
from contextlib import nullcontext

import psycopg
import pytest
import sqlalchemy as sa
from alembic.migration import MigrationContext
from alembic.operations import Operations
from psycopg.conninfo import make_conninfo

from relay_client import Relay, inbox, outbox
from relay_client.__main__ import run
from relay_client.sqlalchemy import inbox_table
from tests.support.outbox import count_rows, drop_tables
from tests.support.servers.postgres import throwaway_server

ROLES = """
create role anon; create role visitor; create role authenticator in role visitor;
create role application; create role forwarder; create role reporting;
alter default privileges grant all on tables to public, anon, visitor, reporting;
alter default privileges grant all on sequences to anon;
create schema auth; create function auth.allowed() returns boolean return true"""
READERS = """
select rolname from pg_roles
where rolname in ('anon', 'visitor', 'reporting') and has_table_privilege(oid, %s, 'select') order by 1"""


@pytest.fixture(scope="module")
def dsn():
    """A server of its own, because roles belong to all databases."""
    with throwaway_server() as server:
        with psycopg.connect(server.superuser_dsn) as connection:
            connection.execute(ROLES)
        yield server.superuser_dsn


@pytest.fixture
def db(dsn):
    with psycopg.connect(dsn, autocommit=True) as connection:
        drop_tables(connection)
        yield connection


def command(dsn, text):
    return run([*text.split(), "--database-url", dsn], "relay-outbox")


def forward(dsn):
    with Relay("http://127.0.0.1:1", "key") as relay:
        outbox.forward(dsn, relay, once=True)


def readers(db, table):
    return [name for (name,) in db.execute(READERS, [table])]


def secure(db, dsn, policies):
    """Return the forwarder's DSN for an outbox with one row. It is not JSON, so it is rejected without a request."""
    outbox.create_table(db)
    db.execute("""
        insert into relay_outbox (type, payload, tenant) values ('a', 'broken', 'ada');
        grant select, update, delete on relay_outbox to forwarder;
        alter table relay_outbox enable row level security""")
    for number, policy in enumerate(policies):
        db.execute(f"create policy p{number} on relay_outbox {policy}")
    return make_conninfo(dsn, options="-c role=forwarder")


def test_new_tables_are_closed_and_insert_is_enough_to_enqueue(db, dsn, capsys):
    command(dsn, "create-tables")
    assert readers(db, "relay_outbox") == readers(db, "relay_inbox") == ["reporting"]
    assert readers(db, "relay_outbox_id_seq") == []
    assert "reporting" in capsys.readouterr().err
    db.execute("grant insert on relay_outbox to application; set role application; select relay_enqueue('a', '{}')")
    with pytest.raises(psycopg.errors.InsufficientPrivilege):
        db.execute("set role anon; select relay_enqueue('a', '{}')")


@pytest.mark.parametrize(("module", "table"), [(outbox, "relay_outbox"), (inbox, "relay_inbox")])
def test_schema_keeps_its_released_shape_and_closes_the_table(db, module, table):
    assert outbox.SCHEMA[0].startswith("create table if not exists relay_outbox (")
    assert (len(outbox.SCHEMA), len(inbox.SCHEMA)) == (3, 1)
    for statement in module.SCHEMA:
        db.execute(statement)
    assert readers(db, table) == ["reporting"]


@pytest.mark.parametrize(
    "use",
    [
        "revoke delete on relay_outbox from anon",
        "insert into relay_outbox (type, payload) values ('a', '1')",
        "insert into relay_outbox (type, payload) values ('a', '1'); delete from relay_outbox; vacuum relay_outbox",
        "insert into relay_outbox (type, payload) values ('a', '1'); truncate relay_outbox",
    ],
)
def test_schema_keeps_the_grants_of_a_table_in_use(db, use):
    for statement in (outbox.SCHEMA[0], *use.split(";"), *outbox.SCHEMA):
        db.execute(statement)
    assert "anon" in readers(db, "relay_outbox")


def test_schema_rejects_another_programs_table(db):
    db.execute("create table relay_inbox (id bigint)")
    with pytest.raises(psycopg.errors.DuplicateTable):
        db.execute(";".join(inbox.SCHEMA))
    assert "anon" in readers(db, "relay_inbox")


def test_alembic_closes_its_table(db, dsn):
    engine = sa.create_engine("postgresql+psycopg://", creator=lambda: psycopg.connect(dsn), poolclass=sa.NullPool)
    name = inbox_table(sa.MetaData()).name
    with engine.begin() as connection:
        Operations(MigrationContext.configure(connection)).create_table(name, sa.Column("id", sa.Text))
    assert readers(db, name) == ["reporting"]


def test_an_existing_grant_stays_until_the_printed_remedy_is_run(db, dsn, capsys):
    command(dsn, "create-tables")
    db.execute("grant select on relay_outbox to anon")
    command(dsn, "create-tables")
    assert readers(db, "relay_outbox") == ["anon", "reporting"]
    db.execute("REVOKE" + capsys.readouterr().err.partition("REVOKE")[2])
    command(dsn, "create-tables")
    assert (readers(db, "relay_outbox"), capsys.readouterr().err) == (["reporting"], "")


@pytest.mark.parametrize(
    ("table", "text"),
    [("relay_inbox", "create-tables"), *(("relay_outbox", each) for each in ("create-tables", "status", "retry 1"))],
)
def test_another_programs_table_is_named_and_left_alone(db, dsn, table, text):
    db.execute(f"create table {table} (id bigint, created_at date, ordering_key text, rejected_at date)")
    with pytest.raises(SystemExit, match=f"{table}.*search_path.$"):
        command(dsn, text)
    assert db.execute("select relname from pg_class where relname ~ '^relay_'").fetchall() == [(table,)]
    assert "anon" in readers(db, table)


@pytest.mark.parametrize(
    ("column", "is_foreign"),
    [("not null", True), ("null", False), ("not null default 1", False), ("generated always as identity", False)],
)
def test_an_inbox_with_another_column_is_adopted_only_if_claims_work(db, dsn, column, is_foreign):
    db.execute(f"create table relay_inbox (id text primary key, created_at timestamptz, sender int {column})")
    with pytest.raises(SystemExit, match="search_path") if is_foreign else nullcontext():
        command(dsn, "create-tables")


@pytest.mark.parametrize(
    "policies",
    [
        [],
        ["to application using (true)"],
        ["for insert with check (true)"],
        ["using (current_user = 'application')"],
        ["using (true)", "as restrictive using (false)"],
    ],
)
def test_hidden_rows_are_an_error(db, dsn, policies):
    url = secure(db, dsn, policies)
    for text in ("status --json", "retry --all", "discard --all"):
        with pytest.raises(SystemExit, match="CREATE POLICY"):
            command(url, text)
    with pytest.raises(psycopg.errors.InsufficientPrivilege, match="CREATE POLICY"):
        forward(url)


@pytest.mark.parametrize("other", ["update", "delete"])
def test_the_forwarder_stops_if_it_cannot_record_a_result(db, dsn, other):
    with pytest.raises(psycopg.errors.InsufficientPrivilege, match="CREATE POLICY"):
        forward(secure(db, dsn, ["for select using (true)", f"for {other} using (true)"]))


@pytest.mark.parametrize(
    ("condition", "is_partial"),
    [
        ("true", False),
        ("current_user like 'forw%'", False),
        ("id > 0", True),
        ("tenant = 'ada'", True),
        ("auth.allowed()", True),
    ],
)
def test_allowed_rows_are_processed(db, dsn, caplog, condition, is_partial):
    url = secure(db, dsn, [f"to forwarder using ({condition})", "using (false)"])
    forward(url)
    status = json.loads(command(url, "status --json"))
    assert (status["rejected"], "incomplete" in status, caplog.text.count("CREATE POLICY")) == (
        1,
        is_partial,
        is_partial,
    )
    command(url, "discard --all")
    assert count_rows(db) == 0
    assert ("incomplete" in json.loads(command(url, "status --json"))) == is_partial
