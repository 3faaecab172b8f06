"""The TypeScript client's outbox writes the Python client's rows, in the caller's transaction."""

import asyncio
import json
import re
import shutil
from pathlib import Path

import psycopg
import pytest

from relay_client import outbox
from tests.support.doc_blocks import block
from tests.support.event_cases import EVENTS, PAYLOADS
from tests.support.installation import add_endpoint
from tests.support.outbox import database_in
from tests.support.releases import ROOT
from tests.support.tools import node
from tests.support.typescript import new_application, run, tsc

GUIDE = "docs/guides/outbox.md"
WAIT_SECONDS = 300
OPTION_NAMES = {"idempotency_key": "idempotencyKey", "ordering_key": "orderingKey"}
TIMES = (
    "2026-01-31T12:00:00.000Z",
    "2026-01-31T12:00:00.12+02:00",
    "2026-02-30T12:00:00Z",
    "2026-01-31T12:00:00",
    None,
)


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    directory = new_application(tmp_path_factory)
    shutil.copytree(Path(__file__).with_name("typescript_outbox"), directory, dirs_exist_ok=True)
    (directory / "guide.ts").write_text(block(GUIDE, "import pg").text)
    return directory


@pytest.fixture
def dsn(database_server):
    with database_in(database_server, "UTF8") as url:
        yield url


@pytest.fixture
def db(dsn):
    with psycopg.connect(dsn, autocommit=True) as connection:
        outbox.create_table(connection)
        yield connection


def take_rows(db):
    columns = "type, payload, tenant, idempotency_key, ordering_key, subject"
    rows = db.execute(f"select {columns} from relay_outbox order by id").fetchall()  # noqa: S608 - a constant
    db.execute("truncate relay_outbox")
    return rows


def python_enqueues(db, event):
    try:
        outbox.enqueue(db, **event)
    except TypeError, ValueError:
        return False
    return True


def test_both_clients_take_the_same_events_and_write_the_same_rows(project, db, dsn):
    cases = [
        *EVENTS,
        # The TypeScript client drops a byte order mark, and leaves the limit on nesting to the database.
        *({"payload": each} for each in PAYLOADS if not each.startswith((b"\xef\xbb\xbf", b"[" * 901))),
        *({"envelope": envelope, "timestamp": time} for envelope in (True, False) for time in TIMES),
        {"tenant": "cus_42", "ordering_key": "k", "subject": "Zoë", "schema": "a/v2", "channels": ["b", "a", "b"]},
    ]
    events = [{"type": "a", "payload": b"{}", "idempotency_key": "key"} | each for each in cases]
    renamed = [{OPTION_NAMES.get(name, name): value for name, value in each.items()} for each in events]
    (project / "events.json").write_text(json.dumps(renamed, default=bytes.hex))

    taken = json.loads(run(project, node(), "enqueue.mjs", DATABASE_URL=dsn))
    rows = take_rows(db)
    with db.transaction():
        disagreements = [each for each, took in zip(events, taken, strict=True) if python_enqueues(db, each) != took]

    assert disagreements == []
    assert rows == take_rows(db)
    assert len(rows) == sum(taken) > 0


def test_each_driver_commits_and_rolls_back(project, db, dsn):
    db.execute('create schema "my outbox"; set search_path = "my outbox"')
    outbox.create_table(db)
    queries = dict(re.findall(r"^\| ([^|]+) \| `(tx\..*)` \|$", (ROOT / GUIDE).read_text(), re.MULTILINE))
    run(project, node(), "drivers.mjs", DATABASE_URL=dsn, QUERIES=json.dumps(queries))


async def test_the_forwarder_delivers_the_guides_event(project, db, dsn, running, receiver):
    add_endpoint(running.gateway, receiver.url(), ordering="key")
    db.execute("create table orders as select 1042 as id, 'new' as status")
    await asyncio.to_thread(run, project, node(), "guide.ts", DATABASE_URL=dsn)
    forwarder = running.installation.forward(dsn)
    try:
        await running.wait_until_delivered(1, WAIT_SECONDS)
    finally:
        forwarder.kill()
    assert receiver.bodies() == [b'{"order":1042}']


def test_generated_types_reject_wrong_events(project):
    def record(**properties):
        return {"type": "object", "properties": properties, "required": list(properties)}

    def body(schema):
        return {"content": {"application/json": {"schema": schema}}}

    envelope = record(type={"const": "wrapped"}, data=record(id={"type": "string"}))
    webhooks = {
        "paid": {"post": {"requestBody": body(record(total={"type": "number"}))}},
        "wrapped": {"put": {"requestBody": body(envelope) | {"required": True}}},
        "undescribed": {"post": {}},
    }
    document = {"openapi": "3.1.0", "info": {"title": "Test", "version": "1"}, "webhooks": webhooks}
    (project / "openapi.json").write_text(json.dumps(document))
    run(project, node(), "node_modules/openapi-typescript/bin/cli.js", "openapi.json", "--output", "webhooks.ts")
    tsc(project, "--noEmit", "--skipLibCheck", "--module", "nodenext", "calls.ts", "guide.ts")
