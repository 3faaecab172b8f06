"""Queue telemetry events and export them as spans on a background thread.

Emitting never waits for the collector. The queue is bounded, dropped spans are counted, and shutdown has a timeout.
`otlp` is imported only if a collector is configured.
"""

import logging
import threading
import time
from collections import deque
from collections.abc import Callable, Sequence
from typing import NamedTuple, Protocol

from relay.domain.telemetry import events as t

MAX_QUEUED = 8_192
"""The maximum number of attempts and requests waiting for export: a second or two of a busy process's traffic."""

BATCH_SIZE = 512
"""Number of attempts and requests per export."""

BATCH_DELAY_SECONDS = 1.0
"""Maximum time to wait for a batch to fill."""

SPANS_PER_ITEM = 2
"""Number of spans per attempt or request."""

TOO_SLOW = "The export to the collector is too slow."

logger = logging.getLogger("relay")


class SpanData(NamedTuple):
    """A telemetry event to convert into spans. `ended_ns` is the Unix time in nanoseconds at which the spans end."""

    event: t.AttemptsRecorded | t.RequestServed
    ended_ns: int


class SpanExporter(Protocol):
    """Sends spans to a collector."""

    def send(self, batch: Sequence[SpanData]) -> tuple[int, str]:
        """Build and export spans within a few seconds. Return the number that were lost, and any error."""
        ...

    def stop(self) -> None:
        """Abort any export in progress."""
        ...


class TracingListener:
    """The listener that queues events for export. It may be closed from a different thread."""

    def __init__(self, connect: Callable[[], SpanExporter], clock: Callable[[], int] = time.time_ns) -> None:
        self._connect = connect
        self._clock = clock
        self._changed = threading.Condition()
        self._queue: deque[SpanData] = deque()
        self._queued = 0  # The number of attempts and requests that are in the queue or are being exported.
        self._closed = False
        self._exporter: SpanExporter | None = None
        self._export_error = ""  # Empty unless the latest export failed.
        self._thread = threading.Thread(target=self._run, name="spans", daemon=True)
        self._thread.start()
        self.dropped = 0
        """The number of spans that did not reach the collector."""
        self.drop_reason = ""
        """The reason for the latest drop."""

    def __call__(self, event: t.TelemetryEvent) -> None:
        if type(event) is t.AttemptsRecorded:
            self._enqueue(event, len(event.attempts))
        elif type(event) is t.RequestServed and event.trace is not None and event.trace.server.is_sampled:
            self._enqueue(event, 1)

    def close(self, timeout: float) -> None:
        """Export the queued spans for up to `timeout` seconds, and drop the rest."""
        with self._changed:
            self._closed = True
            self._changed.notify_all()
        self._thread.join(timeout)
        with self._changed:
            self._drop(self._queued * SPANS_PER_ITEM)
            self._queued = 0
            self._queue.clear()
            exporter = self._exporter
        if exporter is not None:
            exporter.stop()

    def _enqueue(self, event: t.AttemptsRecorded | t.RequestServed, count: int) -> None:
        with self._changed:
            if self._closed or self._queued + count > MAX_QUEUED:
                self._drop(count * SPANS_PER_ITEM)
                return
            self._queue.append(SpanData(event, self._clock()))
            self._queued += count
            if len(self._queue) == 1 or self._queued >= BATCH_SIZE:
                self._changed.notify_all()

    def _drop(self, spans: int) -> None:
        if spans:
            self.drop_reason = self._export_error or TOO_SLOW  # Failing exports also fill the queue.
            self.dropped += spans

    def _run(self) -> None:
        exporter = self._connect()
        with self._changed:
            self._exporter = exporter
        while batch := self._next_batch():
            try:
                lost, error = exporter.send(batch)
            except Exception:
                logger.exception("spans_met_bug")
                lost, error = sum(map(_count, batch)) * SPANS_PER_ITEM, "Relay has a bug. See spans_met_bug."
            with self._changed:
                # If `close` timed out in the meantime, it has already counted these spans.
                if self._queued:
                    self._queued -= sum(map(_count, batch))
                    self._export_error = error
                    self._drop(lost)

    def _next_batch(self) -> list[SpanData]:
        """Wait for the next batch. Return an empty list once the listener is closed and drained."""
        with self._changed:
            self._changed.wait_for(lambda: self._queue or self._closed)
            self._changed.wait_for(lambda: self._queued >= BATCH_SIZE or self._closed, BATCH_DELAY_SECONDS)
            batch: list[SpanData] = []
            count = 0
            while self._queue and count < BATCH_SIZE:
                batch.append(self._queue.popleft())
                count += _count(batch[-1])
            return batch


def _count(data: SpanData) -> int:
    event = data.event
    return len(event.attempts) if isinstance(event, t.AttemptsRecorded) else 1
