"""`enqueue` and `relay_enqueue` take an event exactly if a gateway that is set up for it accepts it."""

import json
import sqlite3
import unicodedata
from contextlib import closing
from itertools import pairwise

import httpx
import psycopg
import pytest

from relay_client import outbox
from tests.support.event_cases import EVENTS, PAYLOADS, TEXTS
from tests.support.outbox import database_in, sql_enqueue
from tests.system.conftest import LONG_TIMEOUTS, shared_installation


@pytest.fixture
def enqueues():
    def enqueues(event):
        try:
            outbox.enqueue(db, **event)
        except TypeError, ValueError:
            return False
        return True

    with closing(sqlite3.connect(":memory:")) as db:
        outbox.create_table(db)
        yield enqueues


@pytest.fixture(params=["UTF8", "SQL_ASCII"])
def db(request, database_server):
    """A database that can store every text. SQL_ASCII takes the function's path for the other encodings."""
    with (
        database_in(database_server, request.param) as dsn,
        psycopg.connect(dsn, autocommit=True, client_encoding="UTF8") as connection,
    ):
        outbox.create_table(connection)
        yield connection


def sql_enqueues(db, event):
    try:
        sql_enqueue(db, **event)
    # The last two are a value that is not text, and a payload that is nested too deeply.
    except psycopg.DataError, UnicodeError, psycopg.errors.UndefinedFunction, psycopg.errors.StatementTooComplex:
        return False
    return True


def set_up(api):
    """Create the schemas and every tenant that can exist, and act as an organization that can reach them all."""

    def use_new_key(tenant):
        created = api.post("/v1/keys", json={"name": "a", "scopes": ["operator"]}, headers={"Relay-Tenant": tenant})
        api.headers["Authorization"] = f"Bearer {created.raise_for_status().json()['secret']}"

    use_new_key("acct_default")
    for text in TEXTS:
        if str(text).startswith("acct_"):
            api.post("/v1/tenants", json={"id": text, "name": "a"})
    organization = {"id": "acct_org", "name": "a", "kind": "organization"}
    api.post("/v1/tenants", json=organization).raise_for_status()
    use_new_key("acct_org")
    for text in TEXTS:
        api.post("/v1/tenants", content=json.dumps({"uid": text, "name": "a"}))
    for name in ("s/v1", "t/v1"):
        api.put(f"/v1/schemas/{name}", json={}).raise_for_status()


def accepts(api, events):
    items = []
    for event in events:
        fields = {name.replace("idempotency_key", "event_id"): event[name] for name in event if name != "payload"}
        items.append(b'%b,"payload":%b}' % (json.dumps(fields).encode()[:-1], event["payload"]))
    response = api.post("/v1/events/batch?atomic=false", content=b"[%b]" % b",".join(items))
    if response.status_code == 400:
        return [False]
    return ["error" not in each for each in response.raise_for_status().json()["data"]]


@pytest.fixture(scope="module")
def results(request):
    """Each event, and whether a gateway accepts it."""
    events = [{"type": "a", "payload": b"{}"} | each for each in EVENTS]
    batches = [events[start : start + 200] for start in range(0, len(events), 200)]
    batches += [[{"type": "a", "payload": each}] for each in PAYLOADS]
    for installation in shared_installation(request, LONG_TIMEOUTS):
        url = installation.gateway().url
        with httpx.Client(base_url=url, headers={"Content-Type": "application/json"}, timeout=60) as api:
            set_up(api)
            yield [pair for batch in batches for pair in zip(batch, accepts(api, batch), strict=True)]


@pytest.mark.slow
def test_enqueue_agrees_with_the_gateway(results, enqueues):
    assert [(event, accepted) for event, accepted in results if enqueues(event) != accepted] == []


def test_the_sql_function_agrees_with_the_gateway(results, db):
    assert [(event, accepted) for event, accepted in results if sql_enqueues(db, event) != accepted] == []


@pytest.mark.parametrize(("start", "end"), [(b"[", b"]"), (b'{"]\\"}\\\\":', b"}"), ('["é]",'.encode(), b",1]")])
def test_the_sql_function_limits_nesting(db, start, end):
    events = [{"type": "a", "payload": start * depth + b"1" + end * depth} for depth in (900, 901)]
    assert [sql_enqueues(db, each) for each in events] == [True, False]


def test_the_sql_function_knows_the_edges_of_every_unprintable_range(db):
    characters = [chr(each) for each in range(0x110000)]
    assigned = [each for each in characters if unicodedata.category(each) not in ("Cn", "Cs")]
    edges = {each for a, b in pairwise(assigned) if a.isprintable() != b.isprintable() for each in (a, b)}
    events = {each: {"type": "a", "payload": b"1", "subject": f"é{each}é"} for each in edges}
    assert [each for each, event in events.items() if sql_enqueues(db, event) != each.isprintable()] == []


@pytest.mark.slow
def test_the_size_limit_is_the_highest_setting(enqueues, db):
    limit = 64 * 1024 * 1024
    assert [enqueues({"type": "a", "payload": "x" * (size - 2)}) for size in (limit, limit + 1)] == [True, False]
    payloads = (b' "%b"' % (b"x" * (size - 2)) for size in (limit, limit + 1))
    assert [sql_enqueues(db, {"type": "a", "payload": each}) for each in payloads] == [True, False]
