"""While the standbys are frozen, new events get a 503 and are not delivered, and accepted events still are."""

import asyncio
from dataclasses import dataclass

import pytest

from tests.support.delivery_assertions import assert_all_delivered
from tests.support.installation import Installation, Service, add_endpoint, api, eventually
from tests.support.producer import Producer, numbered_events, post_once, post_until_accepted
from tests.support.servers.manual_receiver import ManualReceiver
from tests.system.conftest import LONG_TIMEOUTS, QUORUM, managed

DEADLINE = 60.0
LONG_WAIT = {"journal_timeout_ms": "60000"}


@dataclass(frozen=True)
class QuorumRelay:
    """An installation with two gateways. `waiting` waits a minute for the quorum, `gateway` the default time."""

    installation: Installation
    gateway: Service
    waiting: Service
    dispatcher: Service

    async def wait_until_delivered(self, events):
        """Wait until each of these events has exactly one receipt, and it has closed as delivered."""
        keys = sorted(event.key for event in events)
        query = "select event_id, outcome::text from receipts where event_id = any($1) and void_at is null"

        async def closed():
            return sorted(map(tuple, await self.installation.fetch(query, keys))) == [(k, "delivered") for k in keys]

        await eventually(closed, DEADLINE, f"{len(keys)} events are delivered")

    async def wait_for_quorum(self, name):
        """Wait until the gateway accepts events again. Without a quorum, it rejects them without writing them."""
        await post_until_accepted(self.gateway.url, numbered_events(1, prefix=name, event_type="unrouted")[0], DEADLINE)


@pytest.fixture(scope="module")
def shared(session_cluster, tmp_path_factory, request):
    """Run one installation for the module. Each test uses its own event type."""

    async def database():
        await session_cluster.heal()
        return await session_cluster.create_database()

    dsn = session_cluster.dsn(asyncio.run(database()))
    for installation in managed(Installation(tmp_path_factory.mktemp("frozen"), dsn, QUORUM | LONG_TIMEOUTS), request):
        services = installation.gateway(), installation.gateway(**LONG_WAIT), installation.dispatcher()
        assert all(service.started for service in services)
        yield QuorumRelay(installation, *services)


async def test_events_get_503_while_standbys_are_frozen(cluster, shared):
    await shared.wait_for_quorum("before-refusals")
    cluster.freeze()
    url = shared.gateway.url
    at_once = await asyncio.gather(
        *(post_once(url, event, DEADLINE) for event in numbered_events(10, prefix="at-once"))
    )
    later = [await post_once(url, event, DEADLINE) for event in numbered_events(3, prefix="later")]
    for reply in (*at_once, *later):
        assert (reply.status, reply.headers["retry-after"]) == (503, "1")
        assert reply.json()["code"] == "journal_quorum"


async def test_only_accepted_events_are_delivered_after_a_freeze(cluster, shared, receiver):
    url = shared.gateway.url
    add_endpoint(shared.gateway, receiver.url(), event_types=["under.load"])
    events = numbered_events(100, prefix="load", event_type="under.load")
    abandoned = numbered_events(10, prefix="given-up", event_type="under.load")
    producer = Producer([url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))
    await producer.wait_for_accepted(25, DEADLINE)
    cluster.freeze()
    rejected = await asyncio.gather(*(post_once(url, event, DEADLINE) for event in abandoned))
    assert {reply.status for reply in rejected} == {503}

    async def voided():
        query = "select from receipts where event_id = any($1) and void_at is null"
        return not await shared.installation.fetch(query, [event.key for event in abandoned])

    await eventually(voided, DEADLINE, "the rejected events are void")
    cluster.thaw()
    await posting
    last = numbered_events(1, prefix="last", event_type="under.load")
    await producer.post(last, DEADLINE)
    await shared.wait_until_delivered([*events, *last])
    assert_all_delivered(receiver.received(), producer.accepted, [*events, *last])


async def test_retry_after_503_reuses_the_receipt(cluster, shared, receiver):
    url = shared.gateway.url
    add_endpoint(shared.gateway, receiver.url(), event_types=["retried"])
    (event,) = numbered_events(1, prefix="retried", event_type="retried")
    await shared.wait_for_quorum("before-retry")
    cluster.freeze()
    assert (await post_once(url, event, DEADLINE)).status == 503
    written = await shared.installation.value("select id from receipts where event_id = $1", event.key)
    cluster.thaw()
    reply = await post_until_accepted(url, event, DEADLINE)
    assert reply.json()["receipt_id"] == f"rcp_{written.hex}"
    assert "relay-idempotent-replay" not in reply.headers
    for _ in range(3):
        again = await post_until_accepted(url, event, DEADLINE)
        assert (again.body, again.headers["relay-idempotent-replay"]) == (reply.body, "true")
    await shared.wait_until_delivered([event])
    assert_all_delivered(receiver.received(), {event.key: reply}, [event])


async def test_replay_of_an_unconfirmed_event_waits_for_the_quorum(cluster, shared):
    """The first request waits at one gateway. The other gateway finds the event and must not confirm it."""
    (event,) = numbered_events(1, prefix="replayed", event_type="unrouted")
    await shared.wait_for_quorum("before-replay")
    cluster.freeze()
    first = asyncio.create_task(post_once(shared.waiting.url, event, DEADLINE))
    written = "select from journal where event_id = $1"
    await eventually(lambda: shared.installation.fetch(written, event.key), DEADLINE, "the event is written")
    assert (await post_once(shared.gateway.url, event, DEADLINE)).status == 503
    assert not first.done()
    cluster.thaw()
    original = await first
    replay = await post_until_accepted(shared.gateway.url, event, DEADLINE)
    assert (original.status, original.body) == (202, replay.body)
    assert [reply.headers.get("relay-idempotent-replay") for reply in (original, replay)] == [None, "true"]
    assert len(await shared.installation.fetch(written, event.key)) == 1


@pytest.mark.slow
async def test_backlog_is_delivered_while_standbys_are_frozen(cluster, shared, receiver):
    gateway = shared.gateway
    backlog = numbered_events(10, prefix="backlog", event_type="backlog.item")
    async with ManualReceiver() as manual_receiver:
        add_endpoint(gateway, manual_receiver.url, event_types=["backlog.*"], max_in_flight=1)
        add_endpoint(gateway, receiver.url(), event_types=["quick.*"])
        producer = Producer([gateway.url])
        await producer.post(backlog, DEADLINE)
        # Once the dispatcher has sent this event, it knows that all older events are on the quorum.
        await post_until_accepted(gateway.url, numbered_events(1, prefix="quick", event_type="quick.item")[0], DEADLINE)
        await receiver.wait_for_async(1, DEADLINE)

        cluster.freeze()
        for _ in backlog:
            (await manual_receiver.next_request(DEADLINE)).respond(200)
        await shared.wait_until_delivered(backlog)
    with api(gateway) as client:

        async def not_ready():
            readiness = await asyncio.to_thread(client.get, "/readyz")
            return readiness.status_code == 503 and readiness.json()["checks"]["journal"] != "ok"

        await eventually(not_ready, DEADLINE, "readiness reports the missing quorum")
        receipt_id = producer.accepted[backlog[0].key].json()["receipt_id"]
        receipt = await asyncio.to_thread(client.get, f"/v1/receipts/{receipt_id}")
    assert (receipt.status_code, receipt.json()["outcome"]) == (200, "delivered")


async def test_unconfirmed_event_is_never_sent(cluster, shared, receiver):
    """The gateway waits longer than the dispatcher, which therefore claims the delivery and must release it unsent."""
    add_endpoint(shared.gateway, receiver.url(), event_types=["unconfirmed"])
    (event,) = numbered_events(1, prefix="unconfirmed", event_type="unconfirmed")

    def releases():
        return shared.dispatcher.log.read_text().count('"quorum"')

    before = releases()
    cluster.freeze()
    posting = asyncio.create_task(post_once(shared.waiting.url, event, DEADLINE))

    async def released_twice():
        assert receiver.received() == []
        return releases() >= before + 2

    await eventually(released_twice, DEADLINE, "the dispatcher has claimed and released the delivery twice")
    cluster.thaw()
    reply = await posting
    assert reply.status == 202
    await shared.wait_until_delivered([event])
    assert_all_delivered(receiver.received(), {event.key: reply}, [event])
