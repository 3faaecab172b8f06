"""Follow a trace from a sender through Relay to a receiver, with real processes and a real collector."""

import errno
import json
import os
from collections.abc import Iterator

import pytest
from opentelemetry.proto.trace.v1.trace_pb2 import Span

from tests.support.installation import Installation, Service, add_endpoint, api, eventually, free_port, metrics, post
from tests.support.servers.collector import Collector, attributes
from tests.support.servers.receiver import Receiver
from tests.system.conftest import LONG_TIMEOUTS, SharedRelay, borrowed, shared_installation

TRACE, SPAN = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
DEADLINE = 60.0
KINDS = {
    "server": Span.SPAN_KIND_SERVER,
    "producer": Span.SPAN_KIND_PRODUCER,
    "consumer": Span.SPAN_KIND_CONSUMER,
    "client": Span.SPAN_KIND_CLIENT,
}


@pytest.fixture(scope="module")
def collector() -> Iterator[Collector]:
    with Collector() as running:
        yield running


@pytest.fixture(scope="module")
def traced(collector: Collector, request: pytest.FixtureRequest) -> Iterator[Installation]:
    for installation in shared_installation(request, LONG_TIMEOUTS | {"RELAY_OTLP_ENDPOINT": collector.url}):
        installation.gateway()
        installation.dispatcher()
        yield installation


@pytest.fixture
def services(traced: Installation) -> Iterator[list[Service]]:
    with borrowed(traced):
        yield traced.services


async def wait_for_spans(collector: Collector, trace_id: str, count: int) -> list[Span]:
    """Wait for this many spans of one trace, and return all of its spans."""

    async def arrived() -> list[Span]:
        found = [span for span in list(collector.spans) if span.trace_id.hex() == trace_id]
        return found if len(found) >= count else []

    return await eventually(arrived, DEADLINE, f"{count} spans of trace {trace_id}")


def by_kind(spans: list[Span]) -> dict[str, Span]:
    """Return the spans by kind, and assert that there is exactly one of each."""
    found = {name: [span for span in spans if span.kind == kind] for name, kind in KINDS.items()}
    assert {name: len(each) for name, each in found.items()} == dict.fromkeys(KINDS, 1)
    return {name: each[0] for name, each in found.items()}


async def test_trace_propagates_from_sender_to_receiver(
    services: list[Service], receiver: Receiver, collector: Collector
) -> None:
    gateway, dispatcher = services
    add_endpoint(gateway, receiver.url("/ok"), name="ledger")
    receipt = post(gateway, b'{"type": "invoice.paid"}', traceparent=f"00-{TRACE}-{SPAN}-01").json()
    (arrival,) = await receiver.wait_for_async(1, DEADLINE)

    spans = by_kind(await wait_for_spans(collector, TRACE, 4))
    assert [spans[name].parent_span_id.hex() for name in ("server", "producer", "consumer", "client")] == [
        SPAN,
        spans["server"].span_id.hex(),
        spans["producer"].span_id.hex(),
        spans["consumer"].span_id.hex(),
    ]
    assert [link.span_id for link in spans["consumer"].links] == [spans["producer"].span_id]
    carried = dict(arrival.headers)["traceparent"]
    assert carried == f"00-{TRACE}-{spans['client'].span_id.hex()}-01"
    assert attributes(spans["consumer"])["relay.delivery.id"] == receipt["deliveries"][0]["id"]
    assert attributes(spans["producer"])["relay.receipt.id"] == receipt["receipt_id"]
    assert {resource["service.name"] for resource in collector.resources} == {"relay-gateway", "relay-dispatcher"}

    async def logged() -> list[str]:
        return [line for line in dispatcher.log.read_text().split("\n")[:-1] if TRACE in line]

    (ended,) = map(json.loads, await eventually(logged, DEADLINE, "the delivery is logged"))
    assert (ended["event"], ended["trace_id"]) == ("delivery_acked", TRACE)
    assert ended["delivery_id"] == receipt["deliveries"][0]["id"]


async def test_untraced_request_starts_a_new_trace(
    services: list[Service], receiver: Receiver, collector: Collector
) -> None:
    gateway, _ = services
    add_endpoint(gateway, receiver.url("/ok"), name="ledger")
    with api(gateway) as client:
        response = client.post("/v1/events/batch", json=[{"type": "a", "payload": 1}, {"type": "b", "payload": 2}])
    assert response.status_code == 202
    arrivals = await receiver.wait_for_async(2, DEADLINE)
    spans = await wait_for_spans(collector, dict(arrivals[0].headers)["traceparent"].split("-")[1], 6)
    (producer,) = [span for span in spans if span.kind == Span.SPAN_KIND_PRODUCER]
    assert attributes(producer)["messaging.batch.message_count"] == 2
    links = [link.span_id for span in spans if span.kind == Span.SPAN_KIND_CONSUMER for link in span.links]
    assert links == [producer.span_id] * 2
    requests = {span.span_id.hex() for span in spans if span.kind == Span.SPAN_KIND_CLIENT}
    assert {dict(each.headers)["traceparent"].split("-")[2] for each in arrivals} == requests


async def test_rejected_request_has_only_a_server_span(services: list[Service], collector: Collector) -> None:
    gateway, _ = services
    trace_id = TRACE[::-1]
    assert post(gateway, b"no json", traceparent=f"00-{trace_id}-{SPAN}-01").status_code == 400
    (span,) = await wait_for_spans(collector, trace_id, 1)
    assert (span.kind, attributes(span)["http.response.status_code"]) == (Span.SPAN_KIND_SERVER, 400)


@pytest.mark.slow
async def test_unreachable_collector_drops_spans_without_blocking(
    gateways_only: SharedRelay, receiver: Receiver
) -> None:
    gateway = gateways_only.gateway
    dispatcher = gateways_only.installation.dispatcher(otlp_endpoint=f"http://127.0.0.1:{free_port()}")
    add_endpoint(gateway, receiver.url("/ok"), name="ledger")
    assert post(gateway, b'{"type": "invoice.paid"}').status_code == 202
    await receiver.wait_for_async(1, DEADLINE)

    async def counted() -> bool:
        return metrics(dispatcher)["relay_spans_dropped_total"] == 2

    await eventually(counted, DEADLINE, "the attempt's spans are counted as dropped")
    assert dispatcher.stop() == 0
    (dropped,) = [json.loads(line) for line in dispatcher.log.read_text().splitlines() if '"spans_dropped"' in line]
    assert os.strerror(errno.ECONNREFUSED) in dropped["reason"]
