"""An adaptive endpoint's concurrency follows its receiver. The tests advance the dispatcher's clock."""

import time
from dataclasses import replace

import pytest

from relay.domain.telemetry.events import InFlightChanged
from tests.dispatcher.pipeline.test_fairness import DEADLINE, HANGING, MANY, dispatching, until_closed
from tests.support.manual_receiver import ManualReceiver
from tests.support.memory_broker import MemoryStream
from tests.support.reused_database import REUSE_DATABASE
from tests.support.runtime import real_runtime
from tests.support.variants import slow_after

pytestmark = [REUSE_DATABASE, pytest.mark.parametrize("mode", slow_after(1, ["polling", "broker"]))]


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
    return max(each.count for each in harness.emitted(InFlightChanged))


async def test_receiver_of_fixed_capacity_gets_a_short_queue(harness, mode):
    # Without the option, the queue grows to 80.
    assert 8 < await peak_in_flight(harness, mode, [4] * 40, max_in_flight=256) < 56


async def test_growth_stops_at_max_in_flight(harness, mode):
    assert await peak_in_flight(harness, mode, [4, 6, 6, 6], max_in_flight=6) == 6
