"""Connect a worker's metrics, logs and traces, and report dropped log lines and spans.

Drops happen on threads that must not update metrics, so the event loop polls the counts and emits events. All drops are
reported by shutdown, which waits at most `FLUSH_SECONDS` for the collector.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from importlib import import_module

from relay import __version__
from relay.app.wiring.stats_buffer import Tally, tallying
from relay.domain.runtime import Ambient
from relay.domain.telemetry.broadcast import Broadcast
from relay.domain.telemetry.events import Listener, LogLinesDropped, Process, SpansDropped
from relay.observability.logs.formatting import Lines
from relay.observability.logs.listener import log_listener
from relay.observability.metrics import Metrics
from relay.observability.tracing.spans import Export, Spans

LOOK_SECONDS = 5.0

FLUSH_SECONDS = 2.0
"""How long shutdown waits for the collector to accept the last spans."""


def spans_of(process: Process, endpoint: str | None) -> Spans | None:
    """Return the span exporter, if a collector is configured. Its libraries are imported lazily on its own thread."""

    def connect() -> Export:
        collector: Export = import_module("relay.observability.tracing.otlp").Collector(
            endpoint, process=process.value, version=__version__
        )
        return collector

    return None if endpoint is None else Spans(connect)


def emit_to(metrics: Metrics, lines: Lines, spans: Spans | None, tally: Tally) -> Broadcast:
    """Return a listener that sends each telemetry event to the metrics, logs, statistics and traces."""
    listeners: tuple[Listener, ...] = (metrics.listener, log_listener(tell=lines.tell), tally)
    return Broadcast(listeners if spans is None else (*listeners, spans))


@asynccontextmanager
async def accounts(
    lines: Lines, spans: Spans | None, tally: Tally, world: Ambient, emit: Listener
) -> AsyncIterator[None]:
    """Flush statistics and report drops during the block, including drops caused by the final flush."""
    async with watched(lines, spans, emit), tallying(tally, world, emit):
        yield


@asynccontextmanager
async def watched(lines: Lines, spans: Spans | None, emit: Listener) -> AsyncIterator[None]:
    """Report dropped log lines and spans periodically and when the block exits."""
    watch = _Watch(lines, spans, emit)
    looking = asyncio.create_task(watch.run(), name="drop monitor")
    try:
        yield
    finally:
        looking.cancel()
        await asyncio.wait([looking])
        if spans is not None:
            await asyncio.to_thread(spans.close, FLUSH_SECONDS)
        watch.look()


class _Watch:
    def __init__(self, lines: Lines, spans: Spans | None, emit: Listener) -> None:
        self._lines = lines
        self._spans = spans
        self._emit = emit
        self._lines_told = self._spans_told = 0

    async def run(self) -> None:
        while True:
            await asyncio.sleep(LOOK_SECONDS)
            self.look()

    def look(self) -> None:
        lines = self._lines.dropped
        if lines > self._lines_told:
            self._emit(LogLinesDropped(lines - self._lines_told))
            self._lines_told = lines
        spans = 0 if self._spans is None else self._spans.dropped
        if spans > self._spans_told:
            self._emit(SpansDropped(spans - self._spans_told))
            self._spans_told = spans
