"""An idle dispatcher offers its next claim to an append in its process, and never depends on the result."""

import asyncio
from types import SimpleNamespace

import pytest

from relay.dispatcher.pipeline import claimer
from relay.domain.telemetry.events import DeliveriesHandedBack, ProcessDraining
from relay.store.journal.append import Journal
from tests.dispatcher.pipeline.running import until_closed
from tests.dispatcher.pipeline.scheduling import NO_POLLING
from tests.gateway.ingest.harness import Harness as GatewayHarness
from tests.store.harness import event
from tests.support.dispatching import DEADLINE
from tests.support.installation import eventually
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.memory_broker import MemoryBroker, MemoryStream


async def next_offer(dispatcher, endpoint):
    offers = []

    async def is_offered():
        offers.append(dispatcher.offer_leases([endpoint], 2))
        if offers[-1] is None:
            dispatcher.wake([endpoint])
        return offers[-1] is not None

    await eventually(is_offered, DEADLINE, "the dispatcher is idle")
    return offers[-1]


async def append(harness, offer):
    versions = (await harness.endpoints.snapshot()).versions
    journal = Journal(harness.database, key_retention_seconds=60)
    await journal.append(versions, [event(to=offer.request.endpoints)], offer=offer)


@pytest.fixture
def long_offers(monkeypatch):
    monkeypatch.setattr(claimer, "OFFER_SECONDS", 3_600.0)


async def test_leased_delivery_is_sent_and_holds_its_slot(harness, long_offers):
    async with ManualReceiver() as receiver, harness.dispatching(NO_POLLING) as running:
        endpoint = await harness.endpoint(receiver.url, max_in_flight=1)
        offer = await next_offer(running.dispatcher, endpoint)
        assert running.dispatcher.offer_leases([endpoint], 2) is None
        await append(harness, offer)
        assert offer.is_fulfilled
        offer.close()
        request = await receiver.next_request(DEADLINE)
        offer = await next_offer(running.dispatcher, endpoint)
        await append(harness, offer)
        assert not offer.is_fulfilled
        offer.close()
        running.dispatcher.wake([endpoint])
        request.respond()
        (await receiver.next_request(DEADLINE)).respond()
        await until_closed(harness, 2)
    assert harness.emitted(DeliveriesHandedBack) == []


async def test_failed_append_keeps_no_slot(harness, receiver, long_offers):
    endpoint = await harness.endpoint(receiver.url("/ok"), max_in_flight=1)
    async with harness.dispatching(NO_POLLING) as running:
        (await next_offer(running.dispatcher, endpoint)).close()
        await harness.event(endpoint)
        running.dispatcher.wake([endpoint])
        await until_closed(harness, 1)


async def test_slow_append_lets_claims_pass_and_its_lease_is_released(harness, receiver):
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(NO_POLLING) as running:
        offer = await next_offer(running.dispatcher, endpoint)
        await harness.event(endpoint)
        running.dispatcher.wake([endpoint])
        await until_closed(harness, 1)
        await append(harness, offer)
        offer.close()
        await until_closed(harness, 2)
    assert len(harness.emitted(DeliveriesHandedBack)) == 1
    assert len(receiver.received()) == 2


async def test_stopped_dispatcher_makes_no_offer(harness, receiver):
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(NO_POLLING) as running:
        (await next_offer(running.dispatcher, endpoint)).close()
        running.stop.set()
        await asyncio.wait_for(running.task, DEADLINE)
        assert running.dispatcher.offer_leases([endpoint], 2) is None


def offering(dispatcher, offer):
    """Return a local dispatcher that makes only this offer."""
    offers = [offer]
    return SimpleNamespace(wake=dispatcher.wake, offer_leases=lambda *_: offers.pop() if offers else None)


async def test_gateway_hands_over_its_lease_and_a_duplicate_sends_nothing(harness, receiver, long_offers):
    endpoint = await harness.endpoint(receiver.url("/ok"), max_in_flight=1)
    body = '{"type": "invoice.paid",  "name": "Zoë"}'.encode()
    async with harness.dispatching(NO_POLLING) as running:
        for key, is_new in (("first", True), ("first", False), ("second", True)):
            offer = await next_offer(running.dispatcher, endpoint)
            local = offering(running.dispatcher, offer)
            async with GatewayHarness.start(harness.dsn, vault=harness.vault, local_dispatcher=local) as gateway:
                assert (await gateway.post(body, ("Idempotency-Key", key))).status == 202
            assert offer.is_fulfilled == is_new
            await until_closed(harness, 1 if key == "first" else 2)
    assert receiver.bodies() == [body, body]


async def test_append_with_an_unknown_outcome_releases_its_lease(harness, receiver, long_offers, monkeypatch):
    """The server commits the append, but its response never arrives. The lease outlasts the test's deadline."""
    monkeypatch.setattr(claimer, "UNAVAILABLE_DELAY_SECONDS", 0.0)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(NO_POLLING) as running, FaultyProxy(harness.dsn) as link:
        local = offering(running.dispatcher, await next_offer(running.dispatcher, endpoint))
        async with GatewayHarness.start(link.dsn, vault=harness.vault, local_dispatcher=local) as gateway:
            link.drop_next_response(b"unconfirmed")
            assert (await gateway.post(b'{"type": "invoice.paid", "note": "unconfirmed"}')).status == 503
            await until_closed(harness, 1)
    assert (len(receiver.received()), len(harness.emitted(DeliveriesHandedBack))) == (1, 1)


async def test_shutdown_releases_the_lease_of_an_open_offer(harness, long_offers):
    async with ManualReceiver() as receiver, harness.dispatching(NO_POLLING) as running:
        busy, other = await harness.endpoint(receiver.url), await harness.endpoint(receiver.url)
        await harness.event(busy)
        request = await receiver.next_request(DEADLINE)
        offer = await next_offer(running.dispatcher, other)
        await append(harness, offer)
        running.stop.set()
        await harness.until(lambda: harness.emitted(ProcessDraining))
        await harness.execute("select")  # The claimer is canceled during this round trip.
        offer.close()
        request.respond()
    delivery = await harness.delivery(offer.claim.deliveries[0].receipt_id)
    assert (delivery.status, delivery.attempts) == ("pending", 0)


async def test_dispatcher_with_a_broker_makes_no_offer_while_it_polls(harness, receiver):
    endpoint = await harness.endpoint(receiver.url("/ok"))
    stream = MemoryStream()
    stream.go_down()
    async with harness.dispatching(broker=MemoryBroker(stream, consumer="one", emit=harness.recorder)) as running:
        await harness.event(endpoint)
        await until_closed(harness, 1)
        await eventually(lambda: asyncio.sleep(0, running.dispatcher._claimer.is_idle), DEADLINE, "it is idle")
        assert running.dispatcher.offer_leases([endpoint], 2) is None
