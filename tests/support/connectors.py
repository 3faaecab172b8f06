"""Run connectors in a real delivery sender, without a database."""

import asyncio
import time
from contextlib import asynccontextmanager
from types import SimpleNamespace

from relay.dispatcher.pipeline.connector_pool import PoolLimits
from relay.dispatcher.pipeline.delivery_sender import DeliverySender
from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.net import HttpSender
from tests.net.conftest import LONG_TIMEOUTS, ONE_ADDRESS
from tests.support.deliveries import claimed
from tests.support.dispatching import make_dialer


def cached(target, prepared):
    return CachedEndpoint(
        endpoint_id=target.endpoint_id,
        tenant=target.tenant,
        revision=target.revision,
        consumer=target.name,
        options=target.options,
        retry=target.retry,
        prepared=prepared,
        connect=getattr(prepared, "connect", None),
        tls=target.tls,
    )


@asynccontextmanager
async def sending(clock=lambda: 0.0, **pool_limits):
    """Yield a sender whose `send` returns a future. Its clock stands still, so a busy machine is no stall."""
    futures, bugs = {}, []

    def on_results(batch):
        for delivery, result in batch:
            futures[delivery].set_result(delivery.endpoint.prepared.read(result))

    def make_sender(deliver):
        return HttpSender(policy=ONE_ADDRESS, limits=LONG_TIMEOUTS, clock=time.monotonic, on_results=deliver)

    def send(endpoint, **changes):
        delivery = InFlightDelivery(claimed(**changes), endpoint, requested_at=0, claimed_at=0, lease_seconds=60)
        message = endpoint.prepared.request(delivery.claimed, timestamp=1, entropy=b"1" * TRACE_ENTROPY_BYTES)
        futures[delivery] = asyncio.get_running_loop().create_future()
        sender.submit([(delivery, message)])
        return futures[delivery]

    dialer, limits = make_dialer(ONE_ADDRESS, LONG_TIMEOUTS), PoolLimits(**pool_limits)
    sender = DeliverySender(make_sender, dialer, on_results=on_results, clock=clock, emit=bugs.append, limits=limits)
    await sender.start()
    try:
        yield SimpleNamespace(send=send, bugs=bugs)
    finally:
        await sender.close(0.0)
    assert bugs == []
