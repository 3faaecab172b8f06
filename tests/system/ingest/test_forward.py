"""`relay forward` from moto's SQS to a real gateway. `tests/system/destinations` has the other brokers."""

from contextlib import AsyncExitStack

from relay.extras.forwarder.queues import find_queue
from tests.support.forwarding import SqsQueue, item, payloads, start, stop, wait_for

EXACT = rb'{"id":  123456789012345678901234567890, "total": 1.10, "text": "\ud800"}'


async def test_every_message_becomes_an_event_or_a_dead_letter(installation, moto):
    gateway = installation.gateway(max_payload_bytes="2048", max_batch_bytes="4096")
    source, rejected = SqsQueue(moto), SqsQueue(moto, fifo=False)
    bad = {
        item(2) + b"," + item(3): "malformed",
        item(4, event_id="first"): "idempotency_key_reused",
        item("x" * 5000): "payload_too_large",
        item(5, type=None): "type_missing",
    }
    first, last = item(1, event_id="first"), b'{"type": "a", "event_id": null, "payload": %b}\n' % EXACT
    source.send(("order-1", body) for body in (first, first, *bad, last))

    assert start(installation, gateway, source).wait(120) == 1
    assert (await payloads(installation, 1), source.backlog()) == ([b"1"], len(bad) + 1)

    forwarder = start(installation, gateway, source, "--dead-letter", rejected.url)
    assert await payloads(installation, 2) == [b"1", EXACT]
    stop(forwarder)
    wait_for(forwarder, status="stopped", forwarded=1, dead_lettered=len(bad))
    assert {body: headers["relay-rejection"].partition(":")[0] for body, headers in rejected.read()} == bad
    assert source.backlog() == 0


async def test_reading_ahead_stops_near_the_queues_max_receive_count(moto):
    queue = SqsQueue(moto, fifo=False)
    queue.redrive_to(SqsQueue(moto, fifo=False), 3)
    queue.send([("key", item(1))])
    source = find_queue(queue.url, queue.environment, is_source=True)
    async with AsyncExitStack() as stack:
        reader = await source.open_reader(stack, print)
        assert (len(await reader.receive(wait=True)), await reader.receive(wait=False), reader.limit) == (1, [], None)
    async with AsyncExitStack() as stack:
        reader = await source.open_reader(stack, print)
        held = await reader.receive(wait=True)
        queue.send([("key", item(2))])
        assert (await reader.receive(wait=False), bool(reader.limit)) == ([], True)
        await reader.acknowledge(held)
        assert ([each.body for each in await reader.receive(wait=True)], reader.limit) == ([item(2)], None)


def test_a_wrong_tenant_or_relay_url_fails_at_startup(installation, moto):
    gateway, source = installation.gateway(), SqsQueue(moto)
    wrong_tenant = start(installation, gateway, source, "--tenant", "typo")
    wrong_url = installation.forward(source.url, url=f"{gateway.url}/v1")
    for each in (wrong_tenant, wrong_url):
        assert (wait_for(each)["status"], each.wait(120)) == ("stopped", 1)
    assert "RELAY_URL" in wrong_url.log.read_text()
