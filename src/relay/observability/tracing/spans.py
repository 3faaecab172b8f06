"""Queue telemetry events and export them as spans on a background thread.

Emitting never waits for the collector. The queue is bounded, dropped spans are counted, and shutdown has a timeout.
`otlp` is imported only if a collector is configured.
"""

from __future__ import annotations

import logging
import threading
import time
from collections import deque
from collections.abc import Callable, Sequence
from typing import NamedTuple, Protocol

from relay.domain.telemetry import events as t

MOST = 8_192
"""Maximum number of queued attempts and requests. A busy process produces this many in a second or two."""

BATCH = 512
"""Number of attempts and requests per export."""

PACE_SECONDS = 1.0
"""Maximum time to wait for a batch to fill."""

SPANS_EACH = 2
"""Number of spans per attempt or request."""


logger = logging.getLogger("relay")


class Seen(NamedTuple):
    """A telemetry event to convert into spans, and its end time in Unix nanoseconds."""

    happening: t.AttemptsRecorded | t.RequestServed
    ended_ns: int


class Export(Protocol):
    """Sends spans to a collector."""

    def send(self, seen: Sequence[Seen]) -> int:
        """Build and export spans within a few seconds. Return the number that were lost."""
        ...

    def stop(self) -> None:
        """Abort any export in progress."""
        ...


class Spans:
    """The listener that queues events for export. It may be closed from a different thread."""

    def __init__(self, connect: Callable[[], Export], clock: Callable[[], int] = time.time_ns) -> None:
        self._connect = connect
        self._clock = clock
        self._changed = threading.Condition()
        self._waiting: deque[Seen] = deque()
        self._held = 0
        self._closed = False
        self._export: Export | None = None
        self._thread = threading.Thread(target=self._run, name="spans", daemon=True)
        self._thread.start()
        self.dropped = 0
        """The number of spans that did not reach the collector."""

    def __call__(self, happening: t.Happening) -> None:
        if type(happening) is t.AttemptsRecorded:
            self._take(happening, len(happening.attempts))
        elif type(happening) is t.RequestServed and happening.trace is not None and happening.trace.server.is_sampled:
            self._take(happening, 1)

    def close(self, within: float) -> None:
        """Export the queued spans for up to `timeout` seconds, and drop the rest."""
        with self._changed:
            self._closed = True
            self._changed.notify_all()
        self._thread.join(within)
        with self._changed:
            self.dropped += self._held * SPANS_EACH
            self._held = 0
            self._waiting.clear()
            export = self._export
        if export is not None:
            export.stop()

    def _take(self, happening: t.AttemptsRecorded | t.RequestServed, count: int) -> None:
        with self._changed:
            if self._closed or self._held + count > MOST:
                self.dropped += count * SPANS_EACH
                return
            self._waiting.append(Seen(happening, self._clock()))
            self._held += count
            if len(self._waiting) == 1 or self._held >= BATCH:
                self._changed.notify_all()

    def _run(self) -> None:
        export = self._connect()
        with self._changed:
            self._export = export
        while batch := self._next():
            try:
                lost = export.send(batch)
            except Exception:
                logger.exception("spans_met_bug")
                lost = sum(map(_count, batch)) * SPANS_EACH
            with self._changed:
                # If `close` timed out in the meantime, it has already counted these spans.
                if self._held:
                    self._held -= sum(map(_count, batch))
                    self.dropped += lost

    def _next(self) -> list[Seen]:
        """Wait for the next batch. Return an empty list once the listener is closed and drained."""
        with self._changed:
            self._changed.wait_for(lambda: self._waiting or self._closed)
            self._changed.wait_for(lambda: self._held >= BATCH or self._closed, PACE_SECONDS)
            batch: list[Seen] = []
            count = 0
            while self._waiting and count < BATCH:
                batch.append(self._waiting.popleft())
                count += _count(batch[-1])
            return batch


def _count(seen: Seen) -> int:
    happening = seen.happening
    return len(happening.attempts) if isinstance(happening, t.AttemptsRecorded) else 1
