"""The SQL function `relay_enqueue`, on a table that version 0.2.0 created."""

import asyncio
import json
import re
from datetime import UTC, datetime
from uuid import uuid4

import psycopg
import pytest
import sqlalchemy as sa

from relay_client import outbox
from relay_client.__main__ import run
from relay_client.testing import read_outbox
from tests.support.installation import eventually
from tests.support.outbox import count_rows, drop_tables, released_tables, sql_enqueue

JSON = '{"b": 1.0,  "a": "Zoë \\u00e9 \\\\", "a": 2}'
ROWS = "select type, payload, tenant, idempotency_key, ordering_key, subject from relay_outbox order by id"
FUNCTIONS = "select string_agg(oid::regprocedure::text, ',') from pg_proc where proname = 'relay_enqueue'"


@pytest.fixture
def db(shared_dsn):
    with released_tables(shared_dsn) as connection:
        connection.execute("truncate relay_outbox; drop domain if exists document")
        outbox.create_table(connection)
        yield connection


def payloads(db):
    return [row[1].decode() for row in db.execute(ROWS)]


@pytest.mark.parametrize(
    "argument",
    ["{}", "{}::text", "{}::varchar", "{}::json", "{}::document", "convert_to({}, 'UTF8')"],
)
@pytest.mark.parametrize("value", ["%(json)s", f"$${JSON}$$"], ids=["untyped parameter", "literal"])
def test_a_payload_keeps_its_bytes(db, argument, value):
    db.execute("create domain document as json")
    db.execute(f"select relay_enqueue('a', {argument.format(value)}, subject => 'b')", {"json": JSON})
    assert payloads(db) == [JSON]


@pytest.mark.parametrize(
    ("value", "count"),
    [(JSON, 1), ("\n [1]", 1), ("[INFO] a", 0), ("42", 0), ("", 0), ("{\0", 0), ("{\ud800", 0), ({"a": "{}"}, 0)],
    ids=ascii,
)
def test_json_that_is_encoded_twice_is_stored_with_a_warning(db, caplog, value, count):
    notices, text = [], json.dumps(value)
    db.add_notice_handler(lambda notice: notices.append(notice.sqlstate))
    db.execute("select relay_enqueue('a', %s::json)", [text])
    outbox.enqueue(db, uuid4().hex, text.encode())
    assert (payloads(db), notices, len(caplog.records)) == ([text] * 2, ["01000"] * count, count)


def test_jsonb_is_sent_as_postgresql_prints_it(db):
    [(printed, _)] = db.execute("select %(json)s::jsonb::text, relay_enqueue('a', %(json)s::jsonb)", {"json": JSON})
    assert payloads(db) == [printed]


@pytest.mark.parametrize(
    "options",
    [
        {"tenant": "ada", "ordering_key": "k", "subject": "Zoë", "schema": "a/b/v12"},
        {"envelope": True, "timestamp": "2026-01-02T03:04:05+02:00"},
        {"envelope": True, "timestamp": "0999-01-02T13:04:05.12Z"},
    ],
)
def test_it_stores_the_same_row_as_python(db, options):
    db.execute("set timezone = 'Asia/Tokyo'; set datestyle = 'SQL, DMY'; set standard_conforming_strings = off")
    event = {"type": "a/b", "payload": JSON.encode(), "idempotency_key": "key", **options}
    assert sql_enqueue(db, **event) == outbox.enqueue(db, **event)
    first, second = db.execute(ROWS)
    assert first == second


def test_it_generates_the_key_and_the_time(db):
    before = datetime.now(UTC)
    keys = [sql_enqueue(db, type="a", payload="1", envelope=True) for _ in range(2)]
    assert [row[3] for row in db.execute(ROWS)] == list(dict.fromkeys(keys))
    assert before <= datetime.fromisoformat(json.loads(payloads(db)[0])["timestamp"]) <= datetime.now(UTC)


@pytest.mark.parametrize(
    "arguments",
    [
        "null, '1'",
        "'a', null",
        "'a', null::jsonb",
        "'a', '1,\"b\":2', envelope => true",
        "'a', '1', \"timestamp\" => now()",
        "'a', '1', envelope => true, idempotency_key => 'k'",
        "'a', '1', envelope => true, \"timestamp\" => 'infinity'",
        "'a', '1', envelope => true, \"timestamp\" => '0044-03-15 BC'",
    ],
)
def test_a_mistake_is_a_data_error(db, arguments):
    with pytest.raises(psycopg.DataError):
        db.execute(f"select relay_enqueue({arguments})")


def test_a_trigger_finds_its_own_table_under_any_search_path(db):
    with db.transaction(force_rollback=True):
        db.execute('create schema "My app"; set local search_path = "My app"')
        outbox.create_table(db)
        db.execute("""
            create table orders (id int);
            create function announce() returns trigger language plpgsql
                as $$ begin perform "My app".relay_enqueue('order.created', new); return null; end $$;
            create trigger announce after insert on orders for each row execute function announce();
            create temporary table relay_outbox (like relay_outbox including all);
            set local search_path = ''; insert into "My app".orders values (1);
            set local search_path = public; insert into "My app".orders values (2);
            drop table pg_temp.relay_outbox; set local search_path = "My app"
        """)
        assert payloads(db) == ['{"id":1}', '{"id":2}']


def test_the_schema_has_nothing_that_a_driver_would_replace(db, shared_dsn):
    assert re.findall(r"[%?`]|\\(?!x3b)|:\w|\$[0-9{]|[^\n -~]", "".join(outbox.SCHEMA)) == []
    drop_tables(db)
    db.execute("drop function " + db.execute(FUNCTIONS).fetchone()[0])
    engine = sa.create_engine(
        "postgresql+psycopg://", creator=lambda: psycopg.connect(shared_dsn), poolclass=sa.NullPool
    )
    with engine.begin() as connection:
        for statement in outbox.SCHEMA:
            connection.execute(sa.text(statement))
    sql_enqueue(db, type="a", payload="1")
    assert count_rows(db) == 1


@pytest.mark.parametrize("semicolon", [None, ";"], ids=["split", "pasted into a string literal"])
def test_the_printed_schema_can_be_split_or_pasted(db, semicolon):
    drop_tables(db)
    db.execute("drop function " + db.execute(FUNCTIONS).fetchone()[0])
    printed = run(["schema"], "relay-outbox")
    for statement in [printed.replace(r"\x3b", semicolon)] if semicolon else printed.split(";"):
        db.execute(statement)
    sql_enqueue(db, type="a", payload="1", schema="a/v1")
    assert db.execute("select type from relay_outbox").fetchall() == [("a;schema=v1",)]


def test_an_application_does_not_wait_for_another_if_the_function_exists(db, shared_dsn):
    db.execute("set lock_timeout = '1s'")
    with psycopg.connect(shared_dsn) as other:
        outbox.create_table(other)
        outbox.create_table(db)
        assert (
            db.execute(
                "select from pg_locks where pid = %s and locktype = 'advisory'", [other.info.backend_pid]
            ).rowcount
            == 0
        )


async def test_two_applications_can_add_the_function_at_once(db, shared_dsn):
    async def is_waiting():
        return db.execute("select from pg_locks where not granted and pid = %s", [second.info.backend_pid]).rowcount

    db.execute("drop function " + db.execute(FUNCTIONS).fetchone()[0])
    with psycopg.connect(shared_dsn) as second:
        with psycopg.connect(shared_dsn) as first:
            outbox.create_table(first)
            task = asyncio.create_task(asyncio.to_thread(outbox.create_table, second))
            await eventually(is_waiting, 60, "the second application waits for the first")
        await task
    assert db.execute("select count(distinct xmin::text) from pg_proc where proname = 'relay_enqueue'").fetchone() == (
        1,
    )


@pytest.mark.parametrize("payload", ["'1'", "'1'::text", "'1'::jsonb", "'1'::bytea"])
def test_channels_are_stored_as_in_python_and_positional_calls_stay_unambiguous(db, payload):
    db.execute(f"select relay_enqueue('a', {payload}, 'ada', 'k'), relay_enqueue('a', {payload}, null)")
    db.execute(f"select relay_enqueue('a', {payload}, channels => null)")
    for channels in ([], ["v1", "v2", "v1"]):
        db.execute(f"select relay_enqueue('a', {payload}, schema => 'a/v1', channels => %s)", [channels])
        outbox.enqueue(db, "a", 1, schema="a/v1", channels=channels)
    assert [(each.type, each.tenant, each.schema, each.channels) for each in read_outbox(db)] == [
        ("a", "ada", None, ()),
        *[("a", None, None, ())] * 2,
        *[("a", None, "a/v1", ())] * 2,
        *[("a", None, "a/v1", ("v1", "v2"))] * 2,
    ]


def test_upgrade_adds_channels_and_keeps_the_released_functions_grants(shared_dsn):
    grants = "select oid, proacl::text from pg_proc where proname = 'relay_enqueue' and pronargs = 9 order by 1"
    with released_tables(shared_dsn) as db:
        outbox.create_table(db)
        db.execute("drop function " + db.execute(FUNCTIONS).fetchone()[0])
    with released_tables(shared_dsn, "0.5.0") as db, db.transaction(force_rollback=True):
        db.execute(f"revoke execute on function {db.execute(FUNCTIONS).fetchone()[0]} from public")
        before = db.execute(grants).fetchall()
        outbox.create_table(db)
        assert len(before) == 3
        assert db.execute(grants).fetchall() == before
        db.execute("select relay_enqueue('a', '1', 'ada'), relay_enqueue('a', '1', channels => '{v1}')")
        assert [(each.tenant, each.channels) for each in read_outbox(db)[-2:]] == [("ada", ()), (None, ("v1",))]
