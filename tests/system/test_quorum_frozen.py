"""While the standbys are frozen, new events get a 503 and are not delivered, and accepted events still are."""

import asyncio
from dataclasses import dataclass

import pytest

from tests.support.accounting import assert_complete
from tests.support.gate import Gate
from tests.support.installation import Installation, Service, add_endpoint, api, eventually
from tests.support.producer import Producer, ask, numbered, until_accepted
from tests.system.conftest import PATIENT, QUORUM, ended

DEADLINE = 60.0
LONG_WAIT = {"journal_timeout_ms": "60000"}


@dataclass(frozen=True)
class Shared:
    """An installation with two gateways. `waiting` waits a minute for the quorum, `gateway` the default time."""

    installation: Installation
    gateway: Service
    waiting: Service
    dispatcher: Service

    async def delivered(self, events):
        """Wait until each of these events has exactly one receipt, and it has closed as delivered."""
        keys = sorted(event.key for event in events)
        query = "select event_id, outcome::text from receipts where event_id = any($1) and void_at is null"

        async def closed():
            return sorted(map(tuple, await self.installation.fetch(query, keys))) == [(k, "delivered") for k in keys]

        await eventually(closed, DEADLINE, f"{len(keys)} events are delivered")

    async def has_quorum(self, name):
        """Wait until the gateway accepts events again. Without a quorum, it rejects them without writing them."""
        await until_accepted(self.gateway.url, numbered(1, prefix=name, event_type="unrouted")[0], DEADLINE)


@pytest.fixture(scope="module")
def shared(session_cluster, tmp_path_factory, request):
    """Run one installation for the module. Each test uses its own event type."""

    async def database():
        await session_cluster.heal()
        return await session_cluster.create_database()

    dsn = session_cluster.dsn(asyncio.run(database()))
    for installation in ended(Installation(tmp_path_factory.mktemp("frozen"), dsn, QUORUM | PATIENT), request):
        services = installation.gateway(), installation.gateway(**LONG_WAIT), installation.dispatcher()
        assert all(service.started for service in services)
        yield Shared(installation, *services)


async def test_senders_are_refused_while_the_standbys_stand_still(cluster, shared):
    await shared.has_quorum("before-refusals")
    cluster.freeze()
    url = shared.gateway.url
    at_once = await asyncio.gather(*(ask(url, event, DEADLINE) for event in numbered(10, prefix="at-once")))
    later = [await ask(url, event, DEADLINE) for event in numbered(3, prefix="later")]
    for reply in (*at_once, *later):
        assert (reply.status, reply.headers["retry-after"]) == (503, "1")
        assert reply.json()["code"] == "journal_quorum"


async def test_of_a_load_that_meets_the_freeze_only_what_got_its_202_is_delivered_and_once_each(
    cluster, shared, receiver
):
    url = shared.gateway.url
    add_endpoint(shared.gateway, receiver.url(), event_types=["under.load"])
    events = numbered(100, prefix="load", event_type="under.load")
    given_up = numbered(10, prefix="given-up", event_type="under.load")
    producer = Producer([url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))
    await producer.has_accepted(25, DEADLINE)
    cluster.freeze()
    refused = await asyncio.gather(*(ask(url, event, DEADLINE) for event in given_up))
    assert {reply.status for reply in refused} == {503}

    async def voided():
        query = "select from receipts where event_id = any($1) and void_at is null"
        return not await shared.installation.fetch(query, [event.key for event in given_up])

    await eventually(voided, DEADLINE, "the rejected events are void")
    cluster.thaw()
    await posting
    last = numbered(1, prefix="last", event_type="under.load")
    await producer.post(last, DEADLINE)
    await shared.delivered([*events, *last])
    assert_complete(receiver.received(), producer.accepted, [*events, *last])


async def test_a_refused_key_gets_its_202_later_for_the_same_receipt_and_then_the_same_bytes_each_time(
    cluster, shared, receiver
):
    url = shared.gateway.url
    add_endpoint(shared.gateway, receiver.url(), event_types=["retried"])
    (event,) = numbered(1, prefix="retried", event_type="retried")
    await shared.has_quorum("before-retry")
    cluster.freeze()
    assert (await ask(url, event, DEADLINE)).status == 503
    written = await shared.installation.value("select id from receipts where event_id = $1", event.key)
    cluster.thaw()
    reply = await until_accepted(url, event, DEADLINE)
    assert reply.json()["receipt_id"] == f"rcp_{written.hex}"
    assert "relay-idempotent-replay" not in reply.headers
    for _ in range(3):
        again = await until_accepted(url, event, DEADLINE)
        assert (again.body, again.headers["relay-idempotent-replay"]) == (reply.body, "true")
    await shared.delivered([event])
    assert_complete(receiver.received(), {event.key: reply}, [event])


async def test_a_replay_of_what_is_on_one_machine_alone_waits_for_the_quorum_as_well(cluster, shared):
    """The first request waits at one gateway. The other gateway finds the event and must not confirm it."""
    (event,) = numbered(1, prefix="replayed", event_type="unrouted")
    await shared.has_quorum("before-replay")
    cluster.freeze()
    first = asyncio.create_task(ask(shared.waiting.url, event, DEADLINE))
    written = "select from journal where event_id = $1"
    await eventually(lambda: shared.installation.fetch(written, event.key), DEADLINE, "the event is written")
    assert (await ask(shared.gateway.url, event, DEADLINE)).status == 503
    assert not first.done()
    cluster.thaw()
    original = await first
    replay = await until_accepted(shared.gateway.url, event, DEADLINE)
    assert (original.status, original.body) == (202, replay.body)
    assert [reply.headers.get("relay-idempotent-replay") for reply in (original, replay)] == [None, "true"]
    assert len(await shared.installation.fetch(written, event.key)) == 1


async def test_a_backlog_that_was_accepted_before_is_delivered_and_read_while_the_standbys_stand_still(
    cluster, shared, receiver
):
    gateway = shared.gateway
    backlog = numbered(10, prefix="backlog", event_type="backlog.item")
    async with Gate() as gate:
        add_endpoint(gateway, gate.url, event_types=["backlog.*"], max_in_flight=1)
        add_endpoint(gateway, receiver.url(), event_types=["quick.*"])
        producer = Producer([gateway.url])
        await producer.post(backlog, DEADLINE)
        # Once the dispatcher has sent this event, it knows that all older events are on the quorum.
        await until_accepted(gateway.url, numbered(1, prefix="quick", event_type="quick.item")[0], DEADLINE)
        await receiver.arrive(1, DEADLINE)

        cluster.freeze()
        for _ in backlog:
            (await gate.visit(DEADLINE)).answer(200)
        await shared.delivered(backlog)
    with api(gateway) as client:

        async def not_ready():
            readiness = await asyncio.to_thread(client.get, "/readyz")
            return readiness.status_code == 503 and readiness.json()["checks"]["journal"] != "ok"

        await eventually(not_ready, DEADLINE, "readiness reports the missing quorum")
        receipt_id = producer.accepted[backlog[0].key].json()["receipt_id"]
        receipt = await asyncio.to_thread(client.get, f"/v1/receipts/{receipt_id}")
    assert (receipt.status_code, receipt.json()["outcome"]) == (200, "delivered")


async def test_what_is_not_on_the_quorum_is_not_sent_however_long_that_takes(cluster, shared, receiver):
    """The gateway waits longer than the dispatcher, which therefore claims the delivery and must release it unsent."""
    add_endpoint(shared.gateway, receiver.url(), event_types=["unconfirmed"])
    (event,) = numbered(1, prefix="unconfirmed", event_type="unconfirmed")

    def releases():
        return shared.dispatcher.log.read_text().count('"quorum"')

    before = releases()
    cluster.freeze()
    asked = asyncio.create_task(ask(shared.waiting.url, event, DEADLINE))

    async def released_twice():
        assert receiver.received() == []
        return releases() >= before + 2

    await eventually(released_twice, DEADLINE, "the dispatcher has claimed and released the delivery twice")
    cluster.thaw()
    reply = await asked
    assert reply.status == 202
    await shared.delivered([event])
    assert_complete(receiver.received(), {event.key: reply}, [event])
