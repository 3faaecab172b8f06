"""A CloudEvent's attributes never keep its payload from a queue."""

import asyncio
import json
import time
from types import SimpleNamespace

import pytest

from relay.dispatcher.pipeline.delivery_sender import DeliverySender
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.domain.delivery import results
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.net import HttpSender
from relay.transports.aws import calls
from relay.transports.message import prepare_messages
from tests.net.conftest import DEADLINE_SECONDS, LONG_TIMEOUTS, ONE_ADDRESS
from tests.support.deliveries import claimed, destination
from tests.support.dispatching import make_dialer
from tests.support.servers.kafka_stub import PRODUCE, StubBroker, producing

MESSAGE_TOO_LARGE = 10


async def attempt(connector, payload):
    """Make one attempt for a CloudEvent with 5 KB of attributes, and return its result."""
    prepared = prepare_messages(
        destination(), lambda _: connector, credentials=[], timeout_seconds=DEADLINE_SECONDS, traces=False
    )
    event = claimed(payload=payload, forwarded=(("ce-subject", "a" * 5_000),))
    finished, bugs = asyncio.Queue(), []
    sender = DeliverySender(
        lambda on_results: HttpSender(
            policy=ONE_ADDRESS, limits=LONG_TIMEOUTS, clock=time.monotonic, on_results=on_results
        ),
        make_dialer(ONE_ADDRESS, LONG_TIMEOUTS),
        on_results=finished.put_nowait,
        clock=time.monotonic,
        emit=bugs.append,
    )
    endpoint = SimpleNamespace(
        endpoint_id=1, organization="acme", retry=DEFAULT, test_retry=None, connect=prepared.connect
    )
    delivery = InFlightDelivery(event, endpoint, requested_at=0, claimed_at=0, lease_seconds=60)
    await sender.start()
    sender.submit([(delivery, prepared.request(event, timestamp=1, entropy=b"1" * TRACE_ENTROPY_BYTES))])
    [(_, result)] = await asyncio.wait_for(finished.get(), DEADLINE_SECONDS)
    await sender.close(DEADLINE_SECONDS)
    assert bugs == []
    return result


@pytest.mark.parametrize(("size", "has_attributes"), [(1_000, [True]), (8_000, [False]), (11_000, [])])
async def test_kafka_gets_the_attributes_only_within_the_topics_limit(size, has_attributes):
    async with StubBroker() as broker, producing(broker.url) as harness:
        produce = broker.handlers[PRODUCE]

        def produce_within_limit(request):
            [(_, [(_, batch)])] = request.topics
            broker.error_code = MESSAGE_TOO_LARGE if len(batch) > 10_000 else 0
            return produce(request)

        broker.handlers[PRODUCE] = produce_within_limit
        result = await attempt(harness.producer, b"a" * size)
    assert ["ce-subject" in dict(record.headers) for record in broker.records] == has_attributes
    assert result.error_class == (None if has_attributes else "message_rejected")


async def test_eventbridge_gets_a_payload_that_leaves_no_space_for_the_attributes():
    class Bus:
        async def send(self, message, **_):
            calls.put_events(SimpleNamespace(arn="arn"), message)
            return results.confirmed("stored")

        async def close(self):
            pass

    result = await attempt(Bus(), json.dumps("a" * (calls.MAX_MESSAGE_BYTES - 2_000)).encode())
    assert result.platform_status == "confirmed"
