"""`relay forward postgresql://…` and `relay admin outbox`, for an application that is not written in Python."""

import asyncio
import json
import random
import signal
import subprocess
from pathlib import Path

import psycopg
import pytest

from relay_client import Relay, outbox
from tests.support.doc_blocks import block
from tests.support.installation import RELAY, add_endpoint, eventually
from tests.support.outbox import count_rows, drop_tables, released_tables, sql_enqueue
from tests.support.tools import node, node_modules

GUIDE = "docs/guides/outbox.md"
WAIT_SECONDS = 300


@pytest.fixture
def project(tmp_path):
    """A directory in which Node.js finds `pg`."""
    (tmp_path / "node_modules").symlink_to(node_modules())
    return tmp_path


@pytest.fixture
def db(shared_dsn):
    with psycopg.connect(shared_dsn, autocommit=True) as connection:
        drop_tables(connection)
        connection.execute("drop table if exists accounts, orders")
        yield connection


def run_outbox(running, *arguments):
    result = running.installation.run("admin", "outbox", *arguments)
    assert result.returncode == 0, result.stderr
    return result.stdout


def stop(forwarder):
    forwarder.wait_for(lambda line: line["status"] == "forwarding", WAIT_SECONDS, "is forwarding")
    forwarder.signal(signal.SIGTERM)
    assert forwarder.wait() == 0
    return forwarder.wait_for(lambda line: line["status"] == "stopped", WAIT_SECONDS, "has stopped")


async def test_the_guide(running, receiver, db, shared_dsn):
    add_endpoint(running.gateway, receiver.url(), ordering="key")
    db.execute(run_outbox(running, "schema"))
    db.execute("create table orders as select 1042 as id, 'new' as status")
    db.execute(block(GUIDE, "select relay_enqueue").text)
    db.execute("drop function if exists order_updated")
    db.execute(block(GUIDE, "create trigger").text)
    db.execute("update orders set status = 'lost'")
    forwarder = running.installation.forward(shared_dsn)
    await running.wait_until_delivered(2, WAIT_SECONDS)
    assert receiver.bodies() == [b'{"order": 1042}', b'{"id":1042,"status":"lost"}']
    assert stop(forwarder)["forwarded"] == 2

    claim = block(GUIDE, "insert into relay_inbox").text
    assert [psycopg.RawCursor(db).execute(claim, [each]).rowcount for each in "aab"] == [1, 0, 1]


@pytest.mark.parametrize(
    ("version", "transactions", "kills"),
    [("0.3.0", 150, 2), pytest.param("0.2.0", 10_000, 20, marks=pytest.mark.slow)],
)
async def test_exactly_the_committed_events_arrive_in_order(
    running, receiver, db, shared_dsn, project, version, transactions, kills
):
    async def is_in_a_pass():
        """Return whether the forwarder has deleted rows that it has not committed yet, or has nothing to do."""
        deleting = "select from pg_locks where relation = 'relay_outbox'::regclass and mode = 'RowExclusiveLock'"
        return db.execute(deleting).rowcount or not count_rows(db)

    add_endpoint(running.gateway, receiver.url(), ordering="key")
    with released_tables(shared_dsn, version):
        db.execute("truncate relay_outbox")
    run_outbox(running, "create-tables", "--database-url", shared_dsn)
    source = Path(__file__).with_name("outbox_writer.mjs").read_text()
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "limit": 2**24}
    writer = await asyncio.create_subprocess_exec(
        node(), "--input-type=module", "--eval", source, cwd=project, env={"DATABASE_URL": shared_dsn}, **pipes
    )
    forwarder, committed, rng = running.installation.forward(shared_dsn), {}, random.Random(1)
    try:
        for _ in range(kills):
            forwarder.wait_for(lambda line: line["status"] == "forwarding", WAIT_SECONDS, "is forwarding")
            writer.stdin.write(b"%d\n" % (transactions // kills))
            committed |= json.loads(await asyncio.wait_for(writer.stdout.readline(), WAIT_SECONDS))
            await eventually(is_in_a_pass, WAIT_SECONDS, "the forwarder is in a pass")
            await asyncio.sleep(rng.random() / 20)  # This chooses the moment of the kill.
            forwarder.kill()
            forwarder.start()
    finally:
        writer.stdin.close()
        assert await asyncio.wait_for(writer.wait(), WAIT_SECONDS) == 0
    await running.wait_until_delivered(len(committed), WAIT_SECONDS)
    stop(forwarder)

    assert (len(committed), count_rows(db)) == (transactions * 2 // 3, 0)
    assert {row["event_id"] for row in await running.fetch("select event_id from journal")} == set(committed)
    assert sorted(body.decode() for body in receiver.bodies()) == sorted(committed.values())
    versions = {}
    for event in map(json.loads, receiver.bodies()):
        versions.setdefault(event["key"], []).append(event["version"])
    accounts = db.execute("select id, version from accounts where version > 0")
    assert versions == {key: list(range(1, latest + 1)) for key, latest in accounts}


def test_relays_own_database_is_not_taken_for_the_outbox(shared_dsn):
    def create_tables(variable):
        command = [RELAY, "admin", "outbox", "create-tables"]
        return subprocess.run(command, env={variable: shared_dsn}, capture_output=True, timeout=60, check=False)

    assert [create_tables(each).returncode for each in ("DATABASE_URL", "OUTBOX_DATABASE_URL")] == [2, 0]


def test_rejected_rows_are_listed_retried_and_discarded(running, db, shared_dsn):
    url = ("--database-url", shared_dsn)
    run_outbox(running, "create-tables", *url)
    db.execute("insert into relay_outbox (type, payload, ordering_key) values ('not a type', '1', 'k')")
    sql_enqueue(db, type="a", payload="2", ordering_key="k")
    with Relay(running.gateway.url, running.installation.environment.get("RELAY_API_KEY")) as relay:
        outbox.forward(shared_dsn, relay, once=True)
    assert [row["id"] for row in json.loads(run_outbox(running, "status", "--json", *url))["rejected_rows"]] == [1]
    assert [running.installation.run("admin", "outbox", "retry", each, *url).returncode for each in ("2", "x")] == [
        1,
        2,
    ]
    with Path("/dev/full").open("wb") as full:  # A change that was made is a success, even without its output.
        subprocess.run([RELAY, "admin", "outbox", "discard", "1", *url], env={}, stdout=full, timeout=60, check=True)
    assert db.execute("select id from relay_outbox").fetchall() == [(2,)]


@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        ("forward {url}?password=hunter2&unknown=1", 1),
        ("forward {url} {url}", 2),
        ("forward {url} --type a", 2),
        ("forward {url}\udcff", 2),
        ("{url}", 2),
        ("admin outbox status {url}", 2),
        ("admin outbox forward --once --database-url {url}", 2),  # The client's forwarder would ignore `--tenant`.
    ],
)
def test_a_mistake_does_not_print_the_password(running, arguments, code):
    result = running.installation.run(*arguments.format(url="postgresql://app:hunter2@%2Fnowhere/shop").split())
    assert (result.returncode, "hunter2" in result.stdout + result.stderr) == (code, False), result.stderr


@pytest.mark.parametrize("mistake", ["user=absent&password=hunter2", "dbname=absent"])
def test_a_wrong_login_is_an_error(running, shared_dsn, mistake):
    result = running.installation.run("forward", f"{shared_dsn}{'&' if '?' in shared_dsn else '?'}{mistake}")
    assert (result.returncode, "hunter2" in result.stdout + result.stderr) == (1, False)


def test_an_unreachable_database_is_retried(running):
    forwarder = running.installation.forward("postgresql://%2Fnowhere/shop")
    forwarder.wait_for(lambda line: line["status"] == "retrying", WAIT_SECONDS, "is retrying")
    forwarder.signal(signal.SIGTERM)
    assert forwarder.wait() == 0


def test_a_database_without_an_outbox_is_an_error(running, db, shared_dsn):
    result = running.installation.run("forward", shared_dsn)
    assert (result.returncode, "relay admin outbox create-tables" in result.stderr) == (1, True)


def test_an_outbox_outside_the_search_path_is_named(running, db, shared_dsn):
    outbox.create_table(db)
    result = running.installation.run("forward", f"{shared_dsn}{'&' if '?' in shared_dsn else '?'}schema=other")
    assert result.returncode == 1
    assert "public.relay_outbox" in result.stderr
    assert "create-tables" not in result.stderr
