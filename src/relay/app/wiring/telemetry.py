"""Set up a worker's metrics, logs and traces, and report dropped log lines and spans.

Background threads count the log lines and spans that they drop. Those threads must not update metrics, so the event
loop polls their counts and reports them.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from importlib import import_module

from relay import __version__
from relay.app.wiring.runtime import background_task
from relay.app.wiring.stats_buffer import StatsBuffer, flushing_stats
from relay.domain.runtime import Runtime
from relay.domain.telemetry.broadcast import Broadcast
from relay.domain.telemetry.events import Listener, LogLinesDropped, Process, SpansDropped
from relay.observability.logs.formatting import LogHandler
from relay.observability.logs.listener import log_listener
from relay.observability.metrics import Metrics
from relay.observability.tracing.spans import SpanExporter, TracingListener

POLL_SECONDS = 5.0

FLUSH_SECONDS = 2.0
"""How long shutdown waits for the collector to accept the last spans."""


def create_spans(process: Process, endpoint: str | None) -> TracingListener | None:
    """Return the listener that exports traces to the collector at `endpoint`, or None if `endpoint` is None."""

    def connect() -> SpanExporter:
        # Import the OpenTelemetry SDK lazily, on the export thread.
        collector: SpanExporter = import_module("relay.observability.tracing.otlp").OtlpExporter(
            endpoint, process=process.value, version=__version__
        )
        return collector

    return None if endpoint is None else TracingListener(connect)


def create_emitter(
    metrics: Metrics, log_writer: LogHandler, spans: TracingListener | None, stats: StatsBuffer
) -> Broadcast:
    """Return a listener that sends each telemetry event to the metrics, logs, statistics and traces."""
    listeners: tuple[Listener, ...] = (metrics.listener, log_listener(write_entries=log_writer.write_entries), stats)
    return Broadcast(listeners if spans is None else (*listeners, spans))


@asynccontextmanager
async def telemetry_tasks(
    log_writer: LogHandler, spans: TracingListener | None, stats: StatsBuffer, runtime: Runtime, emit: Listener
) -> AsyncIterator[None]:
    """Save statistics and report dropped log lines and spans, periodically during the block and once at its end."""
    async with reporting_drops(log_writer, spans, emit), flushing_stats(stats, runtime, emit):
        yield


@asynccontextmanager
async def reporting_drops(log_writer: LogHandler, spans: TracingListener | None, emit: Listener) -> AsyncIterator[None]:
    """Report dropped log lines and spans periodically and when the block exits."""
    monitor = _DropMonitor(log_writer, spans, emit)
    try:
        async with background_task(monitor.run(), name="drop monitor"):
            yield
    finally:
        # Close the exporter first, so that the last poll includes the spans that could not be flushed in time.
        if spans is not None:
            await asyncio.to_thread(spans.close, FLUSH_SECONDS)
        monitor.poll()


class _DropMonitor:
    def __init__(self, log_writer: LogHandler, spans: TracingListener | None, emit: Listener) -> None:
        self._log_writer = log_writer
        self._spans = spans
        self._emit = emit
        self._spans_reported = 0

    async def run(self) -> None:
        while True:
            await asyncio.sleep(POLL_SECONDS)
            self.poll()

    def poll(self) -> None:
        if lines := self._log_writer.take_dropped():
            self._emit(LogLinesDropped(lines))
        if self._spans is not None and (spans := self._spans.dropped) > self._spans_reported:
            self._emit(SpansDropped(spans - self._spans_reported, self._spans.drop_reason))
            self._spans_reported = spans
