"""Noisy tenants and failing endpoints get a bounded share of a dispatcher's slots and memory.

Each test runs with and without a broker. With one, deliveries are enqueued only after the broker is active.
"""

import asyncio
import socket
from collections import Counter
from dataclasses import replace
from uuid import UUID

import pytest

from relay.dispatcher.broker.consumer import ConsumerTuning
from relay.dispatcher.pipeline.endpoint_queues import INITIAL_WINDOW, SILENT_SECONDS
from relay.services.receipts.views import waiting_for
from tests.dispatcher.pipeline.running import DEADLINE, HANGING, LEASE_SECONDS, MANY, dispatching, failed, until_closed
from tests.store import bulk
from tests.support.dispatching import RETRY, TUNING, DispatchHarness
from tests.support.installation import eventually
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.memory_broker import MemoryStream
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

SLOTS = 16
FEW = replace(TUNING, claim=replace(TUNING.claim, lease_seconds=LEASE_SECONDS), concurrency=SLOTS, drain_seconds=0.2)
QUIET, LARGE = "acct_quiet", b'"%b"' % (b"x" * 60_000)
EIGHT_PAYLOADS = replace(FEW, max_payload_bytes=len(LARGE), payload_budget_bytes=8 * len(LARGE))


@pytest.fixture(params=slow_after(1, ["polling", "broker"]))
def stream(request: pytest.FixtureRequest) -> MemoryStream | None:
    return None if request.param == "polling" else MemoryStream()


async def enqueue(harness: DispatchHarness, number: int, *endpoints: UUID) -> None:
    """Enqueue `number` deliveries round-robin across the endpoints."""
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, number, list(endpoints))


async def delivered(harness: DispatchHarness) -> Counter[UUID]:
    """Return the number of completed deliveries per endpoint."""
    async with harness.database.connection() as connection:
        rows = await connection.fetch("select endpoint_id from deliveries where status = 'delivered'")
    return Counter(row[0] for row in rows)


async def quiet_endpoint(harness, receiver):
    """Create a second tenant with an endpoint that has never had a request."""
    await harness.execute("insert into tenants (id, name, partition) values ($1, 'quiet', 1)", QUIET)
    endpoint = await harness.endpoint(receiver.url("/ok"), tenant=QUIET)
    await harness.execute("update endpoint_state set answered_at = null where endpoint_id = $1", endpoint)
    return endpoint


async def until_waiting_for_capacity(harness, receipt):
    async def is_shown():
        return "dispatcher_capacity" in map(waiting_for, (await harness.receipt(receipt)).deliveries)

    await eventually(is_shown, DEADLINE, "a delivery waits for the dispatcher's capacity")


@pytest.mark.parametrize("has_broker", [False, True])
async def test_quiet_tenant_is_served_while_a_noisy_one_holds_its_whole_share(harness, receiver, has_broker):
    """The noisy tenant has more endpoints than one claim visits, and more deliveries than a consumer keeps."""
    config = replace(FEW, consumer=ConsumerTuning(max_held=50))
    async with ManualReceiver() as hanging:
        noisy = [await harness.endpoint(hanging.url) for _ in range(70)]
        quiet = await quiet_endpoint(harness, receiver)
        async with dispatching(harness, MemoryStream() if has_broker else None, config, **HANGING):
            receipts = await harness.events(2, *noisy)
            held = await hanging.next_requests(SLOTS * 3 // 4, DEADLINE)
            await harness.events(10, quiet, tenant=QUIET)
            await until_closed(harness, 10)
            await until_waiting_for_capacity(harness, receipts[-1])
            assert (hanging.waiting, failed(harness)) == (0, 0)
            await respond_to_all(hanging, held, 140)
            await until_closed(harness, 12)


async def respond_to_all(receiver, held, total):
    for request in held:
        request.respond()
    for _ in range(total - len(held)):
        (await receiver.next_request(DEADLINE)).respond()


async def test_only_tenant_uses_every_slot_with_one_copy_of_a_payload(harness, stream):
    async with ManualReceiver() as hanging:
        endpoints = [await harness.endpoint(hanging.url) for _ in range(SLOTS + 2)]
        async with dispatching(harness, stream, EIGHT_PAYLOADS, **HANGING):
            await harness.event(*endpoints, payload=LARGE)
            assert {each.body for each in await hanging.next_requests(SLOTS, DEADLINE)} == {LARGE}
        assert hanging.waiting == 0


async def test_large_payloads_wait_for_their_tenants_share_of_memory(harness, receiver, stream):
    async with ManualReceiver() as hanging:
        noisy = [await harness.endpoint(hanging.url) for _ in range(4)]
        quiet = await quiet_endpoint(harness, receiver)
        async with dispatching(harness, stream, EIGHT_PAYLOADS, **HANGING):
            receipts = [each for endpoint in noisy for each in await harness.events(3, endpoint, payload=LARGE)]
            held = await hanging.next_requests(6, DEADLINE)
            await harness.events(3, quiet, tenant=QUIET, payload=LARGE)
            await until_closed(harness, 3)
            receipts.append(await harness.event(await harness.endpoint(hanging.url), payload=LARGE))
            await until_waiting_for_capacity(harness, receipts[-1])
            assert hanging.waiting == 0
            await respond_to_all(hanging, held, len(receipts))
            await until_closed(harness, 3 + len(receipts))
    assert {(await harness.delivery(each)).attempts for each in receipts} == {1}


async def test_healthy_endpoints_share_scarce_slots(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream | None
) -> None:
    """Eight slow endpoints request four times the available slots."""
    endpoints = [await harness.endpoint(receiver.url("/slow?ms=50"), max_in_flight=16) for _ in range(8)]
    config = replace(TUNING, concurrency=32, claim=replace(TUNING.claim, batch=32))
    async with dispatching(harness, stream, config):
        await enqueue(harness, 480, *endpoints)
        for number in (200, 360):
            await until_closed(harness, number)
            shares = await delivered(harness)
            # An endpoint can be one window ahead only because it was claimed last.
            assert 2 * min(shares[endpoint] for endpoint in endpoints) >= max(shares.values()) - 16, shares


async def test_hanging_endpoint_keeps_only_its_initial_window(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream | None
) -> None:
    async with ManualReceiver() as hanging:
        backlogged = await harness.endpoint(hanging.url, max_in_flight=64)
        healthy = await harness.endpoint(receiver.url("/ok"))
        async with dispatching(harness, stream, FEW, **HANGING):
            await enqueue(harness, 200, backlogged)
            await hanging.next_requests(INITIAL_WINDOW, DEADLINE)
            for number in range(4):
                await harness.event(healthy)
                await until_closed(harness, number + 1)
            assert failed(harness) == 0, "the requests must still be hanging"
        assert hanging.waiting == 0


async def test_failing_endpoints_leave_half_of_the_slots_even_to_a_new_endpoint(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream | None
) -> None:
    async with ManualReceiver() as hanging:
        suspect = [await harness.endpoint(hanging.url, max_in_flight=64) for _ in range(SLOTS * 2)]
        await harness.execute("update endpoint_state set failures = 1")
        healthy = await harness.endpoint(receiver.url("/ok"), max_in_flight=64)
        await harness.execute("update endpoint_state set answered_at = null")
        async with dispatching(harness, stream, FEW, **HANGING):
            await enqueue(harness, 200, *suspect)
            await hanging.next_requests(SLOTS // 2, DEADLINE)
            await harness.events(50, healthy)
            await until_closed(harness, 50)
            assert failed(harness) == 0, "the requests must still be hanging"
        assert hanging.waiting == 0


@pytest.mark.slow
async def test_hundred_dead_endpoints_do_not_block_healthy_ones(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream | None
) -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))  # The socket does not listen, so connections are refused.
        refused = f"http://127.0.0.1:{unused.getsockname()[1]}/"
        async with ManualReceiver() as hanging:
            urls = [hanging.url] * 34 + [refused] * 33 + [f"http://dead-{number}.invalid/" for number in range(33)]
            dead = [await harness.endpoint(url, max_in_flight=64) for url in urls]
            healthy = [await harness.endpoint(receiver.url(f"/ok/{number}")) for number in range(10)]
            async with dispatching(harness, stream, MANY, **HANGING):
                await enqueue(harness, 5_000, *dead)
                await hanging.next_requests(34 * INITIAL_WINDOW, DEADLINE)
                for number in range(20):
                    await harness.event(*healthy)
                    await until_closed(harness, number + 1)
            assert hanging.waiting == 0, "hanging endpoints must get only their initial windows"


async def test_repeated_429s_cost_attempts_only_for_sent_requests(
    harness: DispatchHarness, stream: MemoryStream | None
) -> None:
    """Held deliveries use no attempts, so none is dead-lettered despite the low attempt limit."""
    pending, rejections = 16, 6
    async with ManualReceiver() as gate:
        endpoint = await harness.endpoint(gate.url, max_in_flight=1)
        async with dispatching(harness, stream, retry=replace(RETRY, max_attempts=5)):
            receipts = await harness.events(pending, endpoint)
            for number in range(pending + rejections):
                (await gate.next_request(DEADLINE)).respond(429 if number < rejections else 200)
            await until_closed(harness, pending)
    assert sum([(await harness.delivery(receipt)).attempts for receipt in receipts]) == pending + rejections


async def test_rate_limit_deferrals_cost_no_attempts(
    harness: DispatchHarness, receiver: Receiver, stream: MemoryStream | None
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"), rate_per_second=20.0, burst=1)
    async with dispatching(harness, stream, retry=replace(RETRY, max_attempts=5)):
        receipts = await harness.events(12, endpoint)
        await until_closed(harness, 12)
    assert {(await harness.delivery(receipt)).attempts for receipt in receipts} == {1}


@pytest.mark.parametrize("earlier_responses", [0, 1])
async def test_hanging_request_does_not_hold_up_its_endpoint(harness, stream, earlier_responses):
    async with ManualReceiver() as receiver, dispatching(harness, stream, MANY, **HANGING):
        endpoint = await harness.endpoint(receiver.url)
        for _ in range(earlier_responses):
            await harness.event(endpoint)
            (await receiver.next_request(DEADLINE)).respond(200)
        await harness.event(endpoint)
        await receiver.next_request(DEADLINE)
        await asyncio.sleep(SILENT_SECONDS)
        await harness.events(10, endpoint)
        for _ in range(10):
            (await receiver.next_request(DEADLINE)).respond(200)
        await until_closed(harness, earlier_responses + 10)
