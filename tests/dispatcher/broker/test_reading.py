"""A consumer tries to claim every delivery that it reads, even when the broker supplies ids faster than it claims."""

import asyncio
import time
from types import SimpleNamespace
from unittest.mock import AsyncMock
from uuid import UUID

import pytest

from relay.broker import Message
from relay.dispatcher.broker.announced import split_into_messages
from relay.dispatcher.broker.consumer import MAX_HELD, BrokerConsumer, ConsumerTuning
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.store.queue.claims import Claim
from tests.support.runtime import EventRecorder, real_runtime


@pytest.mark.parametrize(("has_several_tenants", "capacity"), [(False, 2 * MAX_HELD), (True, 1)])
async def test_backlog_is_read_in_few_claims_without_dropping_ids(has_several_tenants, capacity) -> None:
    deliveries = [UUID(int=number) for number in range(4 * MAX_HELD)]
    unread = [Message(str(number), tuple(ids)) for number, ids in enumerate(split_into_messages(deliveries))]
    tried: list[int] = []
    finished = asyncio.Event()

    async def receive(*, count, wait_seconds):
        if not unread:
            await asyncio.Event().wait()
        return [unread.pop(0) for _ in unread[:count]]

    async def claim_announced(requested):
        tried.append(len(requested))
        if deliveries[-1] in requested:
            finished.set()
        await asyncio.sleep(0)
        return Claim(), {}

    in_flight = InFlightDeliveries(limit=capacity)
    in_flight.slots.has_several_tenants = has_several_tenants
    consumer = BrokerConsumer(
        broker=AsyncMock(receive=receive),
        claimer=AsyncMock(claim_announced=claim_announced, capacity=capacity, has_work=False),
        in_flight=in_flight,
        mode=SimpleNamespace(is_active=True),
        wakeup=Wakeup(time.monotonic),
        silence_seconds=3_600.0,
        tuning=ConsumerTuning(reclaim_every_seconds=3_600.0),
        runtime=real_runtime(),
        emit=EventRecorder(),
    )
    running = asyncio.create_task(consumer.run())
    try:
        await asyncio.wait_for(finished.wait(), 30)
    finally:
        running.cancel()
        await asyncio.wait([running])
    assert tried == [MAX_HELD] * 4
