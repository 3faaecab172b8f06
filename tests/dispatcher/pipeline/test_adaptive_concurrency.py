"""An adaptive endpoint's concurrency follows its receiver. The tests advance the dispatcher's clock."""

import math
import time
from dataclasses import replace

import pytest

from relay.dispatcher.pipeline import endpoint_queues
from relay.domain.telemetry.events import InFlightChanged
from tests.dispatcher.pipeline.running import DEADLINE, HANGING, MANY, closed, dispatching, failed, until_closed
from tests.support.dispatching import RETRY
from tests.support.runtime import real_runtime
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.memory_broker import MemoryStream
from tests.support.variants import slow_after

pytestmark = pytest.mark.parametrize("mode", slow_after(1, ["polling", "broker"]))


@pytest.fixture
def backlog(monkeypatch):
    monkeypatch.setattr(endpoint_queues, "BACKLOG_SECONDS", -math.inf)


@pytest.fixture
def new_events(monkeypatch):
    """Keep events new and endpoints worth their credit, however slow the machine is."""
    monkeypatch.setattr(endpoint_queues, "BACKLOG_SECONDS", math.inf)
    monkeypatch.setattr(endpoint_queues, "SLOW_SECONDS", math.inf)


def most_in_flight(harness):
    return max(each.count for each in harness.emitted(InFlightChanged))


class Clock:
    skipped = 0.0

    def __call__(self):
        return time.monotonic() + self.skipped


async def peak_in_flight(harness, mode, rounds, *, max_in_flight):
    """Serve a backlog in rounds of the given sizes, each taking half a second. Further requests wait in a queue."""
    clock, served = Clock(), 0
    stream, runtime = MemoryStream() if mode == "broker" else None, replace(real_runtime(), monotonic=clock)
    async with ManualReceiver() as receiver, dispatching(harness, stream, MANY, runtime=runtime, **HANGING):
        endpoint = await harness.endpoint(receiver.url, adaptive_concurrency=True, max_in_flight=max_in_flight)
        await harness.events(sum(rounds), endpoint)
        for size in rounds:
            requests = await receiver.next_requests(size, DEADLINE)
            clock.skipped += 0.5
            for request in requests:
                request.respond()
            served += size
            await until_closed(harness, served)
    return most_in_flight(harness)


@pytest.mark.usefixtures("backlog")
async def test_receiver_of_fixed_capacity_gets_a_short_queue(harness, mode):
    # Without the option, the queue grows to 80.
    assert 8 < await peak_in_flight(harness, mode, [4] * 40, max_in_flight=256) < 56


@pytest.mark.usefixtures("backlog")
async def test_growth_stops_at_max_in_flight(harness, mode):
    assert await peak_in_flight(harness, mode, [4, 6, 6, 6], max_in_flight=6) == 6


@pytest.mark.usefixtures("new_events")
@pytest.mark.parametrize("limit", [{"max_in_flight": 40}, {"max_in_flight": 256, "burst": 40, "rate_per_second": 0.01}])
async def test_new_endpoint_gets_new_events_up_to_its_limits_before_it_responds(harness, receiver, mode, limit):
    stream = MemoryStream() if mode == "broker" else None
    async with ManualReceiver() as slow, dispatching(harness, stream, MANY, **HANGING):
        endpoint = await harness.endpoint(slow.url, adaptive_concurrency=True, **limit)
        await harness.execute("update endpoint_state set answered_at = null")
        await harness.events(60, endpoint)
        await slow.next_requests(40, DEADLINE)
        await harness.event(await harness.endpoint(receiver.url("/ok")))
        await until_closed(harness, 1)
        assert slow.waiting == 0


@pytest.mark.usefixtures("new_events")
@pytest.mark.parametrize("status", [429, 503])
async def test_receiver_in_trouble_gets_no_credit(harness, mode, status):
    stream, retry = MemoryStream() if mode == "broker" else None, replace(RETRY, max_attempts=2)
    async with ManualReceiver() as receiver, dispatching(harness, stream, MANY, retry=retry, **HANGING):
        endpoint = await harness.endpoint(receiver.url, adaptive_concurrency=True, max_in_flight=256)
        await harness.event(endpoint)
        for each in (status, 200):
            (await receiver.next_request(DEADLINE)).respond(each)
        await until_closed(harness, 1)
        # Only the dispatcher remembers the trouble now.
        await harness.execute("update endpoint_state set held_until = null")
        await harness.events(30, endpoint)
        for served in range(2, 8):
            (await receiver.next_request(DEADLINE)).respond()
            await until_closed(harness, served)
        assert (failed(harness), most_in_flight(harness) <= 12) == (1, True)


@pytest.mark.usefixtures("new_events")
@pytest.mark.parametrize(
    ("is_adaptive", "statuses", "is_cut"),
    slow_after(2, [(True, [500], False), (True, [503], True), (True, [500] * 3, True), (False, [500], True)]),
)
async def test_only_an_occasional_error_keeps_the_concurrency(harness, mode, is_adaptive, statuses, is_cut):
    stream, retry = MemoryStream() if mode == "broker" else None, replace(RETRY, max_attempts=1)
    async with ManualReceiver() as receiver, dispatching(harness, stream, MANY, retry=retry, **HANGING):
        endpoint = await harness.endpoint(receiver.url, adaptive_concurrency=is_adaptive, max_in_flight=256)
        # One request stays open, so that the dispatcher never forgets the endpoint as idle.
        await harness.event(endpoint)
        await receiver.next_request(DEADLINE)
        for recorded, status in enumerate([200, *statuses], 1):
            await harness.event(endpoint)
            (await receiver.next_request(DEADLINE)).respond(status)
            await harness.until(lambda count=recorded: closed(harness) + failed(harness) >= count, DEADLINE)
        await harness.events(30, endpoint)
        for served in range(2, 6):
            (await receiver.next_request(DEADLINE)).respond()
            await until_closed(harness, served)
        if is_cut:
            assert most_in_flight(harness) <= 12
        else:
            await receiver.next_requests(26, DEADLINE)
