"""The forwarder and the pull loop against a running Relay."""

import asyncio
import subprocess
import sys
import threading
from uuid import uuid4

import httpx
import psycopg
import pytest

from relay_client import APIConnectionError, AsyncRelay, AuthenticationError, Relay, outbox
from tests.docs.tree import ROOT
from tests.support.installation import add_endpoint


@pytest.fixture
def db(shared_dsn):
    with psycopg.connect(shared_dsn, autocommit=True) as connection:
        outbox.create_table(connection)
        connection.execute("truncate relay_outbox")
        yield connection


@pytest.fixture
def relay(running):
    with Relay(running.gateway.url) as client:
        yield client


async def accepted_types(running):
    return [row["type"] for row in await running.fetch("select type from receipts")]


async def test_the_command_forwards_only_committed_events(db, shared_dsn, running, receiver):
    add_endpoint(running.gateway, receiver.url())
    for number, is_rolled_back in enumerate((True, False)):
        with db.transaction(force_rollback=is_rolled_back):
            outbox.enqueue(db, "a", number)

    command = [sys.executable, "-m", "relay_client", "forward", "--once", "--url", running.gateway.url]
    environment = {"PYTHONPATH": str(ROOT / "clients/python/src"), "DATABASE_URL": shared_dsn}
    await asyncio.to_thread(subprocess.run, command, env=environment, timeout=60, check=True)

    await running.wait_until_delivered(1, 60)
    assert receiver.bodies() == [b"1"]
    assert db.execute("select id from relay_outbox").fetchall() == []


@pytest.mark.slow
async def test_a_rejected_row_blocks_only_its_key(db, shared_dsn, running, relay, receiver):
    add_endpoint(running.gateway, receiver.url(), ordering="endpoint")
    for number, (event_type, key) in enumerate([("a", "k"), ("bad", "k"), ("a", "k"), ("a", "j"), ("a", None)]):
        outbox.enqueue(db, event_type, number, ordering_key=key)
    db.execute("update relay_outbox set type = 'not a type' where type = 'bad'")
    outbox.enqueue(db, "huge", "x" * 20_000_000)
    outbox.enqueue(db, "large", "x" * 2_000_000)
    outbox.enqueue(db, "foreign", {}, tenant="nobody")
    db.execute("insert into relay_outbox (type, payload) values ('broken', '{'), ('a', '5')")

    assert outbox.forward(shared_dsn, relay, once=True) == 4

    left = db.execute("select type, error is not null from relay_outbox order by id").fetchall()
    assert left == [
        ("not a type", True),
        ("a", False),
        *((each, True) for each in ("huge", "large", "foreign", "broken")),
    ]

    db.execute("update relay_outbox set type = 'a', rejected_at = null, error = null where type = 'not a type'")
    assert outbox.forward(shared_dsn, relay, once=True) == 2
    await running.wait_until_delivered(6, 60)
    assert list(dict.fromkeys(receiver.bodies())) == [b"0", b"3", b"4", b"5", b"1", b"2"]


@pytest.mark.slow
async def test_a_lost_response_and_a_late_commit_lose_and_duplicate_nothing(db, shared_dsn, running, relay):
    def lose(response):
        raise httpx.ReadError("lost", request=response.request)

    with psycopg.connect(shared_dsn) as late, httpx.Client(event_hooks={"response": [lose]}) as lossy:
        outbox.enqueue(late, "late", {})
        outbox.enqueue(db, "early", {})
        with pytest.raises(APIConnectionError):
            outbox.forward(shared_dsn, Relay(running.gateway.url, http_client=lossy), once=True)
        assert await accepted_types(running) == ["early"]
        assert outbox.forward(shared_dsn, relay, once=True) == 1
    assert outbox.forward(shared_dsn, relay, once=True) == 1
    assert sorted(await accepted_types(running)) == ["early", "late"]


@pytest.mark.slow
def test_a_wrong_api_key_rejects_no_row(db, shared_dsn, production):
    outbox.enqueue(db, "a", {})
    with Relay(production.gateway.url, "wrong") as relay, pytest.raises(AuthenticationError):
        outbox.forward(shared_dsn, relay, once=True)
    assert db.execute("select rejected_at from relay_outbox").fetchall() == [(None,)]


@pytest.mark.slow
async def test_a_rate_limit_only_delays_rows(db, shared_dsn, installation):
    with Relay(installation.gateway().url) as anonymous:
        key = anonymous.request("POST", "/v1/keys", json={"name": "operator", "scopes": ["operator"]})["secret"]
    with Relay(installation.services[0].url, key) as relay:
        relay.request(
            "POST", "/v1/tenants", json={"id": "acct_limited", "name": "Limited", "limits": {"events_per_second": 5}}
        )
        for number in range(20):
            outbox.enqueue(db, "a", number, tenant="acct_limited", ordering_key=str(number % 2))
        assert outbox.forward(shared_dsn, relay, once=True) == 20


@pytest.mark.parametrize("is_async", [False, True])
async def test_the_pull_loop_retries_a_failed_message_in_order(running, relay, is_async):
    endpoint = relay.request(
        "POST", "/v1/endpoints", json={"transport": "pull", "ordering": "key", "name": uuid4().hex}
    )
    for number in range(3):
        relay.send("a", number, ordering_key="k")
    seen, keys, stop = [], set(), asyncio.Event() if is_async else threading.Event()

    def handle(message):
        keys.add(message.ordering_key)
        seen.append((message.json(), message.attempt))
        if seen[-1] == (1, 1):
            raise RuntimeError
        if message.json() == 2:
            relay.extend(endpoint["id"], [message])
            stop.set()

    async def handle_async(message):
        handle(message)

    if is_async:
        async with AsyncRelay(running.gateway.url) as client:
            await client.consume(endpoint["id"], handle_async, stop=stop)
    else:
        relay.consume(endpoint["id"], handle, stop=stop)

    assert seen == [(0, 1), (1, 1), (1, 2), (2, 1)]
    assert keys == {"k"}
    await running.wait_until_delivered(3, 60)
