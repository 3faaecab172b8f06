"""Tests that spans follow the OpenTelemetry conventions and that a collector outage only drops spans."""

import itertools
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from uuid import UUID

import pytest
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status

from relay.domain.delivery.attempt import AttemptTelemetry
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import MoveToDeadLetters, OutcomeClass, OutcomeReason, Retry
from relay.domain.delivery.trace_context import PublishSpan, RequestTrace, TraceParent, child_context, parse_traceparent
from relay.domain.telemetry import events as t
from relay.observability.tracing.otlp import OtlpExporter as Way
from relay.observability.tracing.spans import (
    BATCH_SIZE,
    MAX_QUEUED,
    SPANS_PER_ITEM,
    TOO_SLOW,
    SpanData,
    TracingListener,
)
from tests.support.attempt_facts import DELIVERY, attempt
from tests.support.certificates import ClientCA, issue
from tests.support.servers.collector import Collector, attributes
from tests.support.servers.connect_proxy import tunneling
from tests.support.servers.scripted_server import ScriptedServer

TRACE, SPAN = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
PARENT = f"00-{TRACE}-{SPAN}-01"
ENDED = 1_800_000_000_000_000_000
TRACED = attempt()._replace(forwarded=(("traceparent", PARENT),))
TIMEOUT_SECONDS = 60.0


def spans_to(url: str) -> TracingListener:
    return TracingListener(lambda: Way(url, process="dispatcher", version="1.2.3"), clock=lambda: ENDED)


@pytest.fixture
def collector() -> Iterator[Collector]:
    with Collector() as running:
        yield running


def export(collector: Collector, *events: t.TelemetryEvent) -> list[Span]:
    """Emit these telemetry events and return the spans that the collector receives."""
    spans = spans_to(collector.url)
    for event in events:
        spans(event)
    spans.close(TIMEOUT_SECONDS)
    assert spans.dropped == 0
    return collector.spans


def of_kind(spans: list[Span], kind: Span.SpanKind.ValueType) -> Span:
    (span,) = [each for each in spans if each.kind == kind]
    return span


def recorded(*attempts: AttemptTelemetry) -> t.AttemptsRecorded:
    return t.attempts_recorded(attempts, 0.01)


def test_spans_are_sent_as_otlp_http_with_service_attributes(collector: Collector) -> None:
    export(collector, recorded(TRACED))
    assert collector.requests == [("/v1/traces", "application/x-protobuf")]
    assert {k: collector.resources[0][k] for k in ("service.name", "service.version")} == {
        "service.name": "relay-dispatcher",
        "service.version": "1.2.3",
    }


def test_full_collector_url_is_used_unchanged() -> None:
    with Collector() as collector:
        spans = spans_to(f"{collector.url}/v1/traces/")
        spans(recorded(TRACED))
        spans.close(TIMEOUT_SECONDS)
        assert collector.requests[0][0] == "/v1/traces"


@pytest.mark.parametrize(
    ("variables", "is_trusted"),
    [
        ({"OTEL_EXPORTER_OTLP_CERTIFICATE": "own"}, True),
        ({"OTEL_EXPORTER_OTLP_CERTIFICATE": "own", "REQUESTS_CA_BUNDLE": "other"}, True),
        ({"OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE": "own", "CURL_CA_BUNDLE": "other"}, True),
        ({"REQUESTS_CA_BUNDLE": "own"}, True),
        ({"OTEL_EXPORTER_OTLP_CERTIFICATE": "other", "REQUESTS_CA_BUNDLE": "own"}, False),
        ({}, False),
    ],
)
def test_the_most_specific_variable_selects_the_collectors_ca(variables, is_trusted, tmp_path, monkeypatch) -> None:
    issued = issue(tmp_path, "127.0.0.1")
    files = {"own": issued.ca_file, "other": ClientCA(tmp_path).path}
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    for name, file in variables.items():
        monkeypatch.setenv(name, str(files[file]))
    with Collector(tls=issued.context()) as collector:
        _, error = send_one(collector.url)
    assert (bool(collector.spans), "CERTIFICATE_VERIFY_FAILED" in error) == (is_trusted, not is_trusted)


def test_a_private_ca_is_trusted_through_a_proxy(tmp_path, monkeypatch) -> None:
    issued = issue(tmp_path, "127.0.0.1")
    monkeypatch.setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", str(issued.ca_file))
    with (
        Collector(tls=issued.context()) as collector,
        ScriptedServer(tunneling(int(collector.url.split(":")[2])), tls=issued.context()) as proxy,
    ):
        monkeypatch.setenv("HTTPS_PROXY", proxy.url(""))
        assert send_one(collector.url) == (0, "")
    assert len(proxy.requests) == 1


def test_only_the_collectors_own_proxy_matters(collector: Collector, monkeypatch) -> None:
    with ScriptedServer(tunneling()) as proxy:
        monkeypatch.setenv("ALL_PROXY", f"socks5://127.0.0.1:{proxy.port}")
        lost, error = send_one(collector.url)
        assert (lost, "ALL_PROXY" in error) == (2, True)
        monkeypatch.setenv("NO_PROXY", "fd12:3456::/64,127.0.0.0/8")
        assert send_one(collector.url) == (0, "")


def send_one(url: str) -> tuple[int, str]:
    exporter = Way(url, process="dispatcher", version="1.2.3")
    try:
        return exporter.send([SpanData(recorded(TRACED), ENDED)])
    finally:
        exporter.stop()


def test_attempt_continues_event_trace_and_links_to_producer(collector: Collector) -> None:
    spans = export(collector, recorded(TRACED))
    delivery, request = of_kind(spans, Span.SPAN_KIND_CONSUMER), of_kind(spans, Span.SPAN_KIND_CLIENT)
    assert {span.trace_id.hex() for span in spans} == {TRACE}
    assert delivery.parent_span_id.hex() == SPAN
    assert [(link.trace_id.hex(), link.span_id.hex()) for link in delivery.links] == [(TRACE, SPAN)]
    assert request.parent_span_id == delivery.span_id


def test_client_span_id_matches_outgoing_traceparent(collector: Collector) -> None:
    request = of_kind(export(collector, recorded(TRACED)), Span.SPAN_KIND_CLIENT)
    outgoing = child_context(parse_traceparent(PARENT), TRACED.trace_entropy)
    assert (request.trace_id.hex(), request.span_id.hex()) == (outgoing.trace_id, outgoing.parent_id)


def test_untraced_event_starts_new_trace(collector: Collector) -> None:
    spans = export(collector, recorded(attempt()))
    delivery = of_kind(spans, Span.SPAN_KIND_CONSUMER)
    assert (delivery.parent_span_id, list(delivery.links)) == (b"", [])
    assert {span.trace_id for span in spans} == {attempt().trace_entropy[:16]}


def test_unsampled_trace_is_not_exported(collector: Collector) -> None:
    unsampled = TRACED._replace(forwarded=(("traceparent", PARENT[:-2] + "00"),))
    assert export(collector, recorded(unsampled)) == []


def test_request_is_client_span_with_http_attributes(collector: Collector) -> None:
    request = of_kind(export(collector, recorded(TRACED)), Span.SPAN_KIND_CLIENT)
    assert (request.name, request.status.code) == ("POST", Status.STATUS_CODE_UNSET)
    assert attributes(request) == {
        "http.request.method": "POST",
        "server.address": "example.test",
        "server.port": 443,
        "url.full": "https://example.test/hook?token=***",
        "http.response.status_code": 200,
        "http.request.resend_count": 1,
    }


@pytest.mark.parametrize(("status", "error"), [(404, "404"), (503, "503"), (None, "connect_timeout")])
def test_failed_request_has_error_type(collector: Collector, status: int | None, error: str) -> None:
    failed = attempt(
        verdict=Retry(1.0, OutcomeReason.SERVER_ERROR), outcome=OutcomeClass.RETRYABLE, status=status, delivery=None
    )
    request = of_kind(export(collector, recorded(failed)), Span.SPAN_KIND_CLIENT)
    assert (request.status.code, attributes(request)["error.type"]) == (Status.STATUS_CODE_ERROR, error)


def test_a_cancellation_is_marked(collector: Collector) -> None:
    delivery = of_kind(export(collector, recorded(TRACED._replace(is_canceled=True))), Span.SPAN_KIND_CONSUMER)
    assert attributes(delivery)["relay.canceled"] is True


def test_delivery_is_consumer_span_with_ids_and_outcome(collector: Collector) -> None:
    dead = TRACED._replace(
        outcome_class=OutcomeClass.PERMANENT,
        verdict=MoveToDeadLetters(DeadReason.PERMANENT_FAILURE, OutcomeReason.REDIRECTED),
        status_code=301,
    )
    delivery = of_kind(export(collector, recorded(dead)), Span.SPAN_KIND_CONSUMER)
    found = attributes(delivery)
    assert (delivery.name, delivery.status.code) == ("deliver invoice.paid", Status.STATUS_CODE_ERROR)
    assert found == {
        "messaging.system": "relay",
        "messaging.operation.name": "deliver",
        "messaging.operation.type": "process",
        "messaging.destination.name": "invoice.paid",
        "messaging.message.id": "order-7",
        "messaging.consumer.group.name": "billing",
        "relay.delivery.id": str(DELIVERY),
        "relay.receipt.id": "rcp_0000000000000000000000000000000e",
        "relay.tenant": "acct_default",
        "relay.consumer": "billing",
        "relay.attempt": 2,
        "relay.generation": 1,
        "relay.outcome": "permanent",
        "error.type": "permanent",
        "relay.claim_ms": 3.1,
        "relay.gate_ms": 0.2,
        "relay.send_ms": 20.0,
        "relay.persist_ms": 5.7,
        "relay.total_ms": 30.4,
    }


def test_delivery_stages_are_consecutive(collector: Collector) -> None:
    spans = export(collector, recorded(TRACED))
    delivery, request = of_kind(spans, Span.SPAN_KIND_CONSUMER), of_kind(spans, Span.SPAN_KIND_CLIENT)
    moments = [delivery.start_time_unix_nano, *[event.time_unix_nano for event in delivery.events]]
    moments.append(delivery.end_time_unix_nano)
    stages = [round((after - before) / 1e6, 3) for before, after in itertools.pairwise(moments)]
    assert stages == [3.1, 0.2, 20.0, 5.7]
    assert [event.name for event in delivery.events] == ["claimed", "sent", "answered"]
    assert (request.start_time_unix_nano, request.end_time_unix_nano) == (moments[2], moments[3])
    assert moments[-1] == ENDED


def test_unsent_attempt_has_no_client_span(collector: Collector) -> None:
    unsent = TRACED._replace(trace_entropy=b"", status_code=None)
    assert [span.kind for span in export(collector, recorded(unsent))] == [Span.SPAN_KIND_CONSUMER]


def test_cloudevent_attributes_are_exported(collector: Collector) -> None:
    event = (("traceparent", PARENT), ("ce-id", "7"), ("ce-source", "/shop"), ("ce-type", "invoice.paid"))
    found = attributes(of_kind(export(collector, recorded(TRACED._replace(forwarded=event))), Span.SPAN_KIND_CONSUMER))
    assert {name: value for name, value in found.items() if name.startswith("cloudevents")} == {
        "cloudevents.event_id": "7",
        "cloudevents.event_source": "/shop",
        "cloudevents.event_type": "invoice.paid",
    }


def test_credentials_in_event_attributes_are_redacted(collector: Collector) -> None:
    event = (("traceparent", PARENT), ("ce-id", "7"), ("ce-source", "https://user:hunter2@shop.test/?token=s3cret"))
    export(collector, recorded(TRACED._replace(forwarded=event, event_id="123456:AAtesttesttesttesttesttesttesttest")))
    assert not [secret for secret in (b"hunter2", b"s3cret", b"AAtest") if secret in b"".join(collector.bodies)]
    assert b"shop.test" in b"".join(collector.bodies)


def served(status: int, published: PublishSpan | None) -> t.RequestServed:
    caller = TraceParent(TRACE, SPAN, 1)
    trace = RequestTrace(
        "https",
        "/v1/events",
        status,
        caller,
        TraceParent(TRACE, "1" * 16, 1),
        TraceParent(TRACE, "2" * 16, 1),
        published,
    )
    return t.RequestServed(0.010, trace)


def test_ingest_is_server_span_around_producer_span(collector: Collector) -> None:
    published = PublishSpan(0.002, 0.009, 1, "acct_default", "shop", "invoice.paid", "order-7", UUID(int=14))
    spans = export(collector, served(202, published))
    server, producer = of_kind(spans, Span.SPAN_KIND_SERVER), of_kind(spans, Span.SPAN_KIND_PRODUCER)
    assert (server.name, server.parent_span_id.hex(), server.span_id.hex()) == ("POST /v1/events", SPAN, "1" * 16)
    assert (server.start_time_unix_nano, server.end_time_unix_nano) == (ENDED - 10_000_000, ENDED)
    assert attributes(server) == {
        "http.request.method": "POST",
        "http.route": "/v1/events",
        "url.scheme": "https",
        "url.path": "/v1/events",
        "http.response.status_code": 202,
    }
    assert (producer.name, producer.parent_span_id.hex()) == ("publish invoice.paid", "1" * 16)
    assert (producer.start_time_unix_nano, producer.end_time_unix_nano) == (ENDED - 8_000_000, ENDED - 1_000_000)
    assert attributes(producer) == {
        "messaging.system": "relay",
        "messaging.operation.name": "publish",
        "messaging.operation.type": "send",
        "messaging.destination.name": "invoice.paid",
        "messaging.message.id": "order-7",
        "relay.receipt.id": "rcp_0000000000000000000000000000000e",
        "relay.tenant": "acct_default",
        "relay.source": "shop",
    }


def test_batch_is_one_producer_span_with_count(collector: Collector) -> None:
    spans = export(collector, served(202, PublishSpan(0.0, 0.01, 7, "acct_default", "shop")))
    assert attributes(of_kind(spans, Span.SPAN_KIND_PRODUCER))["messaging.batch.message_count"] == 7


@pytest.mark.parametrize(("status", "failed"), [(422, False), (503, True)])
def test_only_5xx_marks_server_span_as_error(collector: Collector, status: int, failed: bool) -> None:
    (server,) = export(collector, served(status, None))
    assert (server.status.code == Status.STATUS_CODE_ERROR) == failed


def test_unreachable_collector_only_drops_spans() -> None:
    spans = spans_to("http://127.0.0.1:1")
    spans(recorded(*[TRACED] * 20))
    spans.close(0.5)
    assert spans.dropped == 20 * SPANS_PER_ITEM


def test_a_blocked_export_bounds_the_queue_and_does_not_block_the_caller() -> None:
    exporter = BlockingExporter()
    spans = TracingListener(lambda: exporter)
    spans(recorded(*[TRACED] * BATCH_SIZE))
    assert exporter.called.wait(TIMEOUT_SECONDS)
    for _ in range(MAX_QUEUED // BATCH_SIZE + 2):
        spans(recorded(*[TRACED] * BATCH_SIZE))
    assert (spans.dropped, spans.drop_reason) == (3 * BATCH_SIZE * SPANS_PER_ITEM, TOO_SLOW)
    assert not exporter.returned
    exporter.release.set()
    spans.close(TIMEOUT_SECONDS)


def test_spans_rejected_by_collector_count_as_dropped() -> None:
    with Collector(status=400) as collector:
        spans = spans_to(collector.url)
        spans(recorded(TRACED))
        spans.close(TIMEOUT_SECONDS)
        assert (collector.spans, spans.dropped) == ([], 2)
        assert "400" in spans.drop_reason


def test_close_does_not_wait_for_silent_collector() -> None:
    with Collector(silent=True) as collector:
        spans = spans_to(collector.url)
        spans(recorded(*[TRACED] * BATCH_SIZE))
        collector.wait_for_request()
        spans.close(0.0)
        assert spans.dropped == BATCH_SIZE * SPANS_PER_ITEM


class BlockingExporter:
    """An exporter that blocks until it is released and then drops every span."""

    def __init__(self) -> None:
        self.called, self.release = threading.Event(), threading.Event()
        self.thread: threading.Thread | None = None
        self.returned = False

    def send(self, spans: Sequence[SpanData]) -> tuple[int, str]:
        self.thread = threading.current_thread()
        self.called.set()
        self.release.wait(TIMEOUT_SECONDS)
        self.returned = True
        return len(spans) * SPANS_PER_ITEM, "refused"

    def stop(self) -> None:
        """Do nothing, so that `send` stays blocked."""


def test_spans_abandoned_at_close_are_counted_once() -> None:
    exporter = BlockingExporter()
    spans = TracingListener(lambda: exporter)
    spans(recorded(TRACED))
    assert exporter.called.wait(TIMEOUT_SECONDS)
    spans.close(0.0)
    assert not exporter.returned
    exporter.release.set()
    assert exporter.thread is not None
    exporter.thread.join(TIMEOUT_SECONDS)
    assert spans.dropped == 2


def test_spans_after_close_count_as_dropped(collector: Collector) -> None:
    spans = spans_to(collector.url)
    spans.close(TIMEOUT_SECONDS)
    spans(recorded(TRACED))
    assert spans.dropped == 2


def test_other_events_create_no_spans(collector: Collector) -> None:
    assert export(collector, t.RequestServed(0.1), t.LeasesReaped(1), t.attempts_recorded([], 0.0)) == []


def test_opentelemetry_is_not_imported_without_collector() -> None:
    program = (
        "import sys, relay.app.gateway, relay.app.dispatcher, relay.cli.main;"
        "print([name for name in sys.modules if name.startswith(('opentelemetry.sdk', 'opentelemetry.exporter',"
        " 'google.protobuf', 'requests', 'relay.observability.tracing.otlp'))])"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True, timeout=60)
    assert done.stdout.strip() == "[]"


def test_confirmed_message_is_a_successful_producer_span(collector: Collector) -> None:
    sent = TRACED._replace(status_code=None, display_url="kafka://a.test:9092,b.test:9092/orders")
    span = of_kind(export(collector, recorded(sent)), Span.SPAN_KIND_PRODUCER)
    assert span.status.code == Status.STATUS_CODE_UNSET
    assert attributes(span) == {"messaging.operation.type": "send", "url.full": sent.display_url}
