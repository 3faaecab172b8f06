"""Tests for the spans of ingest requests and the trace context that events forward."""

import pytest

from relay.domain.delivery.trace_context import RequestTrace, parse_traceparent
from relay.domain.telemetry.events import RequestServed
from relay.gateway.ingest.parsing.headers import TRACEPARENT
from relay.gateway.ingest.routes.tracing import ENTROPY_BYTES, RequestTracer
from tests.gateway.ingest.harness import Harness

TRACE, SPAN = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
SENT = f"00-{TRACE}-{SPAN}-01"
ENTROPY = bytes(range(1, ENTROPY_BYTES + 1))
TRACESTATE = ("tracestate", "vendor=1")


def trace_of(field: str | None) -> RequestTracer:
    return RequestTracer({} if field is None else {TRACEPARENT: field.encode()}, ENTROPY)


def finish(trace: RequestTracer) -> RequestTrace:
    return trace.finish("http", "/v1/events", 202)


def test_events_forward_producer_span_in_senders_trace() -> None:
    trace = trace_of(SENT)
    ((name, forwarded), *others) = trace.forwarded_context((("traceparent", SENT), TRACESTATE))
    assert (name, parse_traceparent(forwarded), others) == ("traceparent", finish(trace).producer, [TRACESTATE])
    assert finish(trace).producer.trace_id == TRACE


def test_request_spans_have_distinct_ids() -> None:
    spans = finish(trace_of(SENT))
    assert spans.caller is not None
    assert len({spans.caller.parent_id, spans.server.parent_id, spans.producer.parent_id}) == 3


@pytest.mark.parametrize("field", [None, "nonsense", f"00-{'0' * 32}-{SPAN}-01"])
def test_request_without_trace_starts_sampled_one(field: str | None) -> None:
    spans = finish(trace_of(field))
    assert (spans.caller, spans.server.is_sampled, spans.producer.is_sampled) == (None, True, True)
    assert spans.server.trace_id == spans.producer.trace_id


def test_unsampled_flag_is_propagated() -> None:
    spans = finish(trace_of(SENT[:-2] + "00"))
    assert not spans.server.is_sampled
    assert not spans.producer.is_sampled


async def test_no_trace_is_emitted_when_tracing_is_off(harness: Harness) -> None:
    await harness.post(b'{"type": "invoice.paid"}', ("traceparent", SENT))
    assert [each.trace for each in harness.recorder.of_type(RequestServed)] == [None]
