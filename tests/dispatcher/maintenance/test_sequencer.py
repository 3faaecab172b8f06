"""The sequencer follows notifications, even before it knows of an ordered endpoint."""

import asyncio
from types import SimpleNamespace

from relay.dispatcher.maintenance.poller import MAX_SUSPENDED_SECONDS
from relay.dispatcher.maintenance.sequencer import Sequencer
from relay.domain.endpoints.config import Ordering
from relay.store.queue.ordering import OrderingStore
from tests.support.runtime import EventRecorder, real_runtime

DEADLINE = MAX_SUSPENDED_SECONDS / 2


async def test_first_ordered_endpoint_does_not_wait_for_the_poller(harness, receiver):
    suspended, announced = asyncio.Event(), asyncio.Queue()

    async def suspend(_):
        suspended.set()
        await asyncio.Event().wait()

    sequencer = Sequencer(
        store=OrderingStore(harness.database),
        notify_due=announced.put_nowait,
        poll_seconds=0.01,
        poller=SimpleNamespace(wait_for_work=suspend),
        runtime=real_runtime(),
        emit=EventRecorder(),
    )
    running = asyncio.create_task(sequencer.run())
    try:
        await asyncio.wait_for(suspended.wait(), DEADLINE)
        endpoint = await harness.endpoint(receiver.url(), ordering=Ordering.ENDPOINT)
        await harness.event(endpoint)
        sequencer.notify()
        assert await asyncio.wait_for(announced.get(), DEADLINE) == [endpoint]
    finally:
        running.cancel()
        await asyncio.wait([running])
