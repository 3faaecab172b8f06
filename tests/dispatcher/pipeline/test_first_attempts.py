"""A receiver that hangs keeps getting first attempts, at a reduced concurrency."""

import pytest

from relay.domain.endpoints.config import BreakerHolds
from relay.domain.telemetry.events import InFlightChanged
from tests.dispatcher.pipeline.running import DEADLINE, MANY, dispatching
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.memory_broker import MemoryStream
from tests.support.variants import slow_after

pytestmark = pytest.mark.parametrize("mode", slow_after(1, ["polling", "broker"]))


async def test_timeouts_leave_three_quarters_of_the_slots(harness, mode):
    async with ManualReceiver() as receiver, dispatching(harness, MemoryStream() if mode == "broker" else None, MANY):
        endpoint = await harness.endpoint(
            receiver.url, breaker_holds=BreakerHolds.RETRIES, max_in_flight=8, timeout_seconds=1.0
        )
        await harness.events(16, endpoint)
        requests = await receiver.next_requests(16, DEADLINE)
    assert len({each.delivery_id for each in requests}) == 16
    assert 4 < max(each.count for each in harness.emitted(InFlightChanged)) <= 6
