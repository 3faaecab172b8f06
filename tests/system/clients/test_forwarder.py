"""The forwarder heals rejections and survives failovers, on a table that version 0.2.0 created."""

import asyncio
import json
import subprocess
import sys
import threading
from contextlib import asynccontextmanager
from urllib.parse import quote, urlencode
from uuid import uuid4

import httpx
import psycopg
import pytest
from psycopg.conninfo import conninfo_to_dict

from relay_client import Relay, outbox
from relay_client._forwarder import Forwarder
from relay_client._forwarder_connection import ForwarderConnection
from tests.support.installation import eventually, free_port
from tests.support.outbox import count_rows, database_in, released_tables, sql_enqueue
from tests.support.releases import RELEASES, ReleasedCode
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.nginx import proxy
from tests.support.servers.pgbouncer import PgBouncer
from tests.system.conftest import LONG_TIMEOUTS, shared_installation

FORWARD_BEFORE_THE_UPGRADE = """
import os, sys, httpx
from relay_client import Relay, outbox
http = httpx.Client(params={"atomic": "false"})
outbox.forward(sys.argv[1], Relay(os.environ["RELAY_URL"], os.environ["RELAY_API_KEY"], http_client=http), once=True)
"""
"""A released forwarder marks rejected rows only after a 202. `atomic=false` gets its own release's response."""


class Organization(Relay):
    """A client for a new organization. It records the payloads that it posts in batches, and the accepted ones."""

    def __init__(self, url, operator, http):
        tenant = f"acct_{uuid4().hex}"
        operator.request("POST", "/v1/tenants", json={"id": tenant, "name": "a", "kind": "organization"})
        key = operator.request("POST", "/v1/keys", json={"name": "a", "scopes": ["admin"]}, tenant=tenant)["secret"]
        super().__init__(url, key, http_client=http)
        self.environment = {"RELAY_URL": url, "RELAY_API_KEY": key}
        self.posted, self.accepted, self.after_next_batch = [], [], []
        http.event_hooks["response"].append(self.record)

    def record(self, response):
        if response.url.path == "/v1/events/batch" and response.is_success:
            payloads = [each["payload"] for each in json.loads(response.request.content)]
            results = json.loads(response.read())["data"]
            self.posted += payloads
            self.accepted += [each for each, result in zip(payloads, results, strict=True) if "error" not in result]
            while self.after_next_batch:
                self.after_next_batch.pop()()

    def add_customer(self, uid):
        self.request("POST", "/v1/tenants", json={"uid": uid, "name": uid})


@pytest.fixture(scope="module")
def gateway(request):
    for installation in shared_installation(request, LONG_TIMEOUTS):
        url = installation.gateway().url
        with Relay(url) as anonymous:
            key = anonymous.request("POST", "/v1/keys", json={"name": "operator", "scopes": ["operator"]})["secret"]
        with Relay(url, key) as operator:
            yield url, operator


@pytest.fixture
def relay(gateway):
    with httpx.Client() as http:
        yield Organization(*gateway, http)


@pytest.fixture
def db(shared_dsn):
    with released_tables(shared_dsn) as connection:
        connection.execute("truncate relay_outbox")
        yield connection


@asynccontextmanager
async def forwarding(url, relay, timeout=60):
    stop = threading.Event()
    forwarder = Forwarder(ForwarderConnection(url, stop, timeout), relay, 20, 0.05, stop=stop)
    task = asyncio.create_task(asyncio.to_thread(forwarder.run))
    try:
        yield
    finally:
        stop.set()
        await task


async def until(condition):
    await eventually(lambda: asyncio.to_thread(condition), 60, "the forwarder has made progress")


@pytest.mark.slow
async def test_a_late_customer_gets_its_events_in_order_from_two_forwarders(db, shared_dsn, relay):
    for number in range(30):
        outbox.enqueue(db, "a", number, tenant="late", ordering_key="k")
    async with forwarding(shared_dsn, relay), forwarding(shared_dsn, relay):
        await until(lambda: relay.posted.count(0) >= 3)
        assert relay.accepted == []
        relay.add_customer("late")
        await until(lambda: not count_rows(db))
    assert relay.accepted == list(range(30))


def test_the_right_key_forwards_what_the_wrong_key_could_not(db, shared_dsn, gateway, relay):
    relay.add_customer("ada")
    for number in range(6):
        outbox.enqueue(db, "a", number, tenant="ada", ordering_key="k" if number > 3 else None)
    with httpx.Client() as http:
        assert outbox.forward(shared_dsn, Organization(*gateway, http), once=True, batch_size=2) == 0
    assert count_rows(db, "rejected_at is not null") == 5
    assert outbox.forward(shared_dsn, relay, once=True, batch_size=2) == 6
    assert relay.accepted == list(range(6))


def test_a_retry_does_not_overtake_a_late_commit(db, shared_dsn, relay):
    with psycopg.connect(shared_dsn) as late:
        for number, connection in enumerate((late, db)):
            outbox.enqueue(connection, "a", number, tenant="ada", ordering_key="k")
        outbox.forward(shared_dsn, relay, once=True)
    relay.add_customer("ada")
    outbox.forward(shared_dsn, relay, once=True)
    assert relay.accepted == [0, 1]


def test_permanent_rejections_are_not_retried(db, shared_dsn, relay):
    for number in range(2):
        outbox.enqueue(db, "a", number, idempotency_key="reused")
    db.execute("insert into relay_outbox (type, payload) values ('not a type', '2')")
    assert [outbox.forward(shared_dsn, relay, once=True) for _ in range(2)] == [1, 0]
    assert relay.posted == [0, 1, 2]


@pytest.mark.parametrize("options", [{"tenant": "unknown"}, {"ordering_key": "busy"}])
def test_a_backlog_delays_other_rows_by_one_batch(db, shared_dsn, relay, options):
    for number in range(50):
        outbox.enqueue(db, "a", number, **options)
    outbox.enqueue(db, "a", "other")
    outbox.forward(shared_dsn, relay, once=True, batch_size=20)
    assert relay.posted == [*range(20), "other", *range(20, 50)]


def test_a_throttled_backlog_yields_even_if_its_pause_is_over(db, shared_dsn, relay):
    def end_the_pause(response):
        response.headers["Retry-After"] = "0.000001"

    relay.request("POST", "/v1/tenants", json={"uid": "busy", "name": "a", "limits": {"events_per_second": 1}})
    for number in range(100):
        outbox.enqueue(db, "a", number, tenant="busy")
    outbox.enqueue(db, "a", "other")
    stop, passes = threading.Event(), []

    def count_pass(_):
        passes.append(None)
        if len(passes) == 6:
            stop.set()

    with httpx.Client(event_hooks={"response": [end_the_pause]}) as http:
        client = Relay(*relay.environment.values(), http_client=http)
        Forwarder(ForwarderConnection(shared_dsn, stop), client, 20, stop=stop, on_pass=count_pass).run()
    assert (count_rows(db, "tenant is null"), count_rows(db, "rejected_at is not null")) == (0, 0)
    assert count_rows(db) > 20


async def test_a_proxys_size_limit_stops_only_the_row_that_exceeds_it(db, shared_dsn, relay, tmp_path):
    for number in range(20):
        outbox.enqueue(db, "a", "x" * (2_000_000 if number == 3 else 300))
    url, key = relay.environment.values()
    async with proxy(tmp_path, port := free_port(), "", f"client_max_body_size 1k; proxy_pass {url};"):
        with Relay(f"http://127.0.0.1:{port}", key) as proxied:
            assert outbox.forward(shared_dsn, proxied, once=True) == 19
    assert (count_rows(db), count_rows(db, "error like '413 %'")) == (1, 1)


@pytest.mark.parametrize("encoding", ["LATIN1", "SQL_ASCII"])
def test_a_database_need_not_be_in_utf8(database_server, relay, encoding):
    relay.request("PUT", "/v1/schemas/strict/v1", json={"additionalProperties": {"type": "string"}})
    with database_in(database_server, encoding) as dsn, psycopg.connect(dsn, client_encoding="UTF8") as db:
        outbox.create_table(db)
        sql_enqueue(db, type="strict", payload='{"😀": 1}'.encode())
        sql_enqueue(db, type="a", payload='"Zoë"', subject="Zoë")
        sql_enqueue(db, type="a", payload='"😀"'.encode())
        db.commit()
        assert outbox.forward(dsn, relay, once=True) == 2
        assert count_rows(db, "error like '422 %'") == 1
    assert relay.accepted == ["Zoë", "😀"]


async def test_an_older_row_waits_longer_between_retries(db, shared_dsn, relay):
    outbox.enqueue(db, "a", "old", schema="a/v1")
    db.execute("update relay_outbox set created_at = now() - interval '1 day'")
    outbox.enqueue(db, "a", "new", schema="a/v1")
    async with forwarding(shared_dsn, relay):
        await until(lambda: relay.posted.count("new") >= 2)
    assert relay.posted.count("old") == 1


def test_retries_probe_an_unknown_customer_with_one_batch(db, shared_dsn, relay):
    for number in range(10):
        outbox.enqueue(db, "a", number, tenant="unknown")
    outbox.enqueue(db, "a", "healed", tenant="ada")
    db.execute("update relay_outbox set created_at = now() - interval '1 day'")
    outbox.forward(shared_dsn, relay, once=True)
    relay.add_customer("ada")
    relay.posted.clear()
    outbox.forward(shared_dsn, relay, once=True, batch_size=2)
    assert relay.posted == [0, 1, "healed"]


def test_rows_that_a_released_forwarder_rejected_heal_with_their_schema(db, shared_dsn, relay, tmp_path):
    relay.request("PUT", "/v1/schemas/a/v1", json={"type": "integer"})
    relay.request("PUT", "/v1/schemas/a/v2", json={"type": "string"})
    outbox.enqueue(db, "b", 0, tenant="ada")
    outbox.enqueue(db, "a", 1, schema="a/v1", ordering_key="k")
    outbox.enqueue(db, "b", 2, ordering_key="k")
    outbox.enqueue(db, "b", "forwarded by 0.2.0")
    with ReleasedCode(RELEASES[1], tmp_path, "clients/python/src").running_in(relay):
        command = [sys.executable, "-c", FORWARD_BEFORE_THE_UPGRADE, shared_dsn]
        subprocess.run(command, env=relay.environment, timeout=60, check=True)
    assert (count_rows(db), count_rows(db, "error is not null")) == (3, 2)
    relay.add_customer("ada")
    outbox.forward(shared_dsn, relay, once=True)
    assert relay.accepted == [0, 1, 2]
    assert count_rows(db) == 0


@pytest.mark.parametrize("fault", ["terminated", "reset", "half-open"])
async def test_a_connection_lost_with_the_lock_is_replaced(db, shared_dsn, relay, fault):
    terminate = """select pg_terminate_backend(pid, 60000) from pg_stat_activity
        where datname = current_database() and state = 'idle in transaction'"""
    loop = asyncio.get_running_loop()
    outbox.enqueue(db, "a", 0)
    async with FaultyProxy(shared_dsn) as proxy:
        faults = {
            "terminated": lambda: db.execute(terminate),
            "reset": lambda: loop.call_soon_threadsafe(proxy.cut),
            "half-open": proxy.blackhole,
        }
        relay.after_next_batch.append(faults[fault])
        async with forwarding(proxy.dsn, relay, timeout=1):
            await until(lambda: not count_rows(db))
    assert len(relay.posted) >= 2
    assert len(list(relay.paginate("/v1/receipts"))) == 1


async def test_nothing_is_posted_while_the_database_is_read_only(db, shared_dsn, relay, caplog):
    outbox.enqueue(db, "a", 0)
    db.execute(f"alter database {db.info.dbname} set default_transaction_read_only = on")
    async with forwarding(shared_dsn, relay):
        try:
            await until(lambda: any(each.name == "relay_client" for each in caplog.records))
        finally:
            db.execute(f"alter database {db.info.dbname} reset default_transaction_read_only")
        await until(lambda: not count_rows(db))
    assert relay.posted == [0]


@pytest.mark.slow
async def test_an_idle_forwarder_leaves_a_demoted_host_for_the_next(db, shared_dsn, server, relay):
    new = conninfo_to_dict(shared_dsn)
    with psycopg.connect(server.superuser_dsn, autocommit=True) as admin:
        admin.execute(f"create database {new['dbname']}")
        hosts = [("host", f"{each.info.host}:{each.info.port}") for each in (admin, db)]
        credentials = f"{new['user']}:{quote(new['password'])}"
        url = f"postgresql+asyncpg://{credentials}@/{new['dbname']}?ssl=disable&{urlencode(hosts, quote_via=quote)}"
        with psycopg.connect(server.superuser_dsn, dbname=new["dbname"], autocommit=True) as old:
            admin.execute(f"alter role current_user password '{new['password']}'")
            outbox.create_table(old)
            outbox.enqueue(old, "a", "old")
            outbox.enqueue(db, "a", "new")
            async with forwarding(url, relay):
                await until(lambda: not count_rows(old))
                admin.execute("alter system set default_transaction_read_only = on")
                admin.execute("select pg_reload_conf()")
                await until(lambda: not count_rows(db))
    assert relay.posted == ["old", "new"]


@pytest.mark.slow
async def test_a_forwarder_outwaits_a_busy_lock(db, shared_dsn, relay):
    attempts = set()

    def has_tried_twice():
        waiting = (
            "select xact_start from pg_stat_activity where datname = current_database() and wait_event = 'advisory'"
        )
        attempts.update(db.execute(waiting))
        return len(attempts) >= 2

    outbox.enqueue(db, "a", 0)
    with psycopg.connect(shared_dsn) as released:  # This is the lock that version 0.2.0 takes.
        released.execute("select pg_advisory_xact_lock(hashtext('relay_outbox'), 'relay_outbox'::regclass::oid::int)")
        task = asyncio.create_task(asyncio.to_thread(outbox.forward, shared_dsn, relay, once=True))
        await until(has_tried_twice)
        assert relay.posted == []
    assert await task == 1


@pytest.mark.slow
async def test_two_forwarders_keep_order_through_a_restart_of_pgbouncer(
    db, shared_dsn, relay, pgbouncer_program, tmp_path
):
    for number in range(60):
        outbox.enqueue(db, "a", number, ordering_key="k")
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", shared_dsn) as pooler:
        relay.after_next_batch += [pooler.start, pooler.kill]
        async with forwarding(pooler.dsn, relay), forwarding(pooler.dsn, relay):
            await until(lambda: not count_rows(db))
    assert list(dict.fromkeys(relay.accepted)) == list(range(60))


@pytest.mark.parametrize("body", [b'"[1]"', b'{"type":"a","timestamp":"2027-01-01T00:00:00Z","data":"[1]"}'])
def test_rows_that_are_encoded_twice_are_forwarded_with_one_warning(db, shared_dsn, relay, caplog, body):
    event_type = uuid4().hex
    for _ in range(2):
        db.execute("insert into relay_outbox (type, payload) values (%s, %s)", [event_type, body])
    outbox.forward(shared_dsn, relay, once=True)
    assert (relay.accepted, caplog.text.count(event_type)) == ([json.loads(body)] * 2, 1)
